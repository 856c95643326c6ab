package coordinator

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// MemoryLimits bound Usage.MemoryBytes. Only growth is ever refused, with group.ErrNotAvailable:
// stored offsets can still be committed, transactions can end, and deletion always works.
type MemoryLimits struct {
	// Growth is up to where new groups, offsets, transactional ids and share-partitions are accepted.
	Growth int64
	// SlotGrowth is the same for each slot, so that it still fits where it moves after a failure.
	SlotGrowth int64
	// Total is higher than Growth. The rest is for open transactions, and for slots that are taken
	// over. One that does not fit is not served, and is tried again when memory has been freed.
	Total int64
}

// Heap sizes in bytes, which TestMemoryOfAccumulatedState compares with measurements.
const (
	groupMemory  = 1400
	recordMemory = 250 // of a record that the slot retains, beside its bytes and their decoded form
)

// metadataSlack is by how many bytes an offset's metadata may get longer without counting as
// growth, because it often contains numbers.
const metadataSlack = 64

// stateMemory counts the estimated heap of the slots that are served or being replayed.
type stateMemory struct {
	limits  func() MemoryLimits
	used    atomic.Int64
	refused atomic.Pointer[time.Time]
	// retrying lets one slot that did not fit try again at a time. Two would take each other's memory.
	retrying atomic.Bool
}

func unlimitedMemory() MemoryLimits {
	return MemoryLimits{Growth: math.MaxInt64, SlotGrowth: math.MaxInt64, Total: math.MaxInt64}
}

// free is what a replay may take.
func (m *stateMemory) free() int64 { return m.limits().Total - m.used.Load() }

func (m *stateMemory) refuse() error {
	m.refused.Store(new(time.Now()))
	return consumergroup.Refuse(group.ErrNotAvailable, "The coordinator is short of memory, and accepts no new groups, offsets or transactional ids.")
}

// stateSize is what the estimate of a slot's heap is made from.
type stateSize struct {
	groups           int
	groupIDBytes     int64
	offsetBytes      int64
	transactionBytes int64 // a transactional id takes about as much memory as its record
	records          int   // that the slot retains
	recordBytes      int64
}

func (s stateSize) memory() int64 {
	groups := int64(s.groups)*groupMemory + s.groupIDBytes
	return groups + s.offsetBytes + s.transactionBytes + retainedMemory(s.records, s.recordBytes)
}

func retainedMemory(records int, bytes int64) int64 { return int64(records)*recordMemory + 2*bytes }

// memoryOfRecords is what records take if the slot retains them.
func memoryOfRecords(records []slot.Record) int64 {
	var bytes int
	for _, r := range records {
		bytes += len(r.Key.ID) + len(r.Key.Topic) + len(r.Key.Name) + len(r.Value)
	}
	return retainedMemory(len(records), int64(bytes))
}

// size takes constant time. The caller holds the lock.
func (l *leadership) size() stateSize {
	s := stateSize{
		groups: len(l.groups), groupIDBytes: l.groupIDBytes,
		offsetBytes: l.offsets.MemoryBytes, transactionBytes: l.transactionBytes,
	}
	s.records, s.recordBytes = l.slot.Retained()
	return s
}

// count sets what the slot counts in the memory of all.
func (l *leadership) count(bytes int64) {
	if bytes != l.counted {
		l.memory.used.Add(bytes - l.counted)
		l.counted = bytes
	}
}

// mayGrow refuses state that would stay. Slots that ask at the same time may pass the limit
// together. The caller holds the lock.
func (l *leadership) mayGrow(bytes int64) error {
	if bytes <= 0 {
		return nil
	}
	limits := l.memory.limits()
	if l.counted+bytes > limits.SlotGrowth || l.memory.used.Load()+bytes > limits.Growth {
		return l.memory.refuse()
	}
	return nil
}

// mayBorrow refuses state that ends with a transaction, or replaces other state.
func (l *leadership) mayBorrow(bytes int64) error {
	if bytes > 0 && bytes > l.memory.free() {
		return l.memory.refuse()
	}
	return nil
}

// mayHaveGroup refuses a group that would be new.
func (l *leadership) mayHaveGroup(id string) error {
	if l.groups[id] != nil {
		return nil
	}
	return l.mayGrow(groupMemory + int64(len(id)))
}

// mayStoreOffsets refuses offsets if those that are new, or have much more metadata, do not fit.
func (l *leadership) mayStoreOffsets(id string, offsets []CommitOffset) error {
	if len(offsets) == 0 {
		return nil
	}
	var grown, longer int64
	stored := offset.New()
	if e := l.groups[id]; e != nil {
		stored = e.offsets
	} else {
		grown = groupMemory + int64(len(id))
	}
	for _, o := range offsets {
		before, found := stored.Get(o.Partition, o.TopicID)
		more := int64(len(o.Metadata) - len(before.Metadata))
		switch {
		case !found:
			grown += offset.MemoryOf(o.Metadata)
		case more > metadataSlack:
			grown += more
		default:
			longer += more
		}
	}
	if err := l.mayGrow(grown); err != nil {
		return err
	}
	return l.mayBorrow(longer)
}

// mayStoreTransaction refuses a new transactional id, and more partitions for a transaction. It never
// refuses the end of one.
func (l *leadership) mayStoreTransaction(before, next *transaction) error {
	switch {
	case before == nil:
		return l.mayGrow(int64(next.bytes))
	case next.State == txn.Ongoing:
		return l.mayBorrow(int64(next.bytes - before.bytes))
	}
	return nil
}

// MemoryError says that a slot is not served because its state does not fit into MemoryLimits.Total.
type MemoryError struct {
	// Missing estimates the missing bytes from the part of the log that was replayed.
	Missing int64
	needed  int64 // by the whole slot, likewise
	reached int64 // the memory at which the replay was dropped
}

func (e *MemoryError) Error() string {
	return fmt.Sprintf("short of memory: its groups and transactional ids need about %d MiB more than is free", e.Missing>>20+1)
}
