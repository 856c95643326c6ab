package active

// This file turns the brokers' reports into the input of findSuspects, which compares their losses.
// A broker reports a loss for each volume, and one for the pauses of its process, which it measures
// with a timer. recordLosses stores them with each report, and evidenceOf collects them for a
// comparison.

import (
	"cmp"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// EvidenceWindow is the period that a broker's reports of losses cover. A loss is the time
	// within it that the broker has spent on waits and errors. The longest outage is left out once
	// it is over, so that a single one counts only while it lasts.
	EvidenceWindow = 5 * time.Minute
	// EvidenceStep is the resolution of Evidence.Recent.
	EvidenceStep = 10 * time.Second
	// ProbeInterval is how often a broker must test each volume for Report.Probes.
	ProbeInterval = 5 * time.Second

	// tolerated is the loss that makes no broker a suspect: 2 % of the window.
	tolerated = EvidenceWindow / 50
	// peakTime is how long the controller remembers the highest value of a loss that has fallen.
	// Brokers do not see the end of a common fault at the same moment, so the first to recover
	// would otherwise make suspects of the others.
	peakTime = 2 * ProbeInterval
)

// Probe describes a broker's writes to one volume.
type Probe struct {
	Volume string
	// Lost is how much of EvidenceWindow the writes have lost. It counts only with Report.Evidence.
	Lost time.Duration
	// Latency is the median time of a small write with its sync; 0 if it is unknown. While a file
	// call hangs, it is at least the time that this call has waited.
	Latency time.Duration
	// Failing is set while writes fail, except for lack of space.
	Failing bool
	// Streak is for how long writes have been failing, or else succeeding; 0 if that is unknown.
	// It must grow with each further error.
	Streak time.Duration
}

// Evidence is how much of EvidenceWindow a broker has lost, and when.
type Evidence struct {
	// Paused is the time for which its process did not run, measured as the lateness of a timer.
	Paused time.Duration
	// Links has the losses of its connections to other brokers, by node id; only those above 0.
	Links map[int32]time.Duration
	// MountLost means that Report.Draining is set only because a mount has stopped working.
	MountLost bool
	// DirectoryUnreadable means that Report.Draining is set because the broker cannot read the cluster
	// directory in time. It changes only the reason that operators see.
	DirectoryUnreadable bool
	// Observed is for how long the broker has been measuring; 0 if that is unknown.
	Observed time.Duration
	// Recent has the losses of each volume, also an offline one, and under "" those of Paused.
	// Element i covers the last i+1 times EvidenceStep, and the last element the whole window. They
	// include the longest outage.
	Recent map[string][]time.Duration
}

func (r *Report) failing() bool {
	return slices.ContainsFunc(r.Probes, func(p Probe) bool { return p.Failing })
}

// losses returns the broker's loss for each volume, and for its pauses. Each has the standby reason
// that the broker gets if that loss makes it a suspect. A report without Evidence has none.
//
//	the probe shows           reason       loss
//	Failing                   WriteErrors  Lost
//	else Latency or Lost      Slow         Lost
//	else only a Streak        none         0
//	nothing                   none         no entry
//
// The entries also decide whether this broker can be the better one, which makes a suspect of
// another. Without a reason its speed is unknown, so it can only be better than a broker whose
// writes fail. Without an entry it is never better.
func (r *Report) losses() map[string]loss {
	if r.Evidence == nil {
		return nil
	}
	all := map[string]loss{pauses: {time: r.Evidence.Paused, recent: r.Evidence.Recent[pauses], reason: assignment.Unstable}}
	for _, p := range r.Probes {
		l := loss{time: p.Lost, recent: r.Evidence.Recent[p.Volume]}
		switch {
		case p.Failing:
			l.reason = assignment.WriteErrors
		case p.Latency > 0 || p.Lost > 0:
			l.reason = assignment.Slow
		case p.Streak == 0:
			continue
		}
		all[p.Volume] = l
	}
	return all
}

// peak is what the controller remembers of a loss between reports.
type peak struct {
	time  time.Duration // the highest recent value
	until time.Time     // when a lower value may replace it
}

// recordLosses stores the losses of a report, each with how far it has fallen below its peak. That is
// added back when the broker is considered as the better one; see peakTime.
func (b *broker) recordLosses(r *Report, now time.Time) {
	b.losses = r.losses()
	for subject, l := range b.losses {
		p := b.peaks[subject]
		if now.After(p.until) || l.time >= p.time {
			p = peak{time: l.time, until: now.Add(peakTime)}
		}
		l.fallen = p.time - l.time
		b.peaks[subject] = p
		b.losses[subject] = l
	}
}

// evidenceOf returns the input of findSuspects. It leaves out the brokers that compareWrites has
// blocked: one that cannot write now must not count as better than another, whatever its past.
func (o *Controller) evidenceOf(ids []int32, now time.Time) (all []brokerEvidence) {
	for _, id := range ids {
		b := o.brokers[id]
		if b.blocked() {
			continue
		}
		w := brokerEvidence{
			id:         id,
			controller: id == o.options.Node,
			standby:    b.backoff.reason != "" || b.fault != "", // because of its faults
			idle:       b.said.Standby != "",                    // a standby at its own request
			observed:   now.Sub(b.joined),
			losses:     b.losses,
			// This is the part of the window before the broker was last unblocked. It led nothing
			// while it was blocked, so low losses in that part prove nothing.
			unproven: max(0, EvidenceWindow-now.Sub(b.writes[assignment.DefaultVolume].unblockedAt)),
		}
		if e := b.said.Evidence; e != nil {
			w.links = e.Links
			w.observed = cmp.Or(e.Observed, w.observed)
		}
		all = append(all, w)
	}
	return all
}
