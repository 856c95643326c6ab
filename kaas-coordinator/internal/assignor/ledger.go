package assignor

import (
	"cmp"
	"slices"
)

// ledger counts how many partitions of each pool each member has. A pool is the partitions of all
// topics with the same subscribers. They are interchangeable, so counts are enough for the search.
// A group with equal subscriptions has one pool.
type ledger struct {
	pools    []pool
	loads    []int32    // by member: the sum of its shares
	byMember [][]*share // by member
	shares   map[[2]int32]*share
}

type pool struct {
	subscribers []int32
	shares      []*share
	unowned     int32
}

// share is the number of partitions of one pool that one member had before and has now.
type share struct {
	member, pool int32
	had, has     int32
	local        int32 // how many of them are led in the member's rack
}

func newLedger(members, pools int) *ledger {
	return &ledger{
		pools:    make([]pool, pools),
		loads:    make([]int32, members),
		byMember: make([][]*share, members),
		shares:   make(map[[2]int32]*share, members+pools),
	}
}

// share returns the member's share of the pool, which it creates on first use.
func (l *ledger) share(member, pool int32) *share {
	if own := l.byMember[member]; len(own) == 1 && own[0].pool == pool { // most groups have one pool
		return own[0]
	}
	key := [2]int32{member, pool}
	s := l.shares[key]
	if s == nil {
		s = &share{member: member, pool: pool}
		l.shares[key] = s
		l.byMember[member] = append(l.byMember[member], s)
		l.pools[pool].shares = append(l.pools[pool].shares, s)
	}
	return s
}

func (l *ledger) add(s *share, n int32) {
	s.has += n
	l.loads[s.member] += n
}

// placeUnowned gives the partitions without an owner to the least loaded subscribers, starting with
// the pools that have the least choice. Any placement would be correct; a good one shortens the
// search.
func (l *ledger) placeUnowned() {
	order := slices.DeleteFunc(sequence(int32(len(l.pools))), func(n int32) bool { return l.pools[n].unowned == 0 })
	slices.SortFunc(order, func(a, b int32) int {
		return cmp.Or(cmp.Compare(len(l.pools[a].subscribers), len(l.pools[b].subscribers)), cmp.Compare(a, b))
	})
	for _, n := range order {
		for p := &l.pools[n]; p.unowned > 0; {
			l.raiseLowest(n)
		}
	}
}

// raiseLowest gives unowned partitions of a pool to its least loaded subscribers, until they have
// as many as the next.
func (l *ledger) raiseLowest(n int32) {
	p := &l.pools[n]
	lowest, ties := l.loads[p.subscribers[0]], int32(0)
	next := lowest + p.unowned
	for _, m := range p.subscribers {
		switch load := l.loads[m]; {
		case load < lowest:
			lowest, next, ties = load, lowest, 1
		case load == lowest:
			ties++
		default:
			next = min(next, load)
		}
	}
	each := max(min(next-lowest, p.unowned/ties), 1)
	for _, m := range p.subscribers {
		if l.loads[m] == lowest {
			l.add(l.share(m, n), each)
			if p.unowned -= each; p.unowned == 0 {
				return
			}
		}
	}
}
