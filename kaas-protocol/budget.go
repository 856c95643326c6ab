package protocol

import (
	"slices"
	"sync"
	"time"
)

// smallRequest is how many bytes of a connection's unanswered requests are read whatever the total,
// so that small producers do not queue behind large batches that wait for a slow volume.
const smallRequest = 64 << 10

// overtakeDivisor bounds the bytes that overtake the queue when a request passes the limit: an
// eighth of that request's reservation, and of the limit.
const overtakeDivisor = 8

// budget bounds the bytes of all unanswered requests of a server. Waiters are served in order of
// arrival, so that small requests do not starve a large one. One request may pass the limit, and a
// few much smaller ones go with it, so that they do not wait for every large request in the queue.
type budget struct {
	limit int64

	mutex   sync.Mutex
	used    int64
	waited  int64 // of the used bytes, those that were waited for
	kept    int64 // of the waited ones, those of requests that wait for more
	waiters []*reservation
}

// share is what one request has of a budget.
type share struct {
	bytes  int64
	waited int64 // of these, what had to wait for memory, or would have had to
}

// reservation is a place in the queue; granted is closed when the bytes are taken.
type reservation struct {
	size    int64
	kept    int64 // what the same request has waited for before
	since   time.Time
	granted chan struct{}

	mayOvertake bool
}

// take charges size bytes at once, whatever is in use: what is small, and may stay for as long as a
// client likes.
func (b *budget) take(size int64) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.used += size
}

// reserve charges size bytes: at once (nil), or when the returned reservation is granted.
func (b *budget) reserve(size int64) *reservation { return b.reserveMore(0, size) }

// reserveMore is reserve for a request that has waited for kept bytes before, and keeps them while
// it waits.
func (b *budget) reserveMore(kept, size int64) *reservation {
	return b.reservePiece(kept, size, false)
}

// reservePiece is reserveMore for a piece of a frame. Only the last piece of a Produce request
// may overtake. A request that waits again would stay above the limit, and win in furthest against
// the requests that it overtook.
func (b *budget) reservePiece(kept, size int64, mayOvertake bool) *reservation {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if len(b.waiters) == 0 && b.used+size <= b.limit {
		b.used += size
		b.waited += size
		return nil
	}
	waiter := &reservation{size: size, kept: kept, since: time.Now(), granted: make(chan struct{}), mayOvertake: mayOvertake}
	b.waiters = append(b.waiters, waiter)
	b.kept += kept
	b.grantLocked()
	if b.fulfilled(waiter) {
		return nil
	}
	return waiter
}

func (b *budget) fulfilled(waiter *reservation) bool {
	select {
	case <-waiter.granted:
		return true
	default:
		return false
	}
}

// pressed reports whether a request has waited this long for memory.
func (b *budget) pressed(wait time.Duration) bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return len(b.waiters) > 0 && time.Since(b.waiters[0].since) >= wait
}

// cancel gives up a reservation, whether it has been granted meanwhile or not.
func (b *budget) cancel(waiter *reservation) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for at, queued := range b.waiters {
		if queued == waiter {
			b.waiters = append(b.waiters[:at], b.waiters[at+1:]...)
			b.kept -= waiter.kept
			b.grantLocked()
			return
		}
	}
	b.used -= waiter.size
	b.waited -= waiter.size
	b.grantLocked()
}

// release gives charged bytes back and grants what fits now.
func (b *budget) release(s share) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.used -= s.bytes
	b.waited -= s.waited
	b.grantLocked()
}

func (b *budget) grantLocked() {
	for len(b.waiters) > 0 {
		switch {
		case b.used+b.waiters[0].size <= b.limit:
			b.admitLocked(0)
		case b.waited == b.kept:
			size := b.admitLocked(b.furthest())
			b.overtakeLocked(min(size, b.limit) / overtakeDivisor)
		default:
			return
		}
	}
}

// overtakeLocked grants the waiters that may overtake, in order, up to allowance bytes in total.
func (b *budget) overtakeLocked(allowance int64) {
	for at := 0; at < len(b.waiters); {
		if waiter := b.waiters[at]; waiter.mayOvertake && waiter.size <= allowance {
			allowance -= b.admitLocked(at)
		} else {
			at++
		}
	}
}

// admitLocked grants the waiter at an index and returns its size.
func (b *budget) admitLocked(at int) int64 {
	waiter := b.waiters[at]
	b.waiters = slices.Delete(b.waiters, at, at+1)
	b.used += waiter.size
	b.waited += waiter.size
	b.kept -= waiter.kept
	close(waiter.granted)
	return waiter.size
}

// furthest is the waiter that has most already. It passes the limit when everything that was waited
// for belongs to requests that wait again: they would wait for one another for ever, and what was
// not waited for may be parked Fetch requests, of which there always are some. A request may wait
// several times, and one that has passed the limit must be the one that does so again: in turn, all
// of them would.
func (b *budget) furthest() int {
	furthest := 0
	for at, waiter := range b.waiters {
		if waiter.kept > b.waiters[furthest].kept {
			furthest = at
		}
	}
	return furthest
}
