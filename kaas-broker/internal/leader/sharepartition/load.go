package sharepartition

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// maxLoads bounds one call, whose response has states of unknown size.
	maxLoads      = 64
	loadBackoff   = 250 * time.Millisecond
	lookupTimeout = 30 * time.Second
)

func (m *Manager) load(ctx context.Context, q *queue) bool {
	var partitions []*Partition
	var loads []share.Load
	size := 0
	m.take(q, func(p *Partition) bool {
		partitions = append(partitions, p)
		loads = append(loads, share.Load{Partition: p.source.Partition, LeaderEpoch: int32(p.source.Log.Epoch()), Start: p.start})
		size += p.source.storedBytes(0)
		return len(loads) < maxLoads && size < slot.PieceBytes
	})
	sent := m.Mark()
	results, err := m.options.Store.LoadShares(ctx, partitions[0].source.Group, loads)
	for i, p := range partitions {
		switch {
		case err != nil:
			p.failLoad(err)
		case errors.Is(results[i].Err, share.ErrNoState) && p.start == share.NoStart:
			m.workers.Go(p.create) // the lookup may wait for remote storage
		case errors.Is(results[i].Err, share.ErrFenced):
			p.failLoad(fmt.Errorf("the group knows a leader epoch above %d: either this leader was replaced, or a volume was restored; "+
				"after a restore, stop all brokers and run `kaas repair-volumes`", loads[i].LeaderEpoch))
		case results[i].Err != nil:
			p.failLoad(results[i].Err)
		default:
			m.workers.Go(func() { p.install(results[i].State, sent) }) // may wait for the volume
		}
	}
	return true // each partition has its own backoff
}

// create repeats the load with the offset that share.auto.offset.reset selects.
func (p *Partition) create() {
	m, log := p.manager, p.source.Log
	bounds := log.Offsets()
	p.start = bounds.HighWatermark
	switch timestamp := m.options.Settings(p.source.Group).OffsetReset.Timestamp(m.options.Now()); {
	case timestamp == groupconfig.Earliest:
		p.start = bounds.LogStart
	case timestamp >= 0:
		ctx, cancel := context.WithTimeout(m.ctx, lookupTimeout)
		defer cancel()
		found, err := log.OffsetForTimestamp(ctx, timestamp, bounds.HighWatermark)
		if err != nil {
			p.failLoad(fmt.Errorf("look up share.auto.offset.reset: %w", err))
			return
		}
		if found.Offset >= 0 {
			p.start = found.Offset
		}
	}
	if p.confirmClaim() {
		m.push(&p.group.loads, p)
	}
}

// confirmClaim must succeed before an offset of this log is stored, and otherwise fails the load. A
// replaced leader has a stale log end, and the coordinator accepts it until its successor has loaded.
func (p *Partition) confirmClaim() bool {
	err := p.source.Log.Confirm(p.manager.ctx, time.Now())
	if err != nil {
		p.failLoad(fmt.Errorf("confirm the leadership: %w", err))
	}
	return err == nil
}

// install cuts the state where the log that it refers to ends. After a restore, or the loss of an
// unsynced tail, later offsets belong to new records, which would otherwise be skipped.
func (p *Partition) install(state share.State, sent Mark) {
	_, end := p.source.Log.OffsetForLeaderEpoch(storage.Epoch(state.WrittenBy))
	if end < 0 {
		end = p.source.Log.Offsets().HighWatermark
	}
	mustStore := end < state.End || state.WrittenBy == share.NoLeaderEpoch
	if mustStore && !p.confirmClaim() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase != loading {
		return
	}
	p.phase, p.epoch, p.ranges = loaded, state.Epoch, newRanges(state.Cut(end))
	p.letters, p.due = state.DeadLetters, state.Waiting().Unfinished
	p.queueLettersLocked()
	p.changedLocked(tally{})
	if mustStore {
		p.storeLocked() // before any fetch, or the next leader could cut at a higher offset
	} else {
		p.confirmLocked(sent)
	}
}

func (p *Partition) failLoad(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase != loading || p.manager.ctx.Err() != nil {
		return
	}
	p.manager.failLog.Warn().Err(err).Func(p.source.describe).Msg("share-partition could not be loaded; the next fetch retries")
	p.phase, p.timer = failed, time.AfterFunc(loadBackoff, p.unload)
	p.wakeLocked()
}
