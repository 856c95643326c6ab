package ownership

import "time"

const (
	// minThrottled is the first and the lowest limit of a throttle.
	minThrottled = 6
	// toleratedSlowdown is how much longer takeovers may get before more of them only queue up.
	toleratedSlowdown = 1.5
)

// throttle limits how many takeovers of idle partitions run at once during a failover. Its goal is
// to keep the file server busy without a queue. More takeovers than the server can take finish no
// sooner, but each commit waits behind their calls. librdkafka, which sends a request for each
// partition, then falls seconds behind.
//
// Its only input is how long takeovers take. It measures their mean time in rounds of as many
// takeovers as the limit. Manager.takeUnlocking sets the limit to minThrottled when it sees a
// failover, and after each round the limit becomes
//
//	limit * toleratedSlowdown * fastest / mean
//
// So it grows while takeovers stay fast, and stops growing where they take toleratedSlowdown times
// as long as in the fastest round. It never falls below minThrottled. If no takeover ends for
// maxReserved, the limit is ignored until one does.
//
// The zero value limits nothing. The manager's mutex guards a throttle.
type throttle struct {
	limit      int // 0 outside of a failover
	running    int
	progressAt time.Time // when the last takeover ended, or the first began

	finished int           // takeovers in the current round
	spent    time.Duration // their total time
	fastest  time.Duration // the lowest mean of a round since the limit was at its minimum
}

// full reports whether the next takeover must wait. It becomes false if none has ended for
// maxReserved, so that takeovers that hang do not block the others.
func (t *throttle) full() bool {
	return t.limit > 0 && t.running >= t.limit && time.Since(t.progressAt) < maxReserved
}

// begin counts a takeover until end is called. most bounds the growth of the limit.
func (t *throttle) begin(most int) (end func()) {
	began := time.Now()
	t.running++
	if t.running == 1 {
		t.progressAt = began
	}
	return func() { t.end(began, most) }
}

// end counts a takeover as finished, and adjusts the limit if that completes a round.
func (t *throttle) end(began time.Time, most int) {
	t.running--
	t.progressAt = time.Now()
	if t.limit == 0 {
		return
	}
	t.finished++
	t.spent += time.Since(began)
	if t.finished < t.limit {
		return
	}
	mean := max(t.spent/time.Duration(t.finished), 1) // it is a divisor below
	// A round at the lowest limit sets a new baseline. Otherwise a server that has become slower
	// for other reasons would keep the limit there for good.
	if t.limit == minThrottled || mean < t.fastest {
		t.fastest = mean
	}
	wanted := float64(t.limit) * toleratedSlowdown * float64(t.fastest) / float64(mean)
	t.limit = max(minThrottled, min(int(wanted), most))
	t.finished = 0
	t.spent = 0
}
