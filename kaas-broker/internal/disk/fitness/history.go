package fitness

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// SlowSync is the mean time of the partitions' syncs above which a volume is slow.
	SlowSync = time.Second
	// deadAfter outlasts the restart of a file server, which can fail calls with the same errors.
	deadAfter = 4 * time.Second
)

var (
	errSlowWrites = fmt.Errorf("a small write with its sync takes over %v", 2*evidence.Late)
	errSlowSyncs  = fmt.Errorf("syncs take over %v on average", SlowSync)
	errHangs      = errors.New("a file call hangs")
	errHangsOften = errors.New("file calls have hung repeatedly in the last five minutes")
)

// History has the recent results of one volume. The zero value is ready to use, also concurrently.
type History struct {
	mu            sync.Mutex
	writes, syncs samples
	waited        time.Duration // by the call under way
	waits, errors evidence.Meter
	streak        errorStreak
	healthy       time.Time // since when writes succeed without a confirmed streak; else zero
	lost          time.Time // since when every check finds the mount lost; else zero
	deadAt        time.Time // when that had last gone on for deadAfter
	deadBy        error

	// These leave out the wait behind the broker's own load, and decide whether it is a suspect.
	// Other suspects are compared with the whole wait, which a saturated server causes them too.
	netWrites samples
	netWaits  evidence.Meter
}

type errorStreak struct {
	first, last time.Time
	err         error
	partition   *assignment.Key // the first one that failed
	// confirmed is set by a second partition or by the monitor. One partition may just have a bad file.
	confirmed bool
	// open joins errors until a check succeeds: a soft mount reports each only after its timeout.
	open bool
	// probed is set if the monitor has had one of the errors.
	probed bool
}

// ongoing spans the first backoffs of a partition's takeover.
func (s *errorStreak) ongoing() bool { return s.open || time.Since(s.last) < active.ProbeInterval }

func (s *errorStreak) failing() bool { return s.confirmed && s.ongoing() }

// Check is the result of one round of a volume's monitor.
type Check struct {
	// Offline is why the volume could not be opened by its path, Mount is the error of opening a file
	// that always exists, and Write is that of the write. The first error ends a round.
	Offline, Mount, Write error
	// Sampled is set about once in each active.ProbeInterval. Latency is then that of the write, or 0
	// without one, and Sync is the mean time of the partitions' syncs since the last sample.
	Sampled       bool
	Latency, Sync time.Duration
	// Queued is the part of a sampled Latency that the broker's own transfers or its shortage of CPU explain.
	Queued time.Duration
}

// Checked takes the result of a round.
func (h *History) Checked(c Check) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	state, cause := classify(cmp.Or(c.Mount, c.Write))
	cause = cmp.Or(c.Offline, cause)
	if cause != nil {
		h.addErrorLocked(cause, nil)
	}
	h.streak.open = cause != nil
	if c.Offline == nil && (c.Mount == nil || state != Dead) {
		h.lost = time.Time{}
	} else {
		h.lost = cmp.Or(h.lost, now)
		if c.Offline != nil || h.deadLocked() || now.Sub(h.lost) >= deadAfter {
			h.deadAt = now
			h.deadBy = cmp.Or(c.Offline, c.Mount)
		}
	}
	if c.Latency > 0 && h.healthy.IsZero() && !h.streak.failing() {
		h.healthy = now
	}
	if !c.Sampled || cause != nil {
		return
	}
	h.syncs.add(c.Sync)
	h.netWrites.add(c.Latency - c.Queued)
	h.writes.add(c.Latency)
	if c.Latency == 0 {
		h.writes, h.netWrites = nil, nil
	}
}

// Waited says for how long the call under way has waited, and 0 when it has returned. The
// broker's own load explains a wait of up to queued.
func (h *History) Waited(d, queued time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	// The usual time of a slow volume is no hang. Describe counts it by the median.
	h.waited = d
	if d >= evidence.Late+4*h.writes.median() {
		h.waits.Add(time.Now().Add(-d))
		if d > queued {
			h.netWaits.Add(time.Now().Add(-d))
		}
	}
}

// PartitionFailed takes the error that has ended a leadership, or prevents its renewal.
func (h *History) PartitionFailed(k assignment.Key, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, cause := classify(err); cause != nil {
		h.addErrorLocked(cause, &k)
	}
}

// addErrorLocked takes no partition for an error of the monitor.
func (h *History) addErrorLocked(err error, partition *assignment.Key) {
	s := &h.streak
	if !s.ongoing() {
		*s = errorStreak{first: time.Now()}
	}
	// An error stands for one round, and errors that no success separates for the time between them.
	from, gap := time.Now().Add(-evidence.Round), 2*evidence.Round
	blind := partition != nil && !s.probed // the probe succeeds, so only takeovers show the fault
	if blind {
		gap = 2 * active.ProbeInterval
	}
	if s.open || blind && !s.last.IsZero() {
		from = s.last
	}
	s.last, s.err, s.partition, s.probed = time.Now(), err, cmp.Or(s.partition, partition), s.probed || partition == nil
	s.confirmed = s.confirmed || partition == nil || *partition != *s.partition
	if s.confirmed {
		h.healthy = time.Time{}
		h.errors.AddWithin(from, gap)
	}
}

// deadLocked lasts as long as the streak of errors, so a mount that is back does not count as failing.
func (h *History) deadLocked() bool {
	return !h.lost.IsZero() && !h.deadAt.Before(h.lost) || time.Since(h.deadAt) < active.ProbeInterval
}

// Suspect reports whether a recent fault calls for a write in each round, which measures its share of
// the time whatever its period is.
func (h *History) Suspect() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.streak.ongoing() || !h.waits.Read().Last.IsZero() || !h.errors.Read().Last.IsZero()
}

// Describe returns the state of a volume. offline is why it cannot be used now, or nil. The caller
// knows whether it is full or refused.
func (h *History) Describe(name string, role Role, offline error) Volume {
	h.mu.Lock()
	defer h.mu.Unlock()
	waits, errs, latency := h.waits.Read(), h.errors.Read(), h.writes.median()
	if role == Other && h.waited > 0 {
		waits.Lost = waits.Recurring // a long hang takes only this volume offline
	}
	v := Volume{Name: name, Role: role, Recurs: max(waits.Recurring, errs.Recurring) >= evidence.Tolerated}
	v.Probe, v.Recent = h.probeLocked(name, waits, errs), evidence.Recent(steadyLoss(latency), &h.waits, &h.errors)
	v.Unwritable = offline != nil || h.streak.failing() || h.hangsLocked()
	switch {
	case offline != nil || h.deadLocked():
		v.State = Dead
		v.Cause = cmp.Or(offline, h.deadBy)
		if role == Other && !v.Recurs {
			v.Probe = active.Probe{} // only this volume's partitions should leave
		}
	case v.Probe.Failing:
		v.State, v.Cause = Failing, h.streak.err
	case h.hangsLocked():
		v.State, v.Cause = Hanging, errHangs
	case latency >= 2*evidence.Late:
		v.State, v.Cause = Slow, errSlowWrites
	case min(waits.Lost, h.netWaits.Read().Lost) >= evidence.Tolerated:
		v.State, v.Cause = Hanging, errHangsOften
	case h.syncs.median() > SlowSync:
		v.State, v.Cause = Slow, errSlowSyncs
	}
	return v
}

func (h *History) hangsLocked() bool {
	return h.waited > max(active.ProbeInterval, 4*h.writes.median())
}

// steadyLoss is that of a slow volume, which loses the time of a write in each probe interval.
func steadyLoss(latency time.Duration) time.Duration {
	return time.Duration(float64(latency) * active.EvidenceWindow.Seconds() / active.ProbeInterval.Seconds())
}

func (h *History) probeLocked(name string, waits, errs evidence.Reading) active.Probe {
	latency := h.writes.median()
	net, outages := h.netWrites.median(), min(waits.Lost, h.netWaits.Read().Lost)+errs.Lost
	lost := outages + steadyLoss(net)
	if net < evidence.Late { // a CPU limit can cause that, so it must not tip the balance
		lost = max(outages, steadyLoss(net))
	}
	p := active.Probe{Volume: name, Lost: min(lost, active.EvidenceWindow)}
	if h.hangsLocked() {
		p.Latency = h.waited
	}
	if latency > 0 {
		p.Latency = max(p.Latency, latency)
	}
	switch {
	case errs.Recurring >= evidence.Tolerated, errs.Lost >= evidence.Tolerated && !h.streak.failing():
		p.Failing, p.Streak = true, errs.Last.Sub(errs.First)
	case h.streak.failing():
		p.Failing, p.Streak = true, h.streak.last.Sub(h.streak.first)
	case !h.hangsLocked() && !h.healthy.IsZero() && len(h.writes) > 0 && errs.Lost < evidence.Tolerated/2:
		// A broker with nearly as many errors as another is no evidence against that one.
		p.Streak = time.Since(h.healthy)
	}
	return p
}
