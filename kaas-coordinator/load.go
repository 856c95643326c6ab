package coordinator

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/sharegroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/streamsgroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// load replays a slot.
func (c *Coordinator) load(ctx context.Context, p *storage.Partition) (*leadership, error) {
	led := &leadership{config: c.options.Groups, wall: c.options.Stamp, log: c.log, groups: make(map[string]*entry), consumers: c.consumers}
	led.memory = &c.memory
	loaded := replayed{
		totals: &led.offsets, offsets: make(map[string]*offset.Offsets), groups: make(map[string]group.Snapshot),
		transactions: make(map[string]*transaction), marks: make(map[int64]txn.Mark),
		consumers: make(map[string]*consumergroup.Stored), shares: make(map[string]*replayedShares),
		streams: make(map[string]*streamsgroup.Stored),
	}
	opened, err := slot.Open(ctx, p, loaded.apply, slot.Options{
		Logger: c.log, DecodeCounters: c.options.DecodeCounters, Owner: slotOwner{led},
		Replayed: func(progress slot.Progress) error { return led.countReplay(&loaded, progress) },
	})
	if err != nil {
		led.count(0)
		return nil, err
	}
	if c.options.Echo != nil {
		led.changed = map[slot.Key]struct{}{}
	}
	led.slot, led.epoch, led.began = opened, int32(p.Epoch()), time.Now()
	led.ctx, led.cancel = context.WithCancel(context.Background())
	if err := c.restore(led, &loaded); err != nil {
		led.close()
		return nil, fmt.Errorf("replay %s: %w", p.Label(), err)
	}
	return led, nil
}

// countReplay drops a replay that has outgrown the free memory. It deletes nothing to make it fit.
func (l *leadership) countReplay(loaded *replayed, progress slot.Progress) error {
	size := stateSize{
		groups: len(loaded.offsets), groupIDBytes: loaded.groupIDBytes,
		offsetBytes: loaded.totals.MemoryBytes, transactionBytes: loaded.transactionBytes,
		records: progress.Records, recordBytes: progress.Bytes,
	}
	before := l.counted
	l.count(size.memory())
	free := l.memory.free()
	if free >= 0 || l.counted <= before {
		return nil
	}
	whole := int64(float64(l.counted) / progress.Done)
	return &MemoryError{Missing: whole - l.counted - free, needed: whole, reached: l.counted}
}

// restore holds the lock throughout, so that trimming cannot remove a gap before it is dealt with.
func (c *Coordinator) restore(led *leadership, loaded *replayed) error {
	led.Lock()
	defer led.Unlock()
	if err := c.dropAfterLoss(led.slot, loaded); err != nil {
		return err
	}
	for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(loaded.consumers)), maps.Keys(loaded.streams)) {
		if err := loaded.checkGroup(id); err != nil {
			return err
		}
	}
	if err := loaded.checkShares(); err != nil {
		return err
	}
	led.fill(*loaded, c.options.Clock.Now())
	c.findDowntime(led)
	err := c.retireStale(led)
	led.restored = err == nil
	return err
}

// replayed is what a replay found.
type replayed struct {
	totals    *offset.Totals
	offsets   map[string]*offset.Offsets
	groups    map[string]group.Snapshot
	consumers map[string]*consumergroup.Stored
	shares    map[string]*replayedShares
	streams   map[string]*streamsgroup.Stored

	transactions map[string]*transaction
	marks        map[int64]txn.Mark
	uptime       uptime

	groupIDBytes, transactionBytes int64 // as in stateSize
}

// apply takes one record.
func (r *replayed) apply(record slot.Record, at int64) error {
	id := record.Key.ID
	if s := r.sharesOf(record.Key); s != nil && record.Value != nil {
		s.replaced = !record.Key.Kind.IsShare()
	}
	switch record.Key.Kind {
	case slot.KindOffset, slot.KindPending:
		return r.applyOffset(record)
	case slot.KindGroup:
		if record.Value == nil {
			delete(r.groups, id)
			return nil
		}
		snapshot, err := group.DecodeSnapshot(record.Value)
		if err != nil {
			return err
		}
		r.groups[id] = snapshot
	case slot.KindTransaction:
		return r.applyTransaction(id, record.Value, at)
	case slot.KindMarker:
		return r.applyMark(record.Key.ProducerID, record.Value)
	case slot.KindShareGroup, slot.KindShareMember, slot.KindSharePartition:
		return r.applyShares(record)
	default:
		if record.Key.Kind.IsStreams() {
			return applyStored(r.streams, record)
		}
		return applyStored(r.consumers, record)
	}
	return nil
}

// applyOffset forgets a group with its last offset, so that deleted ones take no memory.
func (r *replayed) applyOffset(record slot.Record) error {
	id := record.Key.ID
	of := r.offsets[id]
	if of == nil {
		of = r.totals.New(id)
		r.offsets[id] = of
		r.groupIDBytes += int64(len(id))
	}
	err := of.Apply(record)
	if of.IsEmpty() {
		delete(r.offsets, id)
		r.groupIDBytes -= int64(len(id))
	}
	return err
}

// storedGroup is a *consumergroup.Stored or a *streamsgroup.Stored.
type storedGroup[S any] interface {
	*S
	Apply(record slot.Record) error
	IsEmpty() bool
}

func applyStored[S any, G storedGroup[S]](groups map[string]G, record slot.Record) error {
	id := record.Key.ID
	if groups[id] == nil {
		groups[id] = new(S)
	}
	err := groups[id].Apply(record)
	if groups[id].IsEmpty() {
		delete(groups, id)
	}
	return err
}

// checkGroup refuses a consumer group or a streams group whose records contradict each other.
func (r *replayed) checkGroup(id string) error {
	if _, classic := r.groups[id]; classic || (r.consumers[id] != nil && r.streams[id] != nil) {
		return fmt.Errorf("group %q has records of another group type: %w", id, slot.ErrCorrupt)
	}
	check := r.consumers[id].Check
	if r.streams[id] != nil {
		check = r.streams[id].Check
	}
	if err := check(); err != nil {
		return fmt.Errorf("group %q: %w", id, err)
	}
	return nil
}

// applyTransaction takes a transaction record of a replay.
func (r *replayed) applyTransaction(id string, value []byte, at int64) error {
	if before := r.transactions[id]; before != nil {
		r.transactionBytes -= int64(before.bytes)
	}
	if value == nil {
		delete(r.transactions, id)
		return nil
	}
	t, err := txn.Decode(value)
	if err != nil {
		return err
	}
	r.transactions[id] = newTransaction(id, t, value, at)
	r.transactionBytes += int64(r.transactions[id].bytes)
	return nil
}

// applyMark takes a marker record of a replay.
func (r *replayed) applyMark(producerID int64, value []byte) (err error) {
	if producerID == uptimeProducer {
		r.uptime, err = decodeUptime(value)
		return err
	}
	if value == nil {
		delete(r.marks, producerID)
		return nil
	}
	mark, err := txn.DecodeMark(value)
	if err != nil {
		return err
	}
	r.marks[producerID] = mark
	return nil
}

// fill shows what a replay found. The caller holds the lock.
func (l *leadership) fill(loaded replayed, today time.Time) {
	l.transactions, l.marks, l.uptime = loaded.transactions, loaded.marks, loaded.uptime
	l.open, l.stagedGroups = map[string]*openTransaction{}, map[int64]map[string]struct{}{}
	l.transactionBytes = loaded.transactionBytes
	l.stagingSets = map[int64]*stagingSet{}
	for id, t := range l.transactions {
		t.inherited = true
		// Only the time of day tells its age: one from the future is new, and an overdue one stays
		// so.
		l.noteOpen(id, t, slot.Pending{}, time.Now().Add(-max(today.Sub(time.UnixMilli(t.Start)), 0)))
	}
	for id, snapshot := range loaded.groups {
		l.addGroup(id, l.restoreClassic(id, snapshot))
	}
	for id, stored := range loaded.consumers {
		l.addGroup(id, l.restoreConsumers(id, stored))
	}
	l.streams = make(map[string]*streamsGroup, len(loaded.streams))
	for id, stored := range loaded.streams {
		l.addStreamsGroup(l.newStreamsGroup(id, streamsgroup.Restore(id, stored, l.streamsEnv(id))))
	}
	for id, stored := range loaded.shares {
		l.addShareGroup(id, sharegroup.Restore(id, stored.members, l.shareEnv(id)), stored.states)
	}
	for id, offsets := range loaded.offsets {
		for _, producer := range offsets.Producers() {
			l.noteStaged(producer, id)
		}
		if e := l.groups[id]; e != nil {
			e.offsets = offsets
		} else if !offsets.IsEmpty() {
			l.addGroup(id, l.newClassic(id)).offsets = offsets
		}
	}
}
