package persistent_test

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/persistent"
)

type entry struct{ key int }

func compare(a, b *entry) int { return cmp.Compare(a.key, b.key) }

const keys = 400

// version holds the same entries in a plain map and in both collections.
type version struct {
	model  map[int]*entry
	byKey  persistent.Map[int, *entry]
	sorted []*entry
}

func (v version) next(random *rand.Rand) version {
	changes := map[int]*entry{}
	for range random.IntN(40) {
		key := random.IntN(keys)
		changes[key] = []*entry{nil, {key}}[random.IntN(2)]
	}
	model := maps.Clone(v.model)
	var removed, added []*entry
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		e := changes[key]
		if e == nil || random.IntN(2) == 0 {
			removed = append(removed, &entry{key})
			delete(model, key)
		}
		if e != nil {
			added = append(added, e)
			model[key] = e
		}
	}
	slices.Reverse(removed)
	slices.Reverse(added)
	return version{model, v.byKey.With(changes), persistent.Merge(v.sorted, removed, added, compare)}
}

func TestEveryVersionKeepsItsEntries(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	versions := []version{{model: map[int]*entry{}}}
	for range 300 {
		versions = append(versions, versions[len(versions)-1-random.IntN(min(2, len(versions)))].next(random))
	}
	for i, v := range versions {
		for key := range keys {
			if got, found := v.byKey.Get(key); got != v.model[key] || found != (got != nil) {
				t.Fatalf("version %d: Get(%d) = %v, %t; want %v", i, key, got, found, v.model[key])
			}
		}
		if !slices.Equal(v.sorted, slices.SortedFunc(maps.Values(v.model), compare)) {
			t.Fatalf("version %d: the sorted entries differ from the model", i)
		}
		other := versions[random.IntN(len(versions))]
		var got, want [][2]*entry
		for before, after := range persistent.Diff(other.sorted, v.sorted, compare) {
			got = append(got, [2]*entry{before, after})
		}
		for key := range keys {
			if other.model[key] != v.model[key] {
				want = append(want, [2]*entry{other.model[key], v.model[key]})
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("version %d: Diff yields %v, want %v", i, got, want)
		}
	}
}

func TestOneChangeComparesFewEntries(t *testing.T) {
	var before []*entry
	for key := range 5000 {
		before = append(before, &entry{2 * key})
	}
	comparisons := 0
	counting := func(a, b *entry) int {
		comparisons++
		return compare(a, b)
	}
	after := persistent.Merge(before, nil, []*entry{{4001}}, counting)
	differences := len(maps.Collect(persistent.Diff(before, after, counting)))
	if differences != 1 || comparisons > 20 {
		t.Errorf("%d differences after %d comparisons, want 1 after at most 20", differences, comparisons)
	}
}
