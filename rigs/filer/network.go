package main

import (
	"slices"
	"sync"
	"time"
)

const (
	// maxCall is NFS's largest read or write.
	maxCall = 1 << 20
	// callBytes is the size of a call without data.
	callBytes = 256
	// turnBytes is what one mount transfers before the next has its turn.
	turnBytes = 32 << 10
	// lookahead is how early turns are given out, which saves a timer for each.
	lookahead = 2 * time.Millisecond
)

// limits can change while the filer runs.
type limits struct {
	Speed float64 `json:"speed"` // MB/s of all mounts together; 0 is no limit
	Hung  []int   `json:"hung"`  // the numbers of mounts whose calls wait
}

// network divides the bandwidth evenly among the mounts that have calls.
type network struct {
	mu     sync.Mutex
	limits limits
	links  []*link
	turn   int       // the index of the link that had the last one
	free   time.Time // when that turn ends
	timer  *time.Timer
}

// link is the connection of one mount. As on TCP, a call waits for all earlier ones.
type link struct {
	network *network
	number  int // from 1
	queue   []*transfer
}

type transfer struct {
	left int64
	end  chan time.Time
}

func (n *network) connect() *link {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &link{network: n, number: len(n.links) + 1}
	n.links = append(n.links, l)
	return l
}

func (n *network) limit(l limits) { n.update(func() { n.limits = l }) }

// carry waits for the last turn of so many bytes, and returns the time until that turn ends.
func (l *link) carry(bytes int64) time.Duration {
	t := &transfer{left: bytes, end: make(chan time.Time, 1)}
	l.network.update(func() { l.queue = append(l.queue, t) })
	return max(0, time.Until(<-t.end))
}

// update gives out the turns that were due before a change, so that a late timer loses no
// bandwidth, and then those that the change allows.
func (n *network) update(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	if n.advance(now); n.free.Before(now) {
		n.free = now
	}
	change()
	if n.advance(now); n.timer == nil && n.next() != nil {
		n.timer = time.AfterFunc(n.free.Sub(now), func() { n.update(func() { n.timer = nil }) })
	}
}

func (n *network) advance(now time.Time) {
	for l := n.next(); l != nil && n.free.Sub(now) <= lookahead; l = n.next() {
		n.turn = l.number - 1
		for turn := int64(turnBytes); turn > 0 && len(l.queue) > 0; {
			t := l.queue[0]
			bytes := t.left
			if n.limits.Speed > 0 {
				bytes = min(bytes, turn)
				n.free = n.free.Add(time.Duration(float64(bytes) * float64(time.Microsecond) / n.limits.Speed))
			}
			if turn, t.left = turn-bytes, t.left-bytes; t.left == 0 {
				t.end <- n.free
				l.queue = l.queue[1:]
			}
		}
	}
}

// next returns the link whose turn comes next, or nil.
func (n *network) next() *link {
	for i := range n.links {
		l := n.links[(n.turn+1+i)%len(n.links)]
		if len(l.queue) > 0 && !slices.Contains(n.limits.Hung, l.number) {
			return l
		}
	}
	return nil
}
