package assignor

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/google/uuid"
)

func TestRange(t *testing.T) {
	a, b := topicID(0), topicID(1)
	both := []uuid.UUID{a, b}
	for name, test := range map[string]struct {
		members []Member
		want    []Assignment
	}{
		"the first members get the remainder": {
			[]Member{{ID: "z", Topics: both}, {ID: "x", Topics: both}, {ID: "y", Topics: both}},
			[]Assignment{{a: {4}}, {a: {0, 1}, b: {0}}, {a: {2, 3}, b: {1}}},
		},
		"static members come first, by instance ID": {
			[]Member{{ID: "x", Topics: both}, {ID: "y", InstanceID: new("2"), Topics: both}, {ID: "z", InstanceID: new("10"), Topics: both}},
			[]Assignment{{a: {4}}, {a: {2, 3}, b: {1}}, {a: {0, 1}, b: {0}}},
		},
		"each topic is divided among its own subscribers": {
			[]Member{{ID: "x", Topics: both[:1]}, {ID: "y", Topics: both}, {ID: "z", Topics: both[1:]}},
			[]Assignment{{a: {0, 1, 2}}, {a: {3, 4}, b: {0}}, {b: {1}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := group{test.members, map[uuid.UUID]int32{a: 5, b: 2}}.assign(t, Range)
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("got %v, want %v", got, test.want)
			}
		})
	}
}

func TestRangeDividesEachTopicEvenly(t *testing.T) {
	forSeeds(t, 300, func(random *rand.Rand) {
		g := randomGroup(random, 12, 6, 30, true)
		result := g.assign(t, Range)
		for id := range g.partitions {
			var sizes []int
			for m, member := range g.members {
				got := result[m][id]
				if len(got) > 0 && int(got[len(got)-1]-got[0]) != len(got)-1 {
					t.Fatalf("%v is not a range", got)
				}
				if slices.Contains(member.Topics, id) {
					sizes = append(sizes, len(got))
				}
			}
			if len(sizes) > 0 && slices.Max(sizes)-slices.Min(sizes) > 1 {
				t.Fatalf("ranges of the sizes %v", sizes)
			}
		}
	})
}

func TestRangeCopartitions(t *testing.T) {
	forSeeds(t, 300, func(random *rand.Rand) {
		g := randomGroup(random, 12, 6, 30, false)
		for id := range g.partitions {
			g.partitions[id] = g.partitions[topicID(0)]
		}
		for _, assignment := range g.assign(t, Range) {
			for id := range g.partitions {
				if !slices.Equal(assignment[id], assignment[topicID(0)]) {
					t.Fatalf("%v is not co-partitioned", assignment)
				}
			}
		}
	})
}

func TestRangeSurvivesRestartsOfStaticMembers(t *testing.T) {
	forSeeds(t, 300, func(random *rand.Rand) {
		g := randomGroup(random, 12, 6, 30, true)
		want := g.assign(t, Range)
		for m, member := range g.members {
			if member.InstanceID != nil {
				g.members[m].ID, g.members[m].Current = string(rune('0'+random.IntN(70)))+member.ID, nil
			}
		}
		if got := g.assign(t, Range); !reflect.DeepEqual(got, want) {
			t.Fatalf("%v became %v", want, got)
		}
	})
}
