package peerlink

import (
	"slices"
	"time"
)

const (
	// minOutage is above what a busy process or a lost packet causes.
	minOutage = 2 * time.Second
	// Outages recur if there are minOutages within outageWindow, which take outageShare of it.
	outageWindow = 3 * time.Minute
	minOutages   = 3
	outageShare  = 0.05
	// recoveryTime is how long after the last outage they still recur.
	recoveryTime = 50 * time.Second
)

// Outages is the recent history of something that fails now and then. The zero value has none. It
// is not safe for concurrent use.
type Outages struct {
	since time.Time // when the current outage began; zero without one
	past  []outage
}

type outage struct{ began, ended time.Time }

// Fail records a failure of an attempt that began at a time.
func (o *Outages) Fail(began time.Time) {
	if o.since.IsZero() {
		o.since = began
	}
}

// End ends the current outage, if there is one.
func (o *Outages) End(at time.Time) {
	o.past = slices.DeleteFunc(o.past, func(p outage) bool { return at.Sub(p.ended) >= outageWindow })
	if !o.since.IsZero() && at.Sub(o.since) >= minOutage {
		o.past = append(o.past, outage{o.since, at})
	}
	o.since = time.Time{}
}

// Current is how long the current outage has lasted; 0 without one.
func (o *Outages) Current() time.Duration {
	if o.since.IsZero() {
		return 0
	}
	return time.Since(o.since)
}

// Persist reports whether the current outage has lasted for grace, or outages recur.
func (o *Outages) Persist(grace time.Duration) bool { return o.Current() >= grace || o.recur() }

func (o *Outages) recur() bool {
	count, total, recent := 0, o.Current(), o.Current() >= minOutage
	if recent {
		count++
	}
	for _, p := range o.past {
		if age := time.Since(p.ended); age < outageWindow {
			count, total, recent = count+1, total+p.ended.Sub(p.began), recent || age < recoveryTime
		}
	}
	return recent && count >= minOutages && total.Seconds() >= outageShare*outageWindow.Seconds()
}
