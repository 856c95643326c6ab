package balancer

import (
	"cmp"
	"slices"
)

// Values of layout.owners that are not brokers.
const (
	unassigned = -1 // to be placed
	staying    = -2 // stays with its broker, which is not in layout.brokers
	leaving    = -3 // becomes unassigned or staying, as Cluster.Drain allows
)

// layout maps partitions to brokers while a plan is made. Brokers are numbered from 0 in order of
// their ids.
type layout struct {
	brokers []int32
	racks   racks
	owners  [][]int
	total   []int   // partitions by broker
	count   [][]int // partitions by topic and broker
	// free counts those partitions of count that have to move anyway: choosing another broker for
	// them costs nothing. moving marks them.
	free   [][]int
	moving [][]bool
	// displaced lists those partitions of count that have a Partition.Former. They are the next choice,
	// because the others then stay where they were before that broker left.
	displaced map[share][]int
	even      int // how many other partitions may still move
	next      int // where the last search for a topic ended
}

// share is the partitions that one broker has of one topic.
type share struct{ topic, broker int }

func newLayout(brokers []int32, c Cluster) *layout {
	l := &layout{
		brokers: brokers, total: make([]int, len(brokers)), even: c.Even, racks: newRacks(brokers, c.Racks),
		owners: make([][]int, len(c.Topics)), moving: make([][]bool, len(c.Topics)),
		count: table(len(c.Topics), len(brokers)), free: table(len(c.Topics), len(brokers)),
		displaced: map[share][]int{},
	}
	number := numbers(brokers, c)
	partitions := 0
	for _, ids := range c.Topics {
		partitions += len(ids)
	}
	owners := make([]int, partitions)
	moving := make([]bool, partitions)
	drain := c.Drain
	for t, ids := range c.Topics {
		l.owners[t] = owners[:len(ids)]
		owners = owners[len(ids):]
		l.moving[t] = moving[:len(ids)]
		moving = moving[len(ids):]
		for p, id := range ids {
			owner, known := number[id]
			switch {
			case !known:
				owner = unassigned
			case owner == leaving && drain > 0:
				owner = unassigned
				drain--
			case owner == leaving:
				owner = staying
			}
			l.owners[t][p] = owner
			if owner >= 0 {
				l.count[t][owner]++
				l.total[owner]++
			}
		}
	}
	return l
}

// numbers returns the value in layout.owners for each broker that still has its partitions.
func numbers(brokers []int32, c Cluster) map[int32]int {
	number := make(map[int32]int, len(brokers)+len(c.Leaving)+len(c.Unreachable))
	for _, id := range c.Unreachable {
		number[id] = staying
	}
	for _, id := range c.Leaving {
		number[id] = leaving
	}
	for i, id := range brokers {
		number[id] = i
	}
	return number
}

func table(rows, columns int) [][]int {
	cells := make([]int, rows*columns)
	all := make([][]int, rows)
	for i := range all {
		all[i] = cells[i*columns : (i+1)*columns : (i+1)*columns]
	}
	return all
}

// place gives each unassigned partition to the broker that has the fewest partitions of the topic.
// The lower total breaks a tie.
func (l *layout) place(c Cluster) {
	for t, owners := range l.owners {
		for p, owner := range owners {
			if owner != unassigned {
				continue
			}
			if rack, stays := l.drainRack(c, c.Topics[t][p]); stays {
				owners[p] = l.fewestIn(t, rack)
				l.even = 0 // evening out would undo this choice
			} else {
				owners[p] = l.fewestAcrossRacks(t)
				l.moving[t][p] = true
				l.free[t][owners[p]]++
			}
			l.count[t][owners[p]]++
			l.total[owners[p]]++
		}
	}
}

// fewest is the broker with the fewest partitions of a topic, most the one with the most. Totals
// decide between equals, then the lower id.
func (l *layout) fewest(t int) int {
	best := 0
	for b := range l.brokers {
		if l.compare(t, b, best) < 0 {
			best = b
		}
	}
	return best
}

func (l *layout) most(t int) int {
	best := 0
	for b := range l.brokers {
		if l.compare(t, b, best) > 0 {
			best = b
		}
	}
	return best
}

func (l *layout) compare(t, a, b int) int {
	return cmp.Or(l.count[t][a]-l.count[t][b], l.total[a]-l.total[b])
}

// cost is 1 if moving a partition of that topic and broker counts against the limit l.even.
func (l *layout) cost(t, from int) int {
	if l.free[t][from] > 0 {
		return 0
	}
	return 1
}

// move moves one partition of a topic, one that has to move anyway if there is any.
func (l *layout) move(t, from, to int) {
	l.even -= l.cost(t, from)
	free := l.free[t][from] > 0
	p := l.take(t, from, free)
	l.owners[t][p] = to
	l.moving[t][p] = true
	if free {
		l.free[t][from]--
	}
	l.free[t][to]++
	l.count[t][from]--
	l.count[t][to]++
	l.total[from]--
	l.total[to]++
}

// take chooses a partition of a topic that a broker gives up, which must exist.
func (l *layout) take(t, from int, free bool) int {
	key := share{t, from}
	if displaced := l.displaced[key]; !free && len(displaced) > 0 {
		l.displaced[key] = displaced[1:]
		return displaced[0]
	}
	p := len(l.owners[t]) - 1
	for l.owners[t][p] != from || l.moving[t][p] != free {
		p--
	}
	return p
}

// moves are the differences between a layout and the cluster that it was made from.
func (l *layout) moves(c Cluster) []Move {
	var moves []Move
	for t, owners := range c.Topics {
		for p, from := range owners {
			owner := l.owners[t][p]
			if owner < 0 || l.brokers[owner] == from {
				continue
			}
			reason := Placed
			if _, stays := slices.BinarySearch(l.brokers, from); stays {
				reason = Evened
			} else if _, stays := l.drainRack(c, from); stays {
				reason = DrainedInRack
			} else if slices.Contains(c.Leaving, from) {
				reason = Drained
			}
			moves = append(moves, Move{Topic: t, Partition: p, From: from, To: l.brokers[owner], Reason: reason})
		}
	}
	return moves
}
