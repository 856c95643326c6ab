package protocol

import (
	"slices"
	"sync"
	"time"
)

// overtakeDivisor bounds the bytes that overtake the queue when a request passes the limit: an
// eighth of that request's reservation, and of the limit.
const overtakeDivisor = 8

// budget bounds the memory of one kind of unanswered requests. These invariants are always true:
//
//   - Waiters are served in order of arrival, so that small requests do not starve a large one.
//   - If all memory belongs to requests that wait for more, one of them passes the limit. A few much
//     smaller ones go with it, so that they do not wait for every large request in the queue.
//   - A request that has waited for lookInterval makes the others give way: long polls end, and slow
//     clients are disconnected.
type budget struct {
	limit int64

	mutex   sync.Mutex
	used    int64
	kept    int64 // of the used bytes, those of requests that wait for more
	waiters []*reservation
	wanted  chan struct{} // closed and dropped by look; nil until it is asked for
	looking bool          // look is due
	short   time.Time     // when a request last had waited for lookInterval, or try has failed
}

// reservation is a place in the queue; granted is closed when the bytes are taken.
type reservation struct {
	size    int64
	kept    int64 // what the same request has already
	since   time.Time
	granted chan struct{}

	mayOvertake bool
}

// take charges size bytes at once, whatever is in use.
func (b *budget) take(size int64) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.used += size
}

// try charges size bytes if they are free and nobody waits.
func (b *budget) try(size int64) bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.tryLocked(size)
}

func (b *budget) tryLocked(size int64) bool {
	if len(b.waiters) > 0 || b.used+size > b.limit {
		return false
	}
	b.used += size
	return true
}

// overdraw is try for memory that is already allocated: it may pass the limit once.
func (b *budget) overdraw(size int64) bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.used > b.limit {
		b.short = time.Now()
		return false
	}
	b.used += size
	return true
}

// reserve charges size bytes: at once (nil), or when the returned reservation is granted. The request
// keeps its kept bytes meanwhile. Only the last piece of a Produce request may overtake. A request
// that waits again would stay above the limit, and win in furthest against those that it overtook.
func (b *budget) reserve(kept, size int64, mayOvertake bool) *reservation {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.tryLocked(size) {
		return nil
	}
	waiter := &reservation{size: size, kept: kept, since: time.Now(), granted: make(chan struct{}), mayOvertake: mayOvertake}
	b.waiters = append(b.waiters, waiter)
	b.kept += kept
	b.grantLocked()
	if waiter.isGranted() {
		return nil
	}
	b.armLocked()
	return waiter
}

func (r *reservation) isGranted() bool {
	select {
	case <-r.granted:
		return true
	default:
		return false
	}
}

// pressed reports whether a request has waited for lookInterval, or has just been refused.
func (b *budget) pressed() bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.overdueLocked() || (b.used > b.limit && time.Since(b.short) < paceWindow)
}

func (b *budget) overdueLocked() bool {
	return len(b.waiters) > 0 && time.Since(b.waiters[0].since) >= lookInterval
}

// whenWanted returns a channel that is closed when a request has waited for lookInterval. That
// happens once in each lookInterval at most, so polls never end in a tight loop.
func (b *budget) whenWanted() <-chan struct{} {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.wanted == nil {
		b.wanted = make(chan struct{})
	}
	return b.wanted
}

func (b *budget) armLocked() {
	if !b.looking && len(b.waiters) > 0 {
		b.looking = true
		time.AfterFunc(lookInterval, b.look)
	}
}

func (b *budget) look() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.looking = false
	b.armLocked()
	if !b.overdueLocked() {
		return
	}
	b.short = time.Now()
	if b.wanted != nil {
		close(b.wanted)
		b.wanted = nil
	}
}

// state returns the bytes in use, and when they last were too few.
func (b *budget) state() (used int64, short time.Time) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.used, b.short
}

// cancel gives up a reservation, whether it has been granted meanwhile or not.
func (b *budget) cancel(waiter *reservation) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if waiter.isGranted() {
		b.used -= waiter.size
	} else {
		b.waiters = remove(b.waiters, waiter)
		b.kept -= waiter.kept
	}
	b.grantLocked()
}

// release gives charged bytes back and grants what fits now.
func (b *budget) release(size int64) {
	if size == 0 {
		return
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.used -= size
	b.grantLocked()
}

func (b *budget) grantLocked() {
	for len(b.waiters) > 0 {
		switch {
		case b.used+b.waiters[0].size <= b.limit:
			b.admitLocked(0)
		case b.used == b.kept:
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
	b.kept -= waiter.kept
	close(waiter.granted)
	return waiter.size
}

// furthest is the waiter that has most already. A request may wait several times, and one that has
// passed the limit must be the one that does so again: in turn, all of them would.
func (b *budget) furthest() int {
	furthest := 0
	for at, waiter := range b.waiters {
		if waiter.kept > b.waiters[furthest].kept {
			furthest = at
		}
	}
	return furthest
}
