package storage

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
)

// MirrorState describes a partition that copies a source's log at the same offsets, or has done so.
// A promotion ends the copying, and lets producers write. For any other partition, Following and
// Promoted are both false.
type MirrorState struct {
	// Following means that the partition refuses local writes until Partition.Promote.
	Following bool `json:"following"`
	// Sealed means that a following partition refuses the source's batches too, because a promotion
	// has begun, a repair has changed the log, or Partition.SealMirror was called.
	Sealed   bool `json:"sealed"`
	Promoted bool `json:"promoted"`
	// End is the offset after those that came from the source. Local batches begin here.
	End int64 `json:"end"`
	// LastEpoch and LastEnd are the leader epoch of the last batch that was copied and the offset
	// after it, or NoEpoch and 0. If that epoch now ends below LastEnd in the source's log, the
	// source has lost records that were copied, and the two logs have diverged.
	LastEpoch Epoch `json:"lastEpoch"`
	LastEnd   int64 `json:"lastEnd"`
	// CaughtUp is when the partition last had all of the source's records, or zero if it never has.
	CaughtUp time.Time `json:"caughtUp"`
	// Missed counts the offsets that the source deleted before they were copied; see
	// Partition.NoteMissed.
	Missed int64 `json:"missed,omitzero"`
	// MissedAt is when Missed last grew, or zero if that is unknown.
	MissedAt time.Time `json:"missedAt,omitzero"`
}

// mirroring is a leader's mirror state. Its phase decides who may append, and never goes back:
//   - In manifest.PhaseCopying, only the source's batches are appended (mirrorappend.go).
//   - In manifest.PhaseSealed, only the abort markers of a promotion are appended.
//   - In manifest.PhasePromoted, producers append as they do to any partition.
//
// A partition that was never a mirror has no phase.
type mirroring struct {
	p *Partition

	// Guarded by Partition.mu.
	state          manifest.Mirror // at the log end
	storedCaughtUp int64           // state.CaughtUp as the last manifest has it

	// Copies of state for readers without the lock.
	following  atomic.Bool
	fillersEnd atomic.Int64
}

// publish updates the copies of state that readers use without the lock.
func (m *mirroring) publish() {
	m.following.Store(m.state.Following())
	m.fillersEnd.Store(m.state.FillersEnd)
}

// Following is MirrorState.Following, without taking a lock.
func (p *Partition) Following() bool { return p.mirror.following.Load() }

// Mirror returns the mirror state at the log end, which may not be durable yet.
func (p *Partition) Mirror() MirrorState {
	p.mu.Lock()
	defer p.mu.Unlock()
	return MirrorState(p.mirror.state.State())
}

// Promote makes a following partition writable, for good. It aborts the open transactions, which no
// coordinator here would end, and forgets the source's producers, whose ids local producers may have
// too. It does nothing to a partition that does not follow.
//
// After an error the partition may refuse both kinds of append, until this leader or a later one
// repeats the call.
//
// Errors: that of ctx, ErrStorageFull, or why the leadership ended.
func (p *Partition) Promote(ctx context.Context) error {
	if !p.Following() {
		return nil
	}
	if err := p.checkpointer.maintain(ctx, func() error { return p.mirror.promote(ctx) }); err != nil {
		return fmt.Errorf("promote %s: %w", p.label, err)
	}
	return nil
}

// promote seals the mirror, aborts its open transactions, and stores the promoted phase. The caller
// holds checkpointer.maintenance.
//
// The promotion takes effect with its last manifest, and a repetition aborts only what is still
// open. The claim is checked after that manifest and before any local append, so every later leader
// reads it.
func (m *mirroring) promote(ctx context.Context) error {
	if !m.p.Following() {
		return nil
	}
	aborts, err := m.seal()
	if err != nil {
		return err
	}
	// The sealed phase must be durable before any marker is appended. The markers take offsets that
	// the source uses too, so no later leader may continue to copy after them.
	if len(aborts) > 0 {
		if err := m.p.checkpointer.checkpoint(ctx, func(*manifest.Manifest) {}); err != nil {
			return err
		}
	}
	if err := m.endProducers(aborts); err != nil {
		return err
	}
	if err := m.p.checkpointer.checkpoint(ctx, func(next *manifest.Manifest) { next.Mirror.Phase = manifest.PhasePromoted }); err != nil {
		return err
	}
	m.p.mu.Lock()
	defer m.p.mu.Unlock()
	m.state.Phase = manifest.PhasePromoted
	m.publish()
	return nil
}

// SealMirror is for a log that has diverged from its source. Under this leader and all later ones,
// the source can then neither append nor delete records. Promote still works. It does nothing to a
// partition that does not follow.
//
// The errors are those of Promote. The call can be repeated.
func (p *Partition) SealMirror(ctx context.Context) error {
	err := p.checkpointer.maintain(ctx, func() error {
		if !p.Following() {
			return nil
		}
		if _, err := p.mirror.seal(); err != nil {
			return err
		}
		return p.checkpointer.checkpoint(ctx, func(*manifest.Manifest) {})
	})
	if err != nil {
		return fmt.Errorf("seal %s: %w", p.label, err)
	}
	return nil
}

// seal stops mirrored appends, and returns the producers that need an abort marker. It changes only
// the state in memory, which the caller's next checkpoint makes durable.
func (m *mirroring) seal() (aborts []ProducerState, err error) {
	m.p.mu.Lock()
	defer m.p.mu.Unlock()
	// This asks whether the partition could append an essential batch of 0 bytes. Markers are
	// essential, which means that they are allowed on a full volume.
	if err := m.p.mayAppendLocked(0, true); err != nil {
		return nil, err
	}
	m.state.Seal()
	for _, open := range m.p.transactions.Ongoing {
		aborts = append(aborts, m.p.producers[open.ProducerID].State())
	}
	// A crash can leave a filler as the last batch, and consumers would never reach the log end.
	// A marker that ends no transaction takes them there.
	if end := m.p.logEnd.Load(); len(aborts) == 0 && m.state.FillersEnd == end && m.p.logStart.Load() < end {
		aborts = append(aborts, ProducerState{})
	}
	return aborts, nil
}

// endProducers queues the abort markers and forgets all producers, which are the source's.
func (m *mirroring) endProducers(aborts []ProducerState) error {
	config := m.p.config.Load()
	now := time.Now()
	m.p.mu.Lock()
	defer m.p.mu.Unlock()
	if err := m.p.mayAppendLocked(int64(len(aborts))*producers.MaxMarkerSize, true); err != nil {
		return err
	}
	for _, open := range aborts {
		marker := batch.Marker{CoordinatorEpoch: max(open.CoordinatorEpoch, 0)}
		b, err := batch.NewMarkerBatch(marker, open.ID, open.Epoch, now.UnixMilli())
		if err != nil {
			return fmt.Errorf("build marker: %w", err)
		}
		m.p.assignOffsetsLocked(b, config, now)
		m.p.placeLocked(b, &marker, config, AppendOptions{Sync: true}, now)
	}
	clear(m.p.producers)
	return nil
}
