package assignor

import (
	"cmp"
	"math"
	"slices"
)

// search balances a ledger by solving a minimum-cost flow problem. The nodes are the members and
// the pools, and the cost is the number of partitions that leave their current owner:
//
//	member -> pool   release a partition gained in this search   0
//	member -> pool   release a partition owned before           +1
//	pool -> member   take a partition, as any subscriber may     0
//	pool -> member   take back a partition owned before         -1
//
// The ledger starts at cost zero and changes only along cheapest paths. No cycle of negative cost
// can arise that way, so the ledger is always the cheapest one with its loads.
type search struct {
	*ledger
	nodes     []node  // the members, then the pools
	reached   []int32 // the nodes with a distance
	queue     []int32
	remaining int // steps
}

type node struct {
	distance int64
	edge     int // the first edge that may still lead to a member with spare capacity
	queued   bool
	excluded bool // a member outside the current transfer
}

// A distance is cost*moveCost plus the number of edges. Counting edges keeps cycles out of the
// cheapest paths.
const (
	moveCost  = 1 << 32
	unreached = math.MaxInt64
)

// transfer describes which members give and take in one call of [search.shift].
type transfer struct {
	above int32 // members give until they are down to this load
	below int32 // members take until they are up to this load
	limit int64 // paths must be shorter than this
}

func newSearch(l *ledger, limit int) *search {
	nodes := slices.Repeat([]node{{distance: unreached}}, len(l.loads)+len(l.pools))
	for m := range l.loads {
		nodes[m].excluded = true
	}
	return &search{ledger: l, nodes: nodes, remaining: limit}
}

func (s *search) optimize() {
	members := sequence(int32(len(s.loads)))
	s.balance(members)
	s.undoMoves(members)
}

// balance bisects the range of loads. Once nothing more can flow from above the middle to below it,
// the members that the overloaded ones can reach are all at or above the middle and the others at
// or below it, so no transfer between the two sets can help.
func (s *search) balance(members []int32) {
	if len(members) < 2 || s.remaining <= 0 {
		return
	}
	low, high := s.loads[slices.MinFunc(members, s.byLoad)], s.loads[slices.MaxFunc(members, s.byLoad)]
	if high-low < 2 {
		return
	}
	middle := low + (high-low)/2
	s.shift(members, transfer{above: middle, below: middle, limit: unreached})
	heavy := 0
	for i, m := range members {
		if s.nodes[m].distance != unreached {
			members[heavy], members[i] = m, members[heavy]
			heavy++
		}
	}
	s.balance(members[:heavy])
	s.balance(members[heavy:])
}

// undoMoves lets members whose loads differ by one swap loads wherever that saves a move. All
// balanced ledgers are connected by such swaps. Their paths cannot lead through a member with a
// third load, since that member could then improve the balance.
func (s *search) undoMoves(members []int32) {
	slices.SortStableFunc(members, s.byLoad)
	for len(members) > 0 {
		low := s.loads[members[0]]
		lows, both := s.countUpTo(members, low), s.countUpTo(members, low+1)
		if both > lows {
			s.shift(members[:both], transfer{above: low, below: low + 1, limit: 0})
			slices.SortStableFunc(members[:both], s.byLoad)
		}
		members = members[lows:]
	}
}

func (s *search) byLoad(a, b int32) int { return cmp.Compare(s.loads[a], s.loads[b]) }

func (s *search) countUpTo(sorted []int32, load int32) int {
	if n := slices.IndexFunc(sorted, func(m int32) bool { return s.loads[m] > load }); n >= 0 {
		return n
	}
	return len(sorted)
}

// shift moves partitions among members until t allows no more. It leaves the distances from the
// members that still have partitions to give.
func (s *search) shift(members []int32, t transfer) {
	for _, m := range members {
		s.nodes[m].excluded = false
	}
	for moved := true; moved && s.remaining > 0; {
		moved = false
		s.measure(members, t)
		for _, m := range members {
			for s.nodes[m].distance == 0 && s.loads[m] > t.above && s.remaining > 0 {
				if s.release(m, s.loads[m]-t.above, t) == 0 {
					break
				}
				moved = true
			}
		}
	}
	for _, m := range members {
		s.nodes[m].excluded = true
	}
}

// measure computes each node's distance from the members that give (Bellman-Ford with a queue).
func (s *search) measure(members []int32, t transfer) {
	for _, n := range s.reached {
		s.nodes[n] = node{distance: unreached, excluded: s.nodes[n].excluded}
	}
	s.reached, s.queue = s.reached[:0], s.queue[:0]
	s.remaining -= len(members)
	for _, m := range members {
		if s.loads[m] > t.above {
			s.relax(m, 0)
		}
	}
	for i := 0; i < len(s.queue) && s.remaining > 0; i++ {
		n := s.queue[i]
		s.nodes[n].queued = false
		if int(n) < len(s.loads) {
			s.measureMember(n)
		} else {
			s.measurePool(&s.pools[int(n)-len(s.loads)], s.nodes[n].distance)
		}
	}
}

func (s *search) measureMember(m int32) {
	s.remaining -= len(s.byMember[m])
	for _, portion := range s.byMember[m] {
		if length, capacity := portion.releasable(); capacity > 0 {
			s.relax(s.poolNode(portion.pool), s.nodes[m].distance+length)
		}
	}
}

func (s *search) measurePool(p *pool, distance int64) {
	s.remaining -= len(p.shares) + len(p.subscribers)
	for _, portion := range p.shares {
		if portion.has < portion.had {
			s.relax(portion.member, distance+1-moveCost)
		}
	}
	for _, m := range p.subscribers {
		if distance+1 < s.nodes[m].distance {
			s.relax(m, distance+1)
		}
	}
}

func (s *search) relax(n int32, distance int64) {
	to := &s.nodes[n]
	if to.excluded || distance >= to.distance {
		return
	}
	if to.distance == unreached {
		s.reached = append(s.reached, n)
	}
	to.distance = distance
	if !to.queued {
		to.queued = true
		s.queue = append(s.queue, n)
	}
}

func (s *search) poolNode(pool int32) int32 { return int32(len(s.loads)) + pool }

// releasable returns the length and capacity of the cheapest edge from the member to the pool.
func (s *share) releasable() (length int64, capacity int32) {
	if s.has > s.had {
		return 1, s.has - s.had
	}
	return 1 + moveCost, s.has
}

// release sends up to n of a member's partitions along one cheapest path, and returns how many.
func (s *search) release(m, n int32, t transfer) int32 {
	for from := &s.nodes[m]; from.edge < len(s.byMember[m]); from.edge++ {
		s.remaining--
		portion := s.byMember[m][from.edge]
		length, capacity := portion.releasable()
		if capacity == 0 || s.nodes[s.poolNode(portion.pool)].distance != from.distance+length {
			continue
		}
		if sent := s.offer(portion.pool, min(n, capacity), t); sent > 0 {
			s.add(portion, -sent)
			return sent
		}
	}
	return 0
}

// offer continues a path at a pool. Its edges are the subscribers, then the shares to take back.
func (s *search) offer(pool, n int32, t transfer) int32 {
	p := &s.pools[pool]
	for from := &s.nodes[s.poolNode(pool)]; from.edge < len(p.subscribers)+len(p.shares); from.edge++ {
		s.remaining--
		var m int32
		length, capacity := int64(1), n
		if from.edge < len(p.subscribers) {
			m = p.subscribers[from.edge]
		} else {
			portion := p.shares[from.edge-len(p.subscribers)]
			m, length, capacity = portion.member, 1-moveCost, min(n, portion.had-portion.has)
		}
		if capacity <= 0 || s.nodes[m].distance != from.distance+length {
			continue
		}
		if sent := s.accept(m, capacity, t); sent > 0 {
			s.add(s.share(m, pool), sent)
			return sent
		}
	}
	return 0
}

// accept ends a path at a member that has spare capacity, or else continues it.
func (s *search) accept(m, n int32, t transfer) int32 {
	if s.loads[m] < t.below && s.nodes[m].distance < t.limit {
		return min(n, t.below-s.loads[m])
	}
	return s.release(m, n, t)
}
