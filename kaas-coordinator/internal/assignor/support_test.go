package assignor

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/uuid"
)

// group is an assignor's input.
type group struct {
	members    []Member
	partitions map[uuid.UUID]int32
}

func topicID(n int) (id uuid.UUID) {
	binary.BigEndian.PutUint64(id[8:], uint64(n)+1)
	return id
}

// topicIDs returns the topics below n that pass the filter.
func topicIDs(n int, filter func(topic int) bool) (ids []uuid.UUID) {
	for topic := range n {
		if filter(topic) {
			ids = append(ids, topicID(topic))
		}
	}
	return ids
}

// randomGroup has at most the given numbers of members, topics and partitions per topic. Its
// current assignment is exclusive but arbitrary, with missing partitions and unsubscribed topics.
func randomGroup(random *rand.Rand, members, topics, partitions int, mixed bool) group {
	g := group{partitions: map[uuid.UUID]int32{}}
	topics = 1 + random.IntN(topics)
	density := 0.1 + 0.8*random.Float64()
	for m := range 1 + random.IntN(members) {
		member := Member{ID: fmt.Sprintf("%x-%d", random.Uint32(), m), Current: Assignment{}}
		member.Topics = topicIDs(topics, func(int) bool { return !mixed || random.Float64() < density })
		if random.IntN(3) == 0 {
			member.InstanceID = new(fmt.Sprintf("%x-%d", random.Uint32(), m))
		}
		g.members = append(g.members, member)
	}
	owners, owned := 1+random.IntN(len(g.members)), 1.5*random.Float64()
	for topic := range topics + 1 {
		id, count := topicID(topic), int32(1+random.IntN(partitions))
		if topic < topics {
			g.partitions[id] = count
		}
		for partition := range count + 1 {
			if current := g.members[random.IntN(owners)].Current; random.Float64() < owned {
				current[id] = append(current[id], partition)
			}
		}
	}
	return g
}

// forSeeds calls test with n seeded sources, and names the seed that fails.
func forSeeds(t *testing.T, n uint64, test func(random *rand.Rand)) {
	t.Helper()
	var seed uint64
	defer func() {
		if t.Failed() {
			t.Logf("seed %d", seed)
		}
	}()
	for ; seed < n; seed++ {
		test(rand.New(rand.NewPCG(seed, 0)))
	}
}

// after returns the group once it has adopted result.
func (g group) after(result []Assignment) group {
	g.members = slices.Clone(g.members)
	for m := range g.members {
		g.members[m].Current = result[m]
	}
	return g
}

// assign runs the assignor and requires a complete, exclusive and well-formed result.
func (g group) assign(t testing.TB, assignor Func) []Assignment {
	t.Helper()
	result := assignor(g.members, g.partitions)
	if len(result) != len(g.members) {
		t.Fatalf("%d assignments for %d members", len(result), len(g.members))
	}
	assigned := map[uuid.UUID][]int32{}
	for m, assignment := range result {
		if assignment == nil {
			t.Fatalf("member %d has a nil assignment", m)
		}
		for id, partitions := range assignment {
			if len(partitions) == 0 || !slices.IsSorted(partitions) || !slices.Contains(g.members[m].Topics, id) {
				t.Fatalf("member %d subscribes to %v and got %v of %v", m, g.members[m].Topics, partitions, id)
			}
			assigned[id] = append(assigned[id], partitions...)
		}
	}
	for id, count := range g.partitions {
		subscribed := slices.ContainsFunc(g.members, func(m Member) bool { return slices.Contains(m.Topics, id) })
		if slices.Sort(assigned[id]); subscribed && !slices.Equal(assigned[id], sequence(count)) {
			t.Fatalf("topic %v has %d partitions, assigned are %v", id, count, assigned[id])
		}
	}
	return result
}

func load(a Assignment) (n int) {
	for _, partitions := range a {
		n += len(partitions)
	}
	return n
}

// kept counts the partitions that stay with their owner.
func (g group) kept(result []Assignment) (n int) {
	for m, assignment := range result {
		for id, partitions := range assignment {
			for _, partition := range partitions {
				if slices.Contains(g.members[m].Current[id], partition) {
					n++
				}
			}
		}
	}
	return n
}
