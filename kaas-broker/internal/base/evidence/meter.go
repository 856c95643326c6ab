// Package evidence measures how much of the recent past something has lost to waits or errors: a
// volume, a link, or the process itself. Only the active controller draws conclusions from that.
package evidence

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

const (
	// Round is the time between two probes of something that has lost time. It is no simple fraction
	// of a second, so that probes meet every phase of a periodic fault.
	Round = 830 * time.Millisecond
	// Late is the shortest wait that counts. A CPU limit stops a process for less than that.
	Late = 100 * time.Millisecond
	// Tolerated is the loss that is not listed as a problem. The controller tolerates the same.
	Tolerated = active.EvidenceWindow / 50
)

// Meter adds up the losses within active.EvidenceWindow. The zero value is ready to use, also
// concurrently.
type Meter struct {
	mu      sync.Mutex
	outages []outage // the oldest first
}

// outage is a series of losses without a pause.
type outage struct {
	began, ended time.Time
	lost         time.Duration
	over         time.Time // unless another loss begins before
}

// Add records that the time from then until now is lost. Times that overlap count once.
func (m *Meter) Add(from time.Time) { m.AddWithin(from, 0) }

// AddWithin is Add for losses that are noticed up to gap apart, and not in each Round.
func (m *Meter) AddWithin(from time.Time, gap time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	m.expireLocked(now)
	if len(m.outages) == 0 || !from.Before(m.outages[len(m.outages)-1].over) {
		m.outages = append(m.outages, outage{began: from, ended: from})
	}
	last := &m.outages[len(m.outages)-1]
	last.lost += max(0, min(now.Sub(from), now.Sub(last.ended)))
	last.ended, last.over = now, now.Add(cmp.Or(gap, 2*Round))
}

func (m *Meter) expireLocked(now time.Time) {
	m.outages = slices.DeleteFunc(m.outages, func(o outage) bool { return now.Sub(o.ended) >= active.EvidenceWindow })
}

// Reading is the state of a Meter. It is zero without a loss in the window.
type Reading struct {
	// Lost leaves out the longest outage that is over: a single one counts only while it lasts.
	Lost time.Duration
	// Recurring leaves out the longest outage, also if it still lasts.
	Recurring time.Duration
	// Second is the loss of the second longest outage.
	Second      time.Duration
	First, Last time.Time
}

// Read returns the losses as of now.
func (m *Meter) Read() (r Reading) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	m.expireLocked(now)
	var sum, longest, longestOver time.Duration
	for _, o := range m.outages {
		lost := o.within(active.EvidenceWindow, now)
		r.Second = max(r.Second, min(longest, lost))
		if sum, longest = sum+lost, max(longest, lost); !now.Before(o.over) {
			longestOver = max(longestOver, lost)
		}
		r.First, r.Last = cmp.Or(r.First, o.began), o.ended
	}
	r.Lost, r.Recurring = sum-longestOver, sum-longest
	return r
}

// within assumes that the loss is spread evenly over the outage.
func (o outage) within(span time.Duration, now time.Time) time.Duration {
	inside, length := max(0, span-now.Sub(o.ended)), o.ended.Sub(o.began)
	if inside >= length {
		return o.lost
	}
	return time.Duration(float64(o.lost) * float64(inside) / float64(length))
}

// Recent adds the losses of some meters to a steady one, in the form of active.Evidence.Recent.
func Recent(steady time.Duration, meters ...*Meter) []time.Duration {
	now, sums := time.Now(), slices.Repeat([]time.Duration{steady}, int(active.EvidenceWindow/active.EvidenceStep))
	for _, m := range meters {
		m.mu.Lock()
		for _, o := range m.outages {
			for i := range sums {
				sums[i] += o.within(time.Duration(i+1)*active.EvidenceStep, now)
			}
		}
		m.mu.Unlock()
	}
	return sums[:slices.Index(sums, sums[len(sums)-1])+1]
}

// Acute reports whether the loss is a problem, and has grown in the last 50 seconds. Two outages of
// seconds are one before they move anything: Lost has only the shorter, and probes miss its start.
func (r Reading) Acute() bool {
	return (r.Lost >= Tolerated || r.Second >= Tolerated/3) && time.Since(r.Last) < active.EvidenceWindow/6
}
