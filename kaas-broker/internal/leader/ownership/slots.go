package ownership

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Slots describe the coordinator's partitions, which store groups, offsets and transactions. They
// belong to no topic, so the catalog knows nothing of them.
type Slots struct {
	Count  int
	Open   func(slot int) (vfs.Dir, error) // opens the existing directory of one slot
	Config storage.Config
	Volume *storage.Volume // the volume of the slots; nil means that of the topics
	// JournalRoot is the cluster directory's path on the volume, and Path a slot's directory in it.
	// Without Path slots use no journal.
	JournalRoot string
	Path        func(slot int) string
	// Replace makes an empty directory in place of a slot's lost one. It may be nil.
	Replace func(slot int) (vfs.Dir, error)
	// Rewrite has the coordinator append a slot's whole state from memory, so that a repair of the
	// older records loses nothing. It may be nil.
	Rewrite func(ctx context.Context, slot int) error
}

func (m *Manager) adoptSlotsLocked() {
	if m.options.Slots == nil {
		return
	}
	for slot := range m.options.Slots.Count {
		m.slotLocked(slot)
	}
}

// slotLocked returns the entry of a slot, and creates it on first use. The result is nil if this
// broker neither has the slot nor is assigned it.
func (m *Manager) slotLocked(slot int) *entry {
	label := func() string { return fmt.Sprintf("coordinator-%d", slot) }
	return m.steerLocked(active.Slot(int32(slot)), label, slotPlace{&m.options, slot})
}

// Acquire waits until the slot is led here, and returns its partition. A failed takeover does not
// end the wait. The coordinator gets its slots here, and then replays their records. Acquire may
// therefore delay a large slot in favor of other takeovers; see awaitReplayTurn.
//
// Errors: storage.ErrClosed after Shutdown, and ErrUnknownPartition for a slot that does not exist.
// When ctx ends, the error is ErrElsewhere if the slot is assigned to another broker, and otherwise
// ErrTakingOver.
func (m *Manager) Acquire(ctx context.Context, slot int) (*storage.Partition, error) {
	if slots := m.options.Slots; slots == nil || slot < 0 || slot >= slots.Count {
		return nil, fmt.Errorf("coordinator partition %d: %w", slot, ErrUnknownPartition)
	}
	for {
		m.mu.Lock()
		if m.closed {
			m.mu.Unlock()
			return nil, fmt.Errorf("coordinator partition %d: %w", slot, storage.ErrClosed)
		}
		e := m.slotLocked(slot)
		if e == nil { // another broker has the slot, so only a new assignment can bring it here
			arrived := m.arrived
			m.mu.Unlock()
			select {
			case <-arrived:
				continue
			case <-ctx.Done():
				return nil, fmt.Errorf("coordinator partition %d: %w: %w", slot, ErrElsewhere, context.Cause(ctx))
			}
		}
		p, changed := e.partition, e.changed
		led := e.led() && p.Err() == nil // the entry may not know yet that the leadership ended
		m.mu.Unlock()
		if led {
			m.awaitReplayTurn(ctx, p)
			if p.Err() == nil {
				return p, nil
			}
		}
		if err := wait(ctx, e, changed); err != nil {
			return nil, err
		}
	}
}
