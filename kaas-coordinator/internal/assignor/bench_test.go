package assignor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/uuid"
)

func largeGroup(members, topics int, partitions int32, subscribes func(member, topic int) bool) group {
	g := group{partitions: map[uuid.UUID]int32{}}
	for topic := range topics {
		g.partitions[topicID(topic)] = partitions
	}
	for m := range members {
		ids := topicIDs(topics, func(topic int) bool { return subscribes(m, topic) })
		if m > 0 && slices.Equal(ids, g.members[m-1].Topics) {
			ids = g.members[m-1].Topics
		}
		g.members = append(g.members, Member{ID: fmt.Sprintf("%04d", m), Topics: ids})
	}
	return g
}

// shapes are groups of 1,000 members on 10,000 partitions.
var shapes = []struct {
	name       string
	topics     int
	subscribes func(member, topic int) bool
}{
	{"equal", 1, func(int, int) bool { return true }},
	{"equal", 100, func(int, int) bool { return true }},
	{"equal", 10_000, func(int, int) bool { return true }},
	{"three-kinds", 100, func(m, t int) bool { return t%3 != m/334 }},
	{"three-kinds", 10_000, func(m, t int) bool { return t%3 != m/334 }},
	{"random-tenth", 100, oneIn(10)},
	{"random-hundredth", 10_000, oneIn(100)},
	{"random-half", 10_000, oneIn(2)},
	{"chain", 1000, func(m, t int) bool { return t == m || t == m+1 }},
	{"nested", 1000, func(m, t int) bool { return t <= m }},
}

func oneIn(n uint64) func(member, topic int) bool {
	return func(member, topic int) bool { return rand.NewPCG(uint64(member), uint64(topic)).Uint64()%n == 0 }
}

func BenchmarkUniform(b *testing.B) { benchmark(b, Uniform) }

func BenchmarkRange(b *testing.B) { benchmark(b, Range) }

func benchmark(b *testing.B, assignor Func) {
	for _, shape := range shapes {
		b.Run(fmt.Sprintf("%s/topics=%d", shape.name, shape.topics), func(b *testing.B) {
			g := largeGroup(1000, shape.topics, int32(10_000/shape.topics), shape.subscribes)
			// grown is the group after all but the last n members joined at once.
			grown := func(n int) group {
				joiners := len(g.members) - n
				return g.after(append(make([]Assignment, joiners), assignor(g.members[joiners:], g.partitions)...))
			}
			run := func(name string, members []Member) {
				b.Run(name, func(b *testing.B) {
					b.ReportAllocs()
					for b.Loop() {
						assignor(members, g.partitions)
					}
				})
			}
			run("new", g.members)
			run("join", grown(999).members)
			run("leave", grown(1000).members[1:])
			run("scale-out", grown(10).members)
		})
	}
}
