package assignor

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/google/uuid"
)

func forAssignors(t *testing.T, test func(t *testing.T, assignor Func)) {
	for _, name := range []string{"uniform", "range"} {
		assignor, _ := ByName(name)
		t.Run(name, func(t *testing.T) { test(t, assignor) })
	}
}

func TestByName(t *testing.T) {
	for name, want := range map[string]Func{"uniform": Uniform, "range": Range, "Range": nil, "sticky": nil, "": nil} {
		got, ok := ByName(name)
		if ok != (want != nil) || reflect.ValueOf(got).Pointer() != reflect.ValueOf(want).Pointer() {
			t.Errorf("ByName(%q) returned the wrong assignor, and %t", name, ok)
		}
	}
}

func TestUnusualGroups(t *testing.T) {
	a, b := topicID(0), topicID(1)
	both := []uuid.UUID{a, b}
	groups := map[string]group{
		"no members":       {partitions: map[uuid.UUID]int32{a: 3}},
		"no topics":        {members: []Member{{ID: "x"}, {ID: "y", Current: Assignment{a: {0}}}}},
		"empty topic":      {[]Member{{ID: "x", Topics: both}}, map[uuid.UUID]int32{a: 0, b: 2}},
		"unknown topic":    {[]Member{{ID: "x", Topics: both}}, map[uuid.UUID]int32{b: 2}},
		"negative current": {[]Member{{ID: "x", Topics: both, Current: Assignment{a: {-1, 0}}}}, map[uuid.UUID]int32{a: 1, b: 2}},
		"two owners": {
			[]Member{{ID: "x", Topics: both, Current: Assignment{a: {0, 0, 1}}}, {ID: "y", Topics: both, Current: Assignment{a: {0, 1}}}},
			map[uuid.UUID]int32{a: 2, b: 1},
		},
		"prefix of a shared slice": {[]Member{{ID: "x", Topics: both}, {ID: "y", Topics: both[:1]}}, map[uuid.UUID]int32{a: 1, b: 4}},
	}
	forAssignors(t, func(t *testing.T, assignor Func) {
		for name, g := range groups {
			t.Run(name, func(t *testing.T) { g.assign(t, assignor) })
		}
	})
}

func TestResultIsIndependentOfOrder(t *testing.T) {
	forAssignors(t, func(t *testing.T, assignor Func) {
		forSeeds(t, 300, func(random *rand.Rand) {
			g := randomGroup(random, 20, 12, 10, random.IntN(4) > 0)
			want := g.assign(t, assignor)
			random.Shuffle(len(want), func(i, j int) {
				g.members[i], g.members[j] = g.members[j], g.members[i]
				want[i], want[j] = want[j], want[i]
			})
			if got := g.assign(t, assignor); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %v after shuffling, want %v", got, want)
			}
		})
	})
}

func TestResultIsAFixedPoint(t *testing.T) {
	forAssignors(t, func(t *testing.T, assignor Func) {
		forSeeds(t, 300, func(random *rand.Rand) {
			g := randomGroup(random, 20, 12, 10, random.IntN(4) > 0)
			want := g.assign(t, assignor)
			if got := g.after(want).assign(t, assignor); !reflect.DeepEqual(got, want) {
				t.Fatalf("%v became %v", want, got)
			}
		})
	})
}

func TestInputIsNotModified(t *testing.T) {
	forAssignors(t, func(t *testing.T, assignor Func) {
		forSeeds(t, 30, func(random *rand.Rand) {
			g := randomGroup(random, 8, 5, 6, true)
			before := fmt.Sprint(g.members, g.partitions)
			g.assign(t, assignor)
			if after := fmt.Sprint(g.members, g.partitions); after != before {
				t.Fatalf("%s became %s", before, after)
			}
		})
	})
}
