package protocol

import "time"

// rateWindow is the least time that the rates of an older connection cover. They cover less than
// twice that.
const rateWindow = 5 * time.Second

// Rates describe the last five to ten seconds of a connection. A request counts when it is
// answered.
type Rates struct {
	// Requests, BytesIn and BytesOut are per second. The bytes do not include the overhead of TLS.
	Requests, BytesIn, BytesOut float64
	// Throttled is the share of that time, from 0 to 1, in which the connection was muted.
	Throttled float64
}

// totals count from the start of a connection.
type totals struct {
	requests, bytesIn, bytesOut int64
	muted                       time.Duration
}

// activity measures a connection's rates. It uses the pipeline's mutex and readings of the clock,
// so it adds neither to a request.
type activity struct {
	total             totals // its muted time includes what is still to come
	previous, current window
}

// window has the totals at its start.
type window struct {
	totals

	start time.Time
}

func newActivity(now time.Time) activity {
	return activity{previous: window{start: now}, current: window{start: now}}
}

// advance must precede each change of the totals or of mutedUntil.
func (a *activity) advance(now, mutedUntil time.Time) {
	elapsed := now.Sub(a.current.start)
	if elapsed < rateWindow {
		return
	}
	start := a.current.start.Add(elapsed.Truncate(rateWindow))
	a.previous = a.current
	if elapsed >= 2*rateWindow {
		a.previous = a.windowAt(start.Add(-rateWindow), mutedUntil)
	}
	a.current = a.windowAt(start, mutedUntil)
}

func (a *activity) windowAt(start, mutedUntil time.Time) window {
	w := window{a.total, start}
	w.muted -= max(mutedUntil.Sub(start), 0)
	return w
}

func (a *activity) rates(now, mutedUntil time.Time) Rates {
	a.advance(now, mutedUntil)
	from, to := a.previous, a.windowAt(now, mutedUntil)
	// Without a minimum, the handshake of a new connection would look like a high rate.
	seconds := max(now.Sub(from.start), time.Second).Seconds()
	return Rates{
		Requests:  float64(to.requests-from.requests) / seconds,
		BytesIn:   float64(to.bytesIn-from.bytesIn) / seconds,
		BytesOut:  float64(to.bytesOut-from.bytesOut) / seconds,
		Throttled: (to.muted - from.muted).Seconds() / seconds,
	}
}
