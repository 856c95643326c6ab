package office

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// ProbeInterval is how often a broker must test each volume for Report.Probes.
const ProbeInterval = 5 * time.Second

const (
	// failingAfter gives every other broker time for a probe and a report, so that an outage of the
	// whole volume is not blamed on the first broker that notices it.
	failingAfter = ProbeInterval + 1500*time.Millisecond

	slowLatency = 50 * time.Millisecond
	slowFactor  = 5 // times the median of the other brokers
	slowAfter   = 15 * time.Second
	// cascadeWindow is how long the partitions of a slow broker are suspected of slowing others.
	cascadeWindow = 5 * time.Minute

	// A broker must be healthy for this long to leave its quarantine. Each relapse doubles the
	// time.
	failingBackoff       = 30 * time.Second
	slowBackoff          = 5 * time.Minute
	maxQuarantineBackoff = time.Hour
)

// Probe describes a broker's writes to one volume.
type Probe struct {
	Volume string
	// Latency is the median time of a small write with its sync; 0 if it is unknown.
	Latency time.Duration
	// Failing is set while writes fail, except for lack of space.
	Failing bool
	// Streak is for how long writes have been failing, or else succeeding; 0 if that is unknown.
	Streak time.Duration
}

func (r *Report) failing() bool {
	return slices.ContainsFunc(r.Probes, func(p Probe) bool { return p.Failing })
}

// quarantine keeps a broker process a standby because of its storage.
type quarantine struct {
	reason  assignment.Standby // Slow, WriteErrors or empty
	lastBad time.Time
	count   int // of this process's quarantines
}

// inheritQuarantine continues the count of an earlier controller, and its quarantine if there was one.
func inheritQuarantine(row assignment.Broker, now time.Time) quarantine {
	if row.Standby != assignment.Slow && row.Standby != assignment.WriteErrors {
		return quarantine{count: row.Quarantines}
	}
	return quarantine{reason: row.Standby, lastBad: now, count: max(1, row.Quarantines)}
}

func (q *quarantine) begin(reason assignment.Standby, now time.Time) {
	*q = quarantine{reason: reason, lastBad: now, count: q.count + 1}
}

// observe ends the quarantine of a broker that has been healthy for long enough.
func (q *quarantine) observe(bad bool, backoff time.Duration, now time.Time) (ended bool) {
	if bad {
		q.lastBad = now
	} else if now.Sub(q.lastBad) >= retry.Delay(backoff, maxQuarantineBackoff, q.count) {
		q.reason = ""
	}
	return q.reason == ""
}

// checkWrites quarantines a broker whose writes fail on a volume where another broker's succeed.
func (o *Office) checkWrites(b *broker, now time.Time) {
	if b.quarantine.reason == assignment.WriteErrors {
		b.quarantine.observe(b.said.failing(), failingBackoff, now)
		return
	}
	steady := func(p Probe) bool { return p.Streak >= failingAfter }
	for _, p := range b.said.Probes {
		switch {
		case !p.Failing:
		case !steady(p): // until the errors end or persist, it must not be given its share
			b.erraticAt = now
		case slices.ContainsFunc(o.peerProbes(b, p.Volume, rankFailing), steady):
			b.quarantine.begin(assignment.WriteErrors, now)
			return
		}
	}
}

// checkLatency quarantines a broker that stays much slower than the others.
func (o *Office) checkLatency(b *broker, now time.Time) {
	slowness := o.slowness(b)
	if slowness <= 1 || b.quarantine.reason == assignment.WriteErrors {
		b.slowSince = time.Time{}
	} else if b.slowSince.IsZero() {
		b.slowSince = now
	}
	switch {
	case b.quarantine.reason == assignment.Slow:
		if b.quarantine.observe(slowness >= 0.5, slowBackoff, now) {
			o.desk.slowEnded = now
		}
	case b.isSlow(now) && o.mayDrainSlow(b, now):
		b.quarantine.begin(assignment.Slow, now)
		o.desk.slowBegan = now
	}
}

func (b *broker) isSlow(now time.Time) bool {
	return !b.slowSince.IsZero() && (b.quarantine.reason == assignment.Slow || now.Sub(b.slowSince) >= slowAfter)
}

// slowness is the latency of a broker's worst volume as a multiple of the higher threshold.
func (o *Office) slowness(b *broker) (worst float64) {
	for _, p := range b.said.Probes {
		if p.Latency < slowLatency/2 {
			continue // too fast for any decision, so the comparison is saved
		}
		var others []time.Duration
		for _, peer := range o.peerProbes(b, p.Volume, rankDrained) {
			if peer.Latency > 0 {
				others = append(others, peer.Latency)
			}
		}
		if len(others) > 0 {
			slices.Sort(others)
			median := (others[(len(others)-1)/2] + others[len(others)/2]) / 2
			worst = max(worst, float64(p.Latency)/float64(max(slowLatency, slowFactor*median)))
		}
	}
	return worst
}

// peerProbes returns the successful probes of the other brokers on a volume, up to a rank.
func (o *Office) peerProbes(b *broker, volume string, worst rank) (probes []Probe) {
	for _, other := range o.brokers {
		if other == b || !other.available() || other.rank() > worst {
			continue
		}
		for _, p := range other.said.Probes {
			if p.Volume == volume && !p.Failing {
				probes = append(probes, p)
			}
		}
	}
	return probes
}

// mayDrainSlow prevents a cascade: if load makes brokers slow, each drain slows the next broker.
func (o *Office) mayDrainSlow(b *broker, now time.Time) bool {
	live, slow := 0, 0
	for _, other := range o.brokers {
		if other.leads() {
			live++
			if other.quarantine.reason == assignment.Slow {
				slow++
			}
		}
	}
	sinceDrain := b.slowSince.Sub(o.desk.slowBegan)
	suspect := sinceDrain > 0 && sinceDrain < cascadeWindow && (slow > 0 || now.Sub(o.desk.slowEnded) < cascadeWindow)
	return slow < max(1, live/3) && !suspect
}
