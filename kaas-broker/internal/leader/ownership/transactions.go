package ownership

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// TransactionIntact reports whether this broker leads a partition, and knows of no damage in a
// producer's open transaction. It first reads the records that earlier leaders have written. A
// partition that is waiting for its takeover gets priority.
func (m *Manager) TransactionIntact(ctx context.Context, k assignment.Key, producerID int64) bool {
	p, led := m.currentLeadership(k)
	if p == nil {
		return false
	}
	state, found := p.Producer(producerID)
	if found && state.TransactionStart >= 0 && led.inherited.read(ctx, p, state.TransactionStart) != nil {
		return false
	}
	if m.TransactionDamaged(k, producerID) {
		return false
	}
	still, _ := m.currentLeadership(k)
	return still == p
}

// currentLeadership returns nil unless this broker leads the partition, and should go on leading it.
func (m *Manager) currentLeadership(k assignment.Key) (*storage.Partition, *leadership) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[k]
	if e == nil || !e.wanted {
		return nil, nil
	}
	m.noteReadLocked(e)
	if !e.led() || e.partition.Err() != nil {
		return nil, nil
	}
	return e.partition, e.leadership
}

// TransactionDamaged reports whether a partition of this broker has known damage that may include
// records of a producer's open transaction, which must then not commit. For a led partition, that
// is the loss that a repair plan has found (notePlannedLoss), or damage that the engine knows.
func (m *Manager) TransactionDamaged(k assignment.Key, producerID int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch e := m.entries[k]; {
	case e == nil:
		return false
	case e.led():
		if end := e.leadership.lossEnd; end > 0 {
			p, found := e.partition.Producer(producerID)
			inTransaction := found && p.TransactionStart >= 0
			if inTransaction && p.TransactionStart < end {
				return true
			}
		}
		return e.partition.TransactionDamaged(producerID)
	default:
		// Without a leader the producers are unknown, so any damage counts.
		return damageOf(e.failure) != nil || errors.Is(e.failure, errLostDirectory) || errors.Is(e.failure, ErrRepairing)
	}
}

// notePlannedLoss records the loss that a repair plan has found, for TransactionDamaged. A dry run
// counts too.
func (m *Manager) notePlannedLoss(e *entry, plan storage.Repair) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e.led() {
		e.leadership.lossEnd = lossEnd(e.partition, plan)
	}
}

// lossEnd returns the offset after the last one that a repair would lose, or 0 if it loses none. If
// the plan does not know where the log ended, every offset may be affected.
func lossEnd(p *storage.Partition, plan storage.Repair) int64 {
	switch {
	case plan.EndUnknown:
		return p.Offsets().LogEnd
	case len(plan.Lost) > 0:
		return plan.Lost[len(plan.Lost)-1].Last + 1
	default:
		return 0
	}
}

// withOpenTransactions returns the plan with Incomplete set to the producers whose open transaction
// began at or before a lost offset. It asks the running leader, because only that knows the
// transactions that began after the last checkpoint. Without a leader, or without a known range of
// lost offsets, the plan is unchanged.
func (m *Manager) withOpenTransactions(e *entry, plan storage.Repair) storage.Repair {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !e.led() || plan.EndUnknown || len(plan.Lost) == 0 {
		return plan
	}
	plan.Incomplete = nil
	plan.IncompleteKnown = true
	for _, p := range e.partition.Producers() {
		if p.TransactionStart >= 0 && p.TransactionStart <= plan.Lost[len(plan.Lost)-1].Last {
			plan.Incomplete = append(plan.Incomplete, p.ID)
		}
	}
	return plan
}
