package fitness

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/office"
)

const (
	slowWrite = 200 * time.Millisecond
	// SlowSync is the mean time of the partitions' syncs above which a volume is slow.
	SlowSync = time.Second
	// errorGap is the longest gap within a streak of errors. It spans the first backoffs of a
	// partition's takeover.
	errorGap = 5 * time.Second
	// deadAfter outlasts the restart of a file server, which can fail calls with the same errors.
	deadAfter = 4 * time.Second
	// hangWeight converts recurring hangs into latency, so that controllers of every release compare
	// them. The tolerated time equals the controller's threshold of 50 ms. There is no step at which
	// brokers with nearly the same hangs would differ.
	hangWeight = tolerated / (50 * time.Millisecond)
)

var (
	errSlowWrites = fmt.Errorf("a small write with its sync takes over %v", slowWrite)
	errSlowSyncs  = fmt.Errorf("syncs take over %v on average", SlowSync)
	errHangs      = errors.New("a file call hangs")
	errHangsOften = errors.New("file calls have hung repeatedly in the last five minutes")
)

// History has the recent results of one volume. The zero value is ready to use, also concurrently.
type History struct {
	mu            sync.Mutex
	writes, syncs samples
	waited        time.Duration // by the call under way
	hangs         episodes
	outages       episodes // the confirmed streaks
	streak        errorStreak
	healthy       time.Time // since when writes succeed without a confirmed streak; else zero
	lost          time.Time // since when every check finds the mount lost; else zero
	deadAt        time.Time // when that had last gone on for deadAfter
	deadBy        error
}

type errorStreak struct {
	first, last time.Time
	err         error
	partition   *assignment.Key // the first one that failed
	// confirmed is set by a second partition or by the monitor. One partition may just have a bad file.
	confirmed bool
	// open joins errors until a check succeeds: a soft mount reports each only after its timeout.
	open bool
}

func (s *errorStreak) ongoing() bool { return s.open || time.Since(s.last) < errorGap }

func (s *errorStreak) failing() bool { return s.confirmed && s.ongoing() }

// Check is the result of one round of a volume's monitor.
type Check struct {
	// Offline is why the volume could not be opened by its path, Mount is the error of opening a file
	// that always exists, and Write is that of the write. The first error ends a round.
	Offline, Mount, Write error
	// Sampled is set once in each office.ProbeInterval. Latency is then that of the write, or 0
	// without one, and Sync is the mean time of the partitions' syncs since the last sample.
	Sampled       bool
	Latency, Sync time.Duration
}

// Checked takes the result of a round.
func (h *History) Checked(c Check) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	state, cause := classify(cmp.Or(c.Mount, c.Write))
	if cause = cmp.Or(c.Offline, cause); cause != nil {
		h.addErrorLocked(cause, nil)
	}
	h.streak.open = cause != nil
	if c.Offline == nil && (c.Mount == nil || state != Dead) {
		h.lost = time.Time{}
	} else if h.lost = cmp.Or(h.lost, now); c.Offline != nil || h.deadLocked() || now.Sub(h.lost) >= deadAfter {
		h.deadAt, h.deadBy = now, cmp.Or(c.Offline, c.Mount)
	}
	if c.Latency > 0 && h.healthy.IsZero() && !h.streak.failing() {
		h.healthy = now
	}
	if !c.Sampled || cause != nil {
		return
	}
	h.syncs.add(c.Sync)
	if h.writes.add(c.Latency); c.Latency == 0 {
		h.writes = nil
	}
	// The first slow calls of a volume that has become slow were taken for hangs.
	shortest := h.shortestHangLocked()
	h.hangs = slices.DeleteFunc(h.hangs, func(e episode) bool { return e.length < shortest })
}

// Waited says for how long the call that began at that time has waited, and 0 when it has returned.
func (h *History) Waited(began time.Time, d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.waited = d; d >= h.shortestHangLocked() {
		h.hangs.note(began, d)
	}
}

func (h *History) shortestHangLocked() time.Duration {
	return (time.Second + 4*h.writes.median()).Truncate(time.Second)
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
	s.last, s.err, s.partition = time.Now(), err, cmp.Or(s.partition, partition)
	if s.confirmed = s.confirmed || partition == nil || *partition != *s.partition; s.confirmed {
		h.healthy = time.Time{}
		h.outages.note(s.first, s.last.Sub(s.first)+time.Second) // the time between two checks
	}
}

// deadLocked lasts as long as the streak of errors, so a mount that is back does not count as failing.
func (h *History) deadLocked() bool {
	return !h.lost.IsZero() && !h.deadAt.Before(h.lost) || time.Since(h.deadAt) < errorGap
}

// Suspect reports whether a recent fault calls for a check every second, which measures its share of
// the time whatever its period is.
func (h *History) Suspect() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.streak.ongoing() || h.hangs.recent() || h.outages.recent()
}

// Describe returns the volume's State, Cause and Probe. offline is why it cannot be used now, or nil.
// The caller knows whether it is full or refused.
func (h *History) Describe(name string, offline error) Volume {
	h.mu.Lock()
	defer h.mu.Unlock()
	hung, failed, latency := h.hangs.recurring(), h.outages.recurring(), h.writes.median()
	v := Volume{Name: name, Probe: office.Probe{Volume: name}}
	p, hangsNow := &v.Probe, h.waited > max(office.ProbeInterval, h.shortestHangLocked())
	if hangsNow {
		p.Latency = h.waited
	}
	if latency > 0 {
		p.Latency = max(p.Latency, latency+hung/hangWeight)
	}
	switch {
	case failed >= tolerated:
		p.Failing, p.Streak = true, h.streak.last.Sub(h.outages[0].began)
	case h.streak.failing():
		p.Failing, p.Streak = true, h.streak.last.Sub(h.streak.first)
	case !hangsNow && !h.healthy.IsZero() && len(h.writes) > 0 && failed < tolerated/2:
		// A broker with nearly as many errors as another is no evidence against that one.
		p.Streak = time.Since(h.healthy)
	}
	switch {
	case offline != nil || h.deadLocked():
		if v.State, v.Cause = Dead, cmp.Or(offline, h.deadBy); max(failed, hung) < tolerated {
			*p = office.Probe{} // only this volume's partitions should leave
		}
	case p.Failing:
		v.State, v.Cause = Failing, h.streak.err
	case hung >= tolerated:
		v.State, v.Cause = Hanging, errHangsOften
	case hangsNow:
		v.State, v.Cause = Hanging, errHangs
	case latency >= slowWrite:
		v.State, v.Cause = Slow, errSlowWrites
	case h.syncs.median() > SlowSync:
		v.State, v.Cause = Slow, errSlowSyncs
	}
	return v
}
