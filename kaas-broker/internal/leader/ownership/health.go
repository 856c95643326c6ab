package ownership

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Health is a count of the partitions and slots of this broker, for /healthz.
type Health struct {
	Counts         // of the topics' partitions
	Slots   Counts // of the coordinator
	Offline int    // failed partitions and slots whose volume cannot be used
	Stalled bool   // a file operation or a takeover did not end in time
	// Damaged are the partitions and slots with corrupt data, in no order.
	Damaged []Damage
	// Measuring are the slow takeovers that must measure each segment of an old manifest, in no
	// order; see Progress.
	Measuring []Progress
}

// Damage is corrupt data that a takeover or a read has found.
type Damage struct {
	Key     assignment.Key
	Topic   string // empty for a slot
	Offline bool   // the partition is not served now, whatever the state of its volume
	Err     error
}

// Counts say how many partitions are in which state.
type Counts struct {
	Assigned   int
	Served     int
	Recovering int       // waiting for their takeover, or being taken over
	Failed     []Failure // in order of their labels
}

// Failure is one partition that cannot be served now.
type Failure struct {
	Partition string
	Reason    string
	Key       assignment.Key
	Err       error
	Replaced  bool // another leader has fenced it, and no takeover has failed since
}

// Health is Availability, with the damage of the partitions that are served.
func (m *Manager) Health() Health { return m.healthOf(m.options.Engine.Awake()) }

// healthOf looks for damage only in the suspects.
func (m *Manager) healthOf(suspects []*storage.Partition) Health {
	m.mu.Lock()
	defer m.mu.Unlock()
	h := m.availabilityLocked()
	for _, e := range m.awakeLocked(suspects) {
		if d := e.damage(); d.Err != nil {
			h.Damaged = append(h.Damaged, d)
		}
	}
	return h
}

// Availability counts the partitions, and lists only the damage that keeps one offline. It visits no
// partition that is simply served.
func (m *Manager) Availability() Health {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.availabilityLocked()
}

func (m *Manager) availabilityLocked() Health {
	var h Health
	for _, e := range m.reviewLocked() {
		counts := &h.Counts
		if e.key.IsSlot() {
			counts = &h.Slots
		}
		counts.add(e)
		if errors.Is(e.failure, volumes.ErrOffline) {
			h.Offline++
		}
		if d := e.damage(); d.Err != nil && !e.led() {
			h.Damaged = append(h.Damaged, d)
		}
		// A takeover that is measuring shows that the file system answers again. The failure of the
		// previous attempt then no longer counts as a stall.
		if e.isMeasuring() {
			h.Measuring = append(h.Measuring, e.taking.progress)
			continue
		}
		h.Stalled = h.Stalled || errors.Is(e.failure, storage.ErrStalled) || errors.Is(e.failure, context.DeadlineExceeded)
	}
	led := m.census.led
	slots := sort.Search(len(led), func(i int) bool { return !led[i].IsSlot() })
	h.finish(len(led) - slots)
	h.Slots.finish(slots)
	return h
}

// damage returns the damage that the leader has found, or else the damage that keeps the partition
// offline. Its Err is nil if there is none. A lost directory counts only after lostAttempts
// takeovers in a row have failed, because until then the catalog or a cached lookup may be out of
// date.
func (e *entry) damage() Damage {
	d := Damage{Key: e.key, Offline: e.failure != nil, Err: damageOf(e.failure)}
	if e.led() {
		d.Err = damageOf(e.partition.Damage())
	} else if errors.Is(e.failure, errLostDirectory) && e.attempts >= lostAttempts {
		d.Err = e.failure
	}
	if at, is := e.place.(topicPlace); is {
		d.Topic = at.topic.Name
	}
	return d
}

// damageOf returns the error about damage to a partition's data that err contains, or nil. An
// offline volume is no such damage, even if its identity file is corrupt.
func damageOf(err error) error {
	corrupt, isCorrupt := errors.AsType[*storage.CorruptionError](err)
	switch {
	case errors.Is(err, volumes.ErrOffline):
		return nil
	case isCorrupt:
		return corrupt
	case errors.Is(err, storage.ErrNoManifest):
		return err
	default:
		return nil
	}
}

// add counts an entry unless it is served.
func (c *Counts) add(e *entry) {
	switch {
	case errors.Is(e.failure, storage.ErrClosed): // this broker has closed it, as for a move
		c.Recovering++
	case e.failure != nil:
		// Without a failed attempt, the failure is the end of a leadership, and not of a takeover.
		replaced := errors.Is(e.failure, storage.ErrFenced) && e.attempts == 0
		c.Failed = append(c.Failed, Failure{Partition: e.label, Reason: e.failure.Error(), Key: e.key, Err: e.failure, Replaced: replaced})
	case e.partition == nil:
		c.Recovering++
	}
}

func (c *Counts) finish(served int) {
	c.Served = served
	c.Assigned = served + c.Recovering + len(c.Failed)
	slices.SortFunc(c.Failed, func(a, b Failure) int { return cmp.Compare(a.Partition, b.Partition) })
}

// reportFailureLocked calls Options.Failed if the partition is known to have worked: this broker
// has had it open, or another broker served it until this one asked for it (entry.inherited). Any
// other partition may have been offline before it came here. Its own files may then be the cause,
// and it would make one broker after the other look unhealthy.
func (m *Manager) reportFailureLocked(e *entry) {
	switch {
	case m.options.Failed == nil:
	case e.partition != nil:
		m.options.Failed(e.key, e.leadership.location.Volume, e.failure)
	case e.inherited:
		m.options.Failed(e.key, e.location.Volume, e.failure)
	}
}

// restoredFor is how long a restored segment is reported. The program that removed it may run again.
const restoredFor = time.Hour

// Restored returns the partitions whose leader has had to write an open segment again within the
// last hour, because another program had removed its file. They are in no order.
func (m *Manager) Restored() (all []Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range m.reviewLocked() {
		if r := e.restored; e.wasRestored() {
			all = append(all, Failure{Key: e.key, Err: r.err, Partition: e.label, Reason: r.err.Error()})
		}
	}
	return all
}

// restoration is a leadership that has ended with storage.ErrSegmentRestored.
type restoration struct {
	at  time.Time
	err error
}
