package coordinator

import (
	"context"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// leadership is one slot while it is led here: the replay of its records, kept up to date.
// Everything but slot is used under the slot's lock.
type leadership struct {
	slot   *slot.Slot
	epoch  int32 // of the partition, which markers tell
	config group.Config
	wall   func() time.Time // for what is stamped with the time of day
	log    zerolog.Logger
	groups map[string]*entry
	timers sync.WaitGroup // of all groups
	ended  bool

	restored         bool          // it has all of the replay, so the slot may be trimmed
	offsets          offset.Totals // of all groups
	transactionBytes int64         // of the records of all transactional ids
	groupIDBytes     int64
	memory           *stateMemory
	counted          int64 // bytes in memory

	stalled       bool // a request has timed out, and the volume has not responded since
	returned      bool // this process has led the slot before
	began         time.Time
	answeredAfter atomic.Int64 // from began to the last response; needs no lock

	consumers *consumers
	lookups   sync.WaitGroup           // of consumer groups and streams groups
	streams   map[string]*streamsGroup // those among groups

	changed map[slot.Key]struct{} // since the last echo; nil without Options.Echo

	transactions map[string]*transaction
	open         map[string]*openTransaction   // the transactions that are not idle
	stagedGroups map[int64]map[string]struct{} // where each producer has staged since its last marker
	marks        map[int64]txn.Mark            // by producer id
	uptime       uptime

	stagingSets map[int64]*stagingSet // by producer id

	ctx        context.Context // ends deliveries and lookups; set by load, ended by close
	cancel     context.CancelFunc
	deliveries sync.WaitGroup
}

// entry is one group.
type entry struct {
	membership
	offsets *offset.Offsets
	// staging holds the epochs of producers that were verified since their last marker, by producer
	// id.
	staging map[int64]int16
	// recommitted is when a standalone consumer last replaced an offset.
	recommitted time.Time
	blocks      *topicBlocks // nil for most groups
	// unsubscribed has the topics with old offsets that no member subscribes to, and since when every
	// sweep has found that.
	unsubscribed map[string]time.Time
}

// enter takes the lock while the slot is led here. The caller leaves it by Unlock.
func (l *leadership) enter() error {
	l.Lock()
	if l.ended {
		l.Unlock()
		return ErrNotCoordinator
	}
	return nil
}

// Lock is the slot's.
func (l *leadership) Lock() { l.slot.Lock() }

// Unlock also brings the count of the slot's memory up to date, so that no change can forget that.
func (l *leadership) Unlock() {
	if !l.ended {
		l.count(l.size().memory())
	}
	l.slot.Unlock()
}

// Barrier is the slot's.
func (l *leadership) Barrier() slot.Pending { return l.slot.Barrier() }

// group returns a group, making it if need be. The caller holds the lock.
func (l *leadership) group(id string) *entry {
	e := l.groups[id]
	if e == nil {
		e = l.addGroup(id, l.newClassic(id))
	}
	return e
}

// addGroup adds a group without offsets, whose id must be free.
func (l *leadership) addGroup(id string, m membership) *entry {
	e := &entry{membership: m, offsets: l.offsets.New(id)}
	l.groups[id] = e
	l.groupIDBytes += int64(len(id))
	return e
}

// groupIDs takes the lock.
func (l *leadership) groupIDs() []string {
	l.Lock()
	defer l.Unlock()
	return slices.AppendSeq(make([]string, 0, len(l.groups)), maps.Keys(l.groups))
}

// lockedGroups yields each group under the lock, and lets requests run between them. It ends with
// the leadership. Groups that are created meanwhile are skipped.
func (l *leadership) lockedGroups() iter.Seq2[string, *entry] {
	return func(yield func(string, *entry) bool) {
		for _, id := range l.groupIDs() {
			if l.enter() != nil {
				return
			}
			e := l.groups[id]
			more := e == nil || yield(id, e)
			l.Unlock()
			if !more {
				return
			}
		}
	}
}

// shrunk returns a copy of a map without the memory of its removed entries, which a map keeps.
func shrunk[K comparable, V any](m map[K]V) map[K]V {
	small := make(map[K]V, len(m))
	maps.Copy(small, m)
	return small
}

func (l *leadership) groupCount() int {
	l.Lock()
	defer l.Unlock()
	return len(l.groups)
}

// close ends every group and delivery: waiting clients are redirected to another coordinator.
func (l *leadership) close() {
	l.Lock()
	l.ended = true
	l.count(0)
	l.cancel()
	for _, e := range l.groups {
		e.close(ErrNotCoordinator)
	}
	l.Unlock()
	l.timers.Wait()
	l.lookups.Wait()
	l.deliveries.Wait()
	l.slot.Close()
}
