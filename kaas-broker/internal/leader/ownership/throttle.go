package ownership

import "time"

const (
	minThrottled = 6
	// toleratedSlowdown is how much longer takeovers may get before more of them only queue up.
	toleratedSlowdown = 1.5
)

// throttle limits the background takeovers of a failover. More than the file server can take finish
// no sooner, but each commit waits behind their calls, and librdkafka, which sends a request for
// each partition, falls seconds behind. The zero value limits nothing.
type throttle struct {
	limit, running int
	moved          time.Time // when the last one ended, or the first began

	// A round has as many takeovers as the limit.
	finished int
	spent    time.Duration
	fastest  time.Duration // the lowest mean of a round since the limit was at its minimum
}

// full is false after a while, so that takeovers that hang do not block the others.
func (t *throttle) full() bool {
	return t.limit > 0 && t.running >= t.limit && time.Since(t.moved) < maxReserved
}

// begin counts a takeover until end is called, and keeps the limit at or below most.
func (t *throttle) begin(most int) (end func()) {
	began := time.Now()
	if t.running++; t.running == 1 {
		t.moved = began
	}
	return func() {
		if t.running, t.moved = t.running-1, time.Now(); t.limit == 0 {
			return
		}
		if t.finished, t.spent = t.finished+1, t.spent+time.Since(began); t.finished < t.limit {
			return
		}
		mean := max(t.spent/time.Duration(t.finished), 1)
		if t.limit == minThrottled || mean < t.fastest {
			t.fastest = mean
		}
		wanted := float64(t.limit) * toleratedSlowdown * float64(t.fastest) / float64(mean)
		t.limit, t.finished, t.spent = max(minThrottled, min(int(wanted), most)), 0, 0
	}
}
