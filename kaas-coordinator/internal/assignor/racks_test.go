package assignor

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// randomRacks gives each member one of the names. Some leaders are missing, or out of range.
func (g group) randomRacks(random *rand.Rand, names ...string) *consumer.Racks {
	for m := range g.members {
		g.members[m].Rack = names[random.IntN(len(names))]
	}
	racks := &consumer.Racks{Names: []string{"a", "b", "c"}, Leaders: map[uuid.UUID][]int32{}}
	for topic := range len(g.partitions) {
		id := topicID(topic)
		for range g.partitions[id] - 1 + random.Int32N(3) {
			racks.Leaders[id] = append(racks.Leaders[id], []int32{0, 0, 1, 1, 2, 2, 3, -1, -2}[random.IntN(9)])
		}
	}
	return racks
}

// evenRacks spreads members and leaders over three racks.
func (g group) evenRacks() *consumer.Racks {
	racks := &consumer.Racks{Names: []string{"a", "b", "c"}, Leaders: map[uuid.UUID][]int32{}}
	for m := range g.members {
		g.members[m].Rack = racks.Names[m%3]
	}
	for topic := range len(g.partitions) {
		id := topicID(topic)
		for partition := range g.partitions[id] {
			racks.Leaders[id] = append(racks.Leaders[id], (int32(topic)+partition+1)%3)
		}
	}
	return racks
}

func (g group) local(racks *consumer.Racks, result []Assignment) (n int) {
	for m, assignment := range result {
		n += assignment.Local(racks, g.members[m].Rack)
	}
	return n
}

// shareKey names a member's partitions of all topics with the same subscribers.
func (g group) shareKey(member int, topic uuid.UUID) (key [2]int) {
	for m := range g.members {
		if slices.Contains(g.members[m].Topics, topic) {
			key[1] |= 1 << m
		}
	}
	key[0] = member
	return key
}

func (g group) shareSizes(result []Assignment) map[[2]int]int {
	sizes := map[[2]int]int{}
	for m, assignment := range result {
		for id, partitions := range assignment {
			sizes[g.shareKey(m, id)] += len(partitions)
		}
	}
	return sizes
}

// mostLocal tries every assignment that has the share sizes of result.
func (g group) mostLocal(racks *consumer.Racks, result []Assignment) int {
	var topics []uuid.UUID
	var leaders []string
	for _, assignment := range result {
		for id, partitions := range assignment {
			for _, p := range partitions {
				leader := "none"
				if all := racks.Leaders[id]; int(p) < len(all) && all[p] >= 0 && all[p] < 3 {
					leader = racks.Names[all[p]]
				}
				topics, leaders = append(topics, id), append(leaders, leader)
			}
		}
	}
	room := g.shareSizes(result)
	var best func(i int) int
	best = func(i int) (most int) {
		for m := 0; i < len(topics) && m < len(g.members); m++ {
			if key := g.shareKey(m, topics[i]); room[key] > 0 {
				room[key]--
				local := best(i + 1)
				room[key]++
				if leaders[i] == g.members[m].Rack {
					local++
				}
				most = max(most, local)
			}
		}
		return most
	}
	return best(0)
}

func TestRacksKeepTheBalanceAndMaximizeLocalPartitions(t *testing.T) {
	forSeeds(t, 3000, func(random *rand.Rand) {
		g := randomGroup(random, 4, 3, 3, random.IntN(2) == 0)
		racks := g.randomRacks(random, "a", "a", "b", "b", "c", "", "unknown")
		result := g.assign(t, UniformInRacks(racks))
		if got, want := g.shareSizes(result), g.shareSizes(g.assign(t, Uniform)); !maps.Equal(got, want) {
			t.Fatalf("the counts are %v, and without racks %v", got, want)
		}
		if got, want := g.local(racks, result), g.mostLocal(racks, result); got != want {
			t.Fatalf("%d local partitions, want %d", got, want)
		}
	})
}

func TestRackAssignmentIsStableAndIgnoresMemberOrder(t *testing.T) {
	forSeeds(t, 1000, func(random *rand.Rand) {
		g := randomGroup(random, 12, 6, 20, random.IntN(2) == 0)
		run := UniformInRacks(g.randomRacks(random, "a", "b", "c", ""))
		result := g.assign(t, run)
		if again := g.after(result).assign(t, run); !reflect.DeepEqual(again, result) {
			t.Fatalf("a second run changes %v to %v", result, again)
		}
		slices.Reverse(g.members)
		slices.Reverse(result)
		if reversed := g.assign(t, run); !reflect.DeepEqual(reversed, result) {
			t.Fatalf("the order changes %v to %v", result, reversed)
		}
	})
}

func TestEmptyAndUnknownRacksChangeNothing(t *testing.T) {
	forSeeds(t, 500, func(random *rand.Rand) {
		g := randomGroup(random, 12, 6, 20, random.IntN(2) == 0)
		run := UniformInRacks(g.randomRacks(random, "", "unknown"))
		if got, want := g.assign(t, run), g.assign(t, Uniform); !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

func TestNewLocalPartitionGoesToAMemberThatRevokesNothing(t *testing.T) {
	id := topicID(0)
	g := group{partitions: map[uuid.UUID]int32{id: 2}, members: []Member{
		{ID: "full", Rack: "a", Topics: []uuid.UUID{id}, Current: Assignment{id: {0}}},
		{ID: "idle", Rack: "a", Topics: []uuid.UUID{id}},
	}}
	racks := &consumer.Racks{Names: []string{"a", "b"}, Leaders: map[uuid.UUID][]int32{id: {1, 0}}}
	if result := g.assign(t, UniformInRacks(racks)); g.kept(result) != 1 {
		t.Errorf("partition 0 has moved: %v", result)
	}
}

// BenchmarkRacks has 100 members and 1,000 partitions. In "moved", no earlier run knew the racks.
func BenchmarkRacks(b *testing.B) {
	for _, topics := range []int{1, 100} {
		g := largeGroup(100, topics, int32(1000/topics), func(int, int) bool { return true })
		for i, run := range []Func{Uniform, UniformInRacks(g.evenRacks())} {
			for _, event := range []struct {
				name    string
				members []Member
			}{
				{"new", g.members},
				{"leave", g.after(run(g.members, g.partitions)).members[1:]},
				{"moved", g.after(Uniform(g.members, g.partitions)).members},
			} {
				b.Run(fmt.Sprintf("topics=%d/%s/racks=%t", topics, event.name, i == 1), func(b *testing.B) {
					b.ReportAllocs()
					for b.Loop() {
						run(event.members, g.partitions)
					}
				})
			}
		}
	}
}
