package active

// This file decides whether a broker is blocked on a volume. Failing writes alone do not decide
// that: if the file server is down, all brokers fail, and moving partitions would not help. So each
// broker's reports are reduced to an outage, which is a series of reports of failures, and a
// healthy period since the last failure (recordWrites). A broker is blocked once its outage has
// overlapped another broker's healthy period for writeTimeout (compareWrites).
//
// In these examples, the times are the seconds of the reports. A healthy period begins
// ProbeInterval (5 s) after the last failure, and writeTimeout is 6 s.
//
//	A fails    B fails    B is healthy  A is blocked
//	from 0 on  never      all the time  at 6
//	from 0 on  from 3 on  until 3       never: the overlap is only 3 s
//	0 to 24    0 to 20    from 25 on    never: A has only recovered a little later
//	from 0 on  0 to 20    from 25 on    at 31

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// clusterVolume is the Probe.Volume of a cluster directory that has its own mount.
	clusterVolume = "cluster"
	// writeTimeout is how long a broker's writes must fail while another's succeed. A fault of all
	// brokers shows in each one's reports within that time.
	writeTimeout = ProbeInterval + time.Second
	// outageGap is the time without a failure that ends an outage. A soft mount reports a hang only
	// ProbeInterval after its last error.
	outageGap = ProbeInterval + 2*time.Second
	// longOutage is the age at which an outage no longer counts as new.
	longOutage = 2 * peakTime
)

// writeState says whether a broker can write to a volume now. It ignores earlier outages.
type writeState struct {
	reportedAt            time.Time
	failedSince, failedAt time.Time // the first and the last report of its latest outage
	healthySince          time.Time // when its successes begin to count against other brokers
	errors                bool      // its last failure was an error, not a hang; see confirm
	wasOnline             bool      // the volume was online in some report to this controller
	blocked               bool      // another broker has written during this outage
	unblockedAt           time.Time // when blocked was last cleared
}

// failing reports whether the latest outage continues.
func (w writeState) failing(now time.Time) bool { return now.Sub(w.failedAt) < outageGap }

// recordWrites updates the broker's writeState of each volume from a report. It must run before r
// replaces b.said, the previous report, because writeFailures compares the two.
func (b *broker) recordWrites(r *Report, now time.Time) {
	unmeasured := func(p Probe) bool { return p.Latency == 0 && p.Streak == 0 }
	for volume, failed := range b.writeFailures(r) {
		w, known := b.writes[volume]
		if now.Sub(w.reportedAt) >= sessionTimeout && now.After(w.healthySince) {
			w.healthySince = now // it may have had failures that it could not report
		}
		// Successes count against other brokers only from one ProbeInterval after a failure,
		// because brokers do not see the end of a common fault at the same moment. The same applies
		// to a new broker, which needs that time to notice a hang.
		if failed || (!known && slices.ContainsFunc(r.Probes, unmeasured)) {
			w.healthySince = now.Add(ProbeInterval)
		}
		if failed {
			if !w.failing(now) {
				w.failedSince = now
			}
			w.failedAt = now
			w.errors = r.failing()
		}
		w.reportedAt = now
		w.wasOnline = w.wasOnline || r.online(volume)
		b.writes[volume] = w
	}
}

// writeFailures says for each volume whether it is offline, hangs, or has new errors. The cluster
// directory counts as the default volume, because all partitions need both.
//
// The meaning of Probe.Streak depends on Probe.Failing:
//
//	Failing  Streak   meaning
//	true     any      writes fail, and Streak is the time from the first error to the latest
//	false    above 0  writes have succeeded for that long
//	false    0        the broker cannot tell, for example while a file call hangs
func (b *broker) writeFailures(r *Report) map[string]bool {
	failed := map[string]bool{assignment.DefaultVolume: false}
	volumes := slices.AppendSeq(slices.Clone(r.Volumes), maps.Keys(b.writes))
	if r.Evidence != nil {
		volumes = slices.AppendSeq(volumes, maps.Keys(r.Evidence.Recent))
	}
	for _, volume := range volumes {
		// In Evidence.Recent, the empty key is for the broker's pauses.
		if volume != "" && volume != clusterVolume {
			failed[volume] = !r.online(volume)
		}
	}
	for _, p := range r.Probes {
		// An error is new only if Streak has grown since the last report. Failing alone does not
		// tell, because it stays set for minutes after recurring errors.
		old := slices.ContainsFunc(b.said.Probes, func(last Probe) bool {
			return last.Volume == p.Volume && last.Failing && last.Streak >= p.Streak
		})
		// A high latency is no hang while the broker reports a streak of successes.
		hangs := p.Latency >= ProbeInterval && (p.Failing || p.Streak == 0)
		if p.Volume == clusterVolume {
			p.Volume = assignment.DefaultVolume
		}
		failed[p.Volume] = failed[p.Volume] || (p.Failing && !old) || hangs
	}
	return failed
}

func (r *Report) online(volume string) bool {
	return volume == assignment.DefaultVolume || slices.Contains(r.Volumes, volume)
}

// compareWrites blocks a broker on each volume that it cannot write to while another broker can. It
// stays blocked until its outage ends, even if the other broker fails too.
func (o *Controller) compareWrites(now time.Time) {
	for id, b := range o.brokers {
		for volume, w := range b.writes {
			blocked := w.failing(now) && (w.blocked || o.writesDuring(w, volume))
			if blocked == w.blocked {
				continue
			}
			o.options.Logger.Info().Int32("broker", id).Str("volume", volume).Bool("writable", !blocked).
				Msg("a broker's access to a volume changes")
			w.blocked = blocked
			if !blocked {
				w.unblockedAt = now
			}
			b.writes[volume] = w
			o.changed = true
		}
	}
}

// writesDuring reports whether some available broker has written to a volume without failure for
// writeTimeout of another broker's outage. If the volume has never been online for the failing
// broker, no overlap is needed, and any broker that has never failed on it suffices.
func (o *Controller) writesDuring(outage writeState, volume string) bool {
	for _, other := range o.brokers {
		w, known := other.writes[volume]
		if !known || !other.available() {
			continue
		}
		// The outage lasts from failedSince to failedAt, and the other broker's healthy period from
		// healthySince to reportedAt. Their overlap is the shortest time from either start to
		// either end.
		overlap := min(
			outage.failedAt.Sub(outage.failedSince),
			outage.failedAt.Sub(w.healthySince),
			w.reportedAt.Sub(outage.failedSince),
			w.reportedAt.Sub(w.healthySince),
		)
		if overlap >= writeTimeout || (!outage.wasOnline && w.failedAt.IsZero()) {
			return true
		}
	}
	return false
}

// blocked reports whether a broker should lead nothing, because only others can write.
func (b *broker) blocked() bool { return b.writes[assignment.DefaultVolume].blocked }

// hasNewOutage reports whether writes to some volume have failed within peakTime, in an outage that
// is younger than longOutage. Balancing leaves such a broker out. Older outages do not count, or
// one unmounted volume would stop all balancing.
func (b *broker) hasNewOutage(now time.Time) bool {
	for _, w := range b.writes {
		if now.Sub(w.failedAt) < peakTime && now.Sub(w.failedSince) < longOutage {
			return true
		}
	}
	return false
}

// leaving reports whether a broker has asked for a drain, and the request is granted. A request
// because of a lost mount waits while the broker's writes fail and it is not blocked yet. All
// brokers may have lost that mount, and then a drain would not help.
func (b *broker) leaving(now time.Time) bool {
	undecided := b.State == assignment.Alive && b.writes[assignment.DefaultVolume].failing(now) && !b.blocked()
	mountLost := b.said.Evidence != nil && b.said.Evidence.MountLost
	postponed := undecided && mountLost
	return b.said.Draining && !postponed
}
