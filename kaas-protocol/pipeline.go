package protocol

import (
	"sync"
	"time"
)

// pipeline is what a connection's reader and writer tell each other: what is outstanding, and until
// when the connection is muted. The reader alone adds, the writer alone removes.
type pipeline struct {
	maxRequests int
	maxBytes    int64

	// changed holds one token when something was removed since the reader last looked.
	changed chan struct{}

	mutex      sync.Mutex
	requests   int
	barriers   int // outstanding requests that are not pipelined
	bytes      int64
	reserved   int64 // of connectionReserve
	mutedUntil time.Time
	lastActive time.Time
	activity   activity
}

func newPipeline(limits Limits, now time.Time) *pipeline {
	return &pipeline{
		maxRequests: limits.InFlightRequests,
		maxBytes:    limits.InFlightBytes,
		changed:     make(chan struct{}, 1),
		lastActive:  now,
		activity:    newActivity(now),
	}
}

// readiness is the answer to "may the reader go on": yes, or look again after a change or at the
// given time (zero: only after a change).
type readiness struct {
	ready bool
	again time.Time
}

// mayRead reports whether another frame may be taken from the socket.
func (p *pipeline) mayRead(now time.Time) readiness {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if now.Before(p.mutedUntil) {
		return readiness{again: p.mutedUntil}
	}
	return readiness{ready: p.requests < p.maxRequests}
}

// hasCapacity reports whether a frame of size bytes fits beside what is outstanding. The only
// request always does.
func (p *pipeline) hasCapacity(size int) readiness {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return readiness{ready: p.requests == 0 || p.bytes+int64(size) <= p.maxBytes}
}

// takeReserve takes bytes of the connection's reserve, if they are free.
func (p *pipeline) takeReserve(bytes int64) bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.reserved+bytes > connectionReserve {
		return false
	}
	p.reserved += bytes
	return true
}

func (p *pipeline) returnReserve(bytes int64) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.reserved -= bytes
}

// unmuted reports whether the connection is not muted.
func (p *pipeline) unmuted(now time.Time) readiness {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return readiness{ready: !now.Before(p.mutedUntil), again: p.mutedUntil}
}

// mayStart reports whether a request may start now: a pipelined one as soon as everything
// outstanding is pipelined too, any other when nothing is outstanding. A mute that began while it
// was read does not hold it up: it would hold memory that other connections need for as long.
func (p *pipeline) mayStart(pipelined bool) readiness {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return readiness{ready: p.barriers == 0 && (pipelined || p.requests == 0)}
}

// begin counts a request as outstanding.
func (p *pipeline) begin(x *exchange) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.requests++
	p.bytes += int64(x.request.Size)
	if !x.row.Pipelined {
		p.barriers++
	}
}

// end takes a request off once its response has been sent, and wakes the reader.
func (p *pipeline) end(x *exchange, now time.Time) {
	p.mutex.Lock()
	p.requests--
	p.bytes -= int64(x.request.Size)
	if !x.row.Pipelined {
		p.barriers--
	}
	p.lastActive = now
	p.countLocked(x, now)
	p.mutex.Unlock()
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

func (p *pipeline) countLocked(x *exchange, now time.Time) {
	p.activity.advance(now, p.mutedUntil)
	p.activity.total.requests++
	p.activity.total.bytesIn += prefixSize + int64(x.request.Size)
	p.activity.total.bytesOut += x.sent
}

func (p *pipeline) rates() Rates {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.activity.rates(time.Now(), p.mutedUntil)
}

// mute keeps further requests from being read for at least d.
func (p *pipeline) mute(d time.Duration) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	now := time.Now()
	if added := d - max(p.mutedUntil.Sub(now), 0); added > 0 {
		p.activity.advance(now, p.mutedUntil)
		p.activity.total.muted += added
		p.mutedUntil = now.Add(d)
	}
}

// idleSince is the moment from which the connection counts as idle; ok is false while something is
// outstanding.
func (p *pipeline) idleSince() (since time.Time, ok bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.mutedUntil.After(p.lastActive) {
		return p.mutedUntil, p.requests == 0
	}
	return p.lastActive, p.requests == 0
}

// outstanding is the number of unanswered requests.
func (p *pipeline) outstanding() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.requests
}
