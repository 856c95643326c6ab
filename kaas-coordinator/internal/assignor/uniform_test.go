package assignor

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
)

// score ranks assignments: the lower sum of squared loads wins, then the higher number kept.
type score struct{ squares, kept int }

func (g group) score(result []Assignment) score {
	s := score{kept: g.kept(result)}
	for _, assignment := range result {
		s.squares += load(assignment) * load(assignment)
	}
	return s
}

// bestScore tries every owner for every partition, remembering the most kept for each set of loads.
func (g group) bestScore() score {
	type loads [6]int8
	states := map[loads]int{{}: 0}
	for id, count := range g.partitions {
		for partition := range count {
			next := map[loads]int{}
			for m, member := range g.members {
				if !slices.Contains(member.Topics, id) {
					continue
				}
				for state, kept := range states {
					if slices.Contains(member.Current[id], partition) {
						kept++
					}
					state[m]++
					next[state] = max(next[state], kept)
				}
			}
			if len(next) > 0 {
				states = next
			}
		}
	}
	best := score{squares: math.MaxInt}
	for state, kept := range states {
		squares := 0
		for _, n := range state {
			squares += int(n) * int(n)
		}
		if squares < best.squares || squares == best.squares && kept > best.kept {
			best = score{squares, kept}
		}
	}
	return best
}

func TestUniformMatchesExhaustiveSearch(t *testing.T) {
	testtier.Change(t)
	forSeeds(t, 2000, func(random *rand.Rand) {
		g := randomGroup(random, 6, 6, 3, random.IntN(8) > 0)
		if got, want := g.score(g.assign(t, Uniform)), g.bestScore(); got != want {
			t.Fatalf("got %+v, the best is %+v", got, want)
		}
	})
}

// requireBalanced fails if a chain of members leads from one to another with two partitions fewer.
func (g group) requireBalanced(t *testing.T, result []Assignment) {
	t.Helper()
	subscribers := map[uuid.UUID][]int{}
	for m, member := range g.members {
		for _, id := range member.Topics {
			subscribers[id] = append(subscribers[id], m)
		}
	}
	for from := range result {
		seen := make([]bool, len(result))
		for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
			if to := queue[0]; load(result[to]) < load(result[from])-1 {
				t.Fatalf("member %d has %d and reaches member %d with %d", from, load(result[from]), to, load(result[to]))
			}
			for id := range result[queue[0]] {
				for _, m := range subscribers[id] {
					if !seen[m] {
						seen[m], queue = true, append(queue, m)
					}
				}
			}
		}
	}
}

func TestUniformBalancesLargerGroups(t *testing.T) {
	forSeeds(t, 200, func(random *rand.Rand) {
		g := randomGroup(random, 40, 20, 1+random.IntN(100), random.IntN(8) > 0)
		for m := range g.members {
			if topics := g.members[m].Topics; len(topics) > 2 && random.IntN(2) == 0 {
				g.members[m].Topics = topics[random.IntN(len(topics)-2):][:2]
			}
		}
		g.requireBalanced(t, g.assign(t, Uniform))
	})
}

func TestUniformMovesOnlyWhatAJoinOrLeaveRequires(t *testing.T) {
	forSeeds(t, 300, func(random *rand.Rand) {
		g := randomGroup(random, 40, 8, 50, false)
		g = g.after(g.assign(t, Uniform))
		total := 0
		for _, count := range g.partitions {
			total += int(count)
		}

		g.members = append(g.members, Member{ID: "8", Topics: g.members[0].Topics})
		result := g.assign(t, Uniform)
		g.requireBalanced(t, result)
		if got, want := total-g.kept(result), total/len(g.members); got != want {
			t.Fatalf("a join moved %d partitions, want %d", got, want)
		}

		g = g.after(result)
		leaver := random.IntN(len(g.members))
		want := load(result[leaver])
		g.members = slices.Delete(g.members, leaver, leaver+1)
		result = g.assign(t, Uniform)
		g.requireBalanced(t, result)
		if got := total - g.kept(result); got != want {
			t.Fatalf("a leave moved %d partitions, want %d", got, want)
		}
	})
}

func TestUniformSpreadsEachTopicOfANewGroup(t *testing.T) {
	g := largeGroup(4, 3, 8, func(int, int) bool { return true })
	for _, assignment := range g.assign(t, Uniform) {
		for id := range g.partitions {
			if len(assignment[id]) != 2 {
				t.Fatalf("got %v, want two partitions of each topic", assignment)
			}
		}
	}
}

func TestUniformIsCompleteWhenTheSearchIsCutShort(t *testing.T) {
	worse := 0
	forSeeds(t, 300, func(random *rand.Rand) {
		g, limit := randomGroup(random, 12, 8, 10, true), random.IntN(400)
		result := g.assign(t, func(members []Member, partitions map[uuid.UUID]int32) []Assignment {
			return uniform(members, partitions, limit)
		})
		if g.score(result) != g.score(Uniform(g.members, g.partitions)) {
			worse++
		}
	})
	if worse == 0 {
		t.Error("the limit never ended a search")
	}
}
