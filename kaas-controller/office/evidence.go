package office

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// EvidenceWindow is the time of which a broker reports how much it has lost to waits and errors.
	// The longest outage is left out once it is over, so that a single one counts only while it lasts.
	EvidenceWindow = 5 * time.Minute
	// ProbeInterval is how often a broker must test each volume for Report.Probes.
	ProbeInterval = 5 * time.Second

	// tolerated is the loss that makes no broker a suspect: 2 % of the window.
	tolerated = EvidenceWindow / 50
	// latencyWeight converts Probe.Latency to a loss, for brokers that report none: 50 ms are tolerated.
	latencyWeight = 120
	// peakTime is how long a loss still counts when its broker is compared with a suspect. Brokers do
	// not see the end of a common fault at the same moment.
	peakTime = 2 * ProbeInterval
)

// Probe describes a broker's writes to one volume.
type Probe struct {
	Volume string
	// Lost is how much of EvidenceWindow they have lost. It counts only with Report.Evidence.
	Lost time.Duration
	// Latency is the median time of a small write with its sync; 0 if it is unknown.
	Latency time.Duration
	// Failing is set while writes fail, except for lack of space.
	Failing bool
	// Streak is for how long writes have been failing, or else succeeding; 0 if that is unknown.
	Streak time.Duration
}

// Evidence is how much of EvidenceWindow a broker has lost, apart from its volumes.
type Evidence struct {
	// Paused is the time by which its own timer was late.
	Paused time.Duration
	// Links has the losses of its connections to other brokers, by node id; only those above 0.
	Links map[int32]time.Duration
	// MountLost means that Report.Draining is set only because a mount has stopped working.
	MountLost bool
}

func (r *Report) failing() bool {
	return slices.ContainsFunc(r.Probes, func(p Probe) bool { return p.Failing })
}

// subject is what brokers are compared by: a volume, or their timers.
type subject struct {
	volume string // empty for the timer
	// estimated losses come from the fields that older releases report. They are compared only with
	// each other.
	estimated bool
}

// losses returns the loss of each subject that a broker has measured, with the standby reason that it
// would give.
func (r *Report) losses() map[subject]loss {
	all := map[subject]loss{}
	if r.Evidence != nil {
		all[subject{}] = loss{time: r.Evidence.Paused, reason: assignment.Unstable}
	}
	for _, p := range r.Probes {
		estimate := loss{time: latencyWeight * p.Latency, reason: assignment.Slow}
		if p.Failing {
			estimate = loss{time: max(p.Streak, estimate.time), reason: assignment.WriteErrors}
		} else if p.Latency == 0 && p.Lost == 0 {
			estimate.reason = ""
		}
		if r.Evidence != nil && (estimate.reason != "" || p.Streak > 0) {
			all[subject{p.Volume, false}] = loss{time: p.Lost, reason: estimate.reason}
		}
		estimate.unsure = !p.Failing && p.Streak == 0
		all[subject{p.Volume, true}] = estimate
	}
	return all
}

// peak is a recent loss.
type peak struct {
	time  time.Duration
	until time.Time
}

func (b *broker) recordLosses(r *Report, now time.Time) {
	b.losses = r.losses()
	if b.peaks == nil {
		b.peaks = map[subject]peak{}
	}
	for s, l := range b.losses {
		if p := b.peaks[s]; now.After(p.until) || l.time >= p.time {
			b.peaks[s] = peak{l.time, now.Add(peakTime)}
		}
	}
	if r.failing() {
		b.failedAt = now
	}
}

// presumedPeaks are those of a new process, whose window is still empty: the lowest that any broker
// has. Otherwise a restart during a recurring fault of the file server would attract all partitions.
func (o *Office) presumedPeaks(now time.Time) map[subject]peak {
	lowest := map[subject]peak{}
	for _, b := range o.brokers {
		for s, l := range b.losses {
			if p, found := lowest[s]; !found || l.time < p.time {
				lowest[s] = peak{l.time, now.Add(EvidenceWindow)}
			}
		}
	}
	return lowest
}

// evidenceOf returns the input of findSuspects.
func (o *Office) evidenceOf(ids []int32) (all []brokerEvidence) {
	estimated := slices.ContainsFunc(ids, func(id int32) bool { return o.brokers[id].said.Evidence == nil })
	for _, id := range ids {
		b := o.brokers[id]
		w := brokerEvidence{
			id: id, controller: id == o.options.Node, standby: b.backoff.reason != "", idle: b.said.Standby != "",
			losses: map[string]loss{}, peaks: map[string]time.Duration{},
		}
		for s, l := range b.losses {
			if s.volume == "" || s.estimated == estimated {
				w.losses[s.volume], w.peaks[s.volume] = l, b.peaks[s].time
			}
		}
		if b.said.Evidence != nil {
			w.links = b.said.Evidence.Links
		}
		all = append(all, w)
	}
	return all
}

// sharesLostMount reports whether a broker asks to leave for errors that all other brokers have too.
// Otherwise the first one to recover would get all partitions.
func (o *Office) sharesLostMount(b *broker, now time.Time) bool {
	if b.said.Evidence == nil || !b.said.Evidence.MountLost || b.State != assignment.Alive || now.Sub(b.failedAt) >= peakTime {
		return false
	}
	others := 0
	for _, other := range o.brokers {
		if other != b && other.leads() {
			if others++; other.reported && now.Sub(other.failedAt) >= peakTime {
				return false
			}
		}
	}
	return others > 0
}
