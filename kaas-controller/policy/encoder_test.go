package policy_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestFileHasTheACLsAfterEachKindOfChange(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	files := vfs.NewMem(1 << 20)
	store := open(t, files, policy.Options{})
	var published []*policy.Policy
	var wanted [][]auth.Rule
	for i := range 200 {
		var want []auth.Rule
		p, err := store.Change(t.Context(), func(next *policy.Policy) error {
			next.Rules = slices.DeleteFunc(next.Rules, func(auth.Rule) bool { return random.IntN(8) == 0 || i%50 == 49 })
			if random.IntN(5) == 0 {
				slices.Reverse(next.Rules)
			}
			for n := range random.IntN(4) {
				must.Succeed(t, allow(fmt.Sprintf(`user "%d" <%d>`, i, n))(next))
			}
			want = slices.Clone(next.Rules)
			return nil
		})
		must.Succeed(t, err)
		stored, err := policy.Read(root(t, files))
		must.Succeed(t, err)
		if !slices.Equal(stored.Rules, want) {
			t.Fatalf("change %d: the file has %v, want %v", i, stored.Rules, want)
		}
		published, wanted = append(published, p), append(wanted, want)
	}
	for i, p := range published {
		if !slices.Equal(p.Rules, wanted[i]) {
			t.Fatalf("a later change has modified the ACLs of change %d", i)
		}
	}
}

// changeEntry sets, replaces or removes one of twenty entries in one of the collections besides the ACLs.
func changeEntry(random *rand.Rand, p *policy.Policy) {
	name, number := fmt.Sprintf(`"%d" <é>`, random.IntN(20)), 1+random.IntN(3)
	switch random.IntN(9) {
	case 0:
		p.Users[name] = policy.Verifiers{auth.ScramSHA256: {Iterations: number}}
	case 1:
		delete(p.Users, name)
	case 2:
		p.Groups[name] = map[string]string{"key": fmt.Sprint(number)}
	case 3:
		delete(p.Groups, name)
	case 4:
		p.Declared[name] = policy.Declaration{Principal: fmt.Sprint("User:", number)}
	case 5:
		delete(p.Declared, name)
	case 6:
		quota := auth.Quota{Entity: auth.Entity{User: name}, Limits: map[string]float64{auth.FetchByteRate: float64(number)}}
		if i := slices.IndexFunc(p.Quotas, func(q auth.Quota) bool { return q.Entity == quota.Entity }); i >= 0 {
			p.Quotas[i] = quota
		} else {
			p.Quotas = append(p.Quotas, quota)
		}
	case 7:
		p.Quotas = slices.DeleteFunc(p.Quotas, func(q auth.Quota) bool { return q.Entity.User == name })
	case 8:
		if verifiers := p.Users[name]; verifiers != nil {
			p.Users[name] = policy.Verifiers{auth.ScramSHA256: verifiers[auth.ScramSHA256], auth.ScramSHA512: {Iterations: number}}
		}
	}
}

func TestFileHasEveryCollectionAfterEachChange(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	files := vfs.NewMem(1 << 20)
	store := open(t, files, policy.Options{})
	want := store.Current().Clone()
	for i := range 400 {
		seed, refused := random.Uint64(), i%7 == 0
		edit := func(p *policy.Policy) {
			random := rand.New(rand.NewPCG(seed, 0))
			for range 4 {
				changeEntry(random, p)
			}
		}
		_, err := store.Change(t.Context(), func(next *policy.Policy) error {
			edit(next)
			if refused {
				return errors.ErrUnsupported
			}
			return nil
		})
		if !refused {
			must.Succeed(t, err)
			edit(want)
		}
		stored, err := policy.Read(root(t, files))
		must.Succeed(t, err)
		want.Version = stored.Version
		for _, got := range []*policy.Policy{stored, store.Current()} {
			if got, want := plainJSON(t, got), plainJSON(t, want); got != want {
				t.Fatalf("change %d: got\n%s\nwant\n%s", i, got, want)
			}
		}
	}
}

func plainJSON(t *testing.T, p *policy.Policy) string {
	t.Helper()
	data, err := json.Marshal(p)
	must.Succeed(t, err)
	return string(data)
}
