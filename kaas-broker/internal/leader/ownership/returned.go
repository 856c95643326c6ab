package ownership

import (
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// followVolumes reacts to a change of the volumes. For a volume that has come back, it repeats
// failed takeovers and moves at once, and schedules a sweep. It cancels moves to a volume that is
// offline, and ends the leaderships on one that is refused.
func (m *Manager) followVolumes() {
	usable := make(map[string]*storage.Volume)
	for _, member := range m.options.Volumes.Members() {
		if v, err := m.options.Volumes.Volume(member.Name); err == nil {
			usable[member.Name] = v
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.usable
	m.usable = usable
	// When a volume recovers from write errors, failed takeovers are repeated at once. Their
	// backoff could otherwise outlast the errors by 30 s.
	recoveries := m.options.Volumes.Recoveries()
	recovered := recoveries != m.recoveries
	m.recoveries = recoveries
	// A volume that was away may have orphans that no sweep could remove. suspectAll starts a sweep
	// of all topics, so one timer is enough.
	for name := range usable {
		if before[name] == nil {
			time.AfterFunc(sweepReturned, m.suspectAll)
			break
		}
	}
	// returned reports whether a failure is outdated, because its volume has come back since: the
	// volume is usable now, and either the failure says that it was offline, or it was not usable
	// as the same Volume at the last call.
	returned := func(name string, failure error) bool {
		v := usable[name]
		return v != nil && failure != nil && (errors.Is(failure, volumes.ErrOffline) || before[name] != v)
	}
	for _, e := range m.entries {
		if m.abandonRefusedLocked(e) {
			continue
		}
		// It is not known which volume has recovered, so every failure but damage may be outdated.
		mayBeWritable := recovered && e.failure != nil && damageOf(e.failure) == nil
		maySucceedNow := mayBeWritable || returned(e.location.Volume, e.failure)
		// Being fenced by another leader is no fault of the volume. resumeLocked has decided
		// whether to take such a partition back, and a takeover at once could make two brokers
		// fence each other in turn.
		if maySucceedNow && !errors.Is(e.failure, storage.ErrFenced) {
			// The backoff starts again, because the next failure would have another cause. One
			// attempt stays counted, because 0 would mean that no takeover has failed.
			e.attempts = min(e.attempts, 1)
			m.enqueueLocked(e, false) // not urgent
		}
		switch {
		case e.move.attempt != nil && usable[e.move.attempt.to] == nil:
			// The target of a running move has gone.
			e.move.attempt.cancel()
		case e.move.retry != nil && returned(e.move.to, e.move.failure):
			// A failed move waits for its retry, and its target is back.
			m.retryMoveLocked(e)
		}
	}
}
