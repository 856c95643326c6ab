package interleaving

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// mirrorFloor is above the leader epochs of Plan.Source, and below those of the owners.
const mirrorFloor = 100

func leaderStep(name string, run func(o *Owner, p *storage.Partition) error) Step {
	return Step{name, func(o *Owner) {
		if o.lead != nil {
			o.note(name+" ends", "", run(o, o.lead.partition))
		}
	}}
}

// Fetch mirrors the source's next batch. Like a broker with a stale catalog, it does not ask
// whether the partition still follows.
func Fetch() Step {
	return leaderStep("fetch", func(o *Owner, p *storage.Partition) error { return o.fetch(p, p.Offsets().LogEnd) })
}

func (o *Owner) fetch(p *storage.Partition, offset int64) error {
	for _, b := range o.world.plan.Source {
		if b.LastOffset() >= offset {
			ticket, _, err := p.AppendMirrored(slices.Clone(b))
			return errors.Join(err, ticket.WaitDurable(context.Background()))
		}
	}
	return nil
}

// FollowStart follows a source that has deleted its records below start.
func FollowStart(start int64) Step {
	return leaderStep("follow the log start", func(o *Owner, p *storage.Partition) error {
		if p.Offsets().LogEnd < start {
			if err := p.ResetMirror(context.Background(), 0); err != nil {
				return err
			}
			if err := o.fetch(p, start); err != nil {
				return err
			}
		}
		return p.FollowLogStart(context.Background(), start)
	})
}

// Promote makes the partition writable.
func Promote() Step {
	return leaderStep("promote", func(_ *Owner, p *storage.Partition) error { return p.Promote(context.Background()) })
}

// readMirror reads a leader's whole log. The error is that of a read.
func (j *judge) readMirror(l *leadership, bounds storage.Offsets) error {
	l.owner.judging.Store(true)
	defer l.owner.judging.Store(false)
	var log []batch.Batch
	for next := bounds.LogStart; ; {
		section, err := l.partition.Read(next, storage.ReadOptions{AtLeastOneBatch: true})
		if err != nil {
			return err
		}
		if section == nil {
			break
		}
		b := make(batch.Batch, section.Size())
		_, err = section.ReadAt(b, 0)
		if section.Release(); err != nil {
			return err
		}
		log, next = append(log, b), b.LastOffset()+1
	}
	aborted, err := l.partition.AbortedIn(bounds.LogStart, bounds.LastStable)
	if err == nil {
		j.compareWithSource(l, bounds, log)
		j.compareMirroredTransactions(l, bounds, log, aborted)
	}
	return err
}

// compareWithSource wants the source's batches up to MirrorState.End, and only local ones after it.
func (j *judge) compareWithSource(l *leadership, bounds storage.Offsets, log []batch.Batch) {
	name, state := l.owner.name, l.partition.Mirror()
	for _, b := range j.world.plan.Source {
		if b.LastOffset() < bounds.LogStart || b.BaseOffset() >= min(state.End, bounds.HighWatermark) {
			continue
		}
		if len(log) == 0 || !slices.Equal(log[0], b) {
			j.violatedf("%s does not serve the source's batch at offset %d", name, b.BaseOffset())
			return
		}
		log = log[1:]
	}
	for _, b := range log {
		if b.BaseOffset() < state.End || b.LeaderEpoch() < mirrorFloor || state.Following && !b.Control() {
			j.violatedf("%s serves offset %d of epoch %d in state %+v", name, b.BaseOffset(), b.LeaderEpoch(), state)
		}
	}
	for offset, value := range j.acked {
		if offset < min(state.End, bounds.HighWatermark) {
			j.violatedf("%s is acknowledged at offset %d, which %s has mirrored", value, offset, name)
		}
	}
	for _, earlier := range j.leaderships {
		if was := earlier.partition.Mirror(); earlier.epoch < l.epoch && was.Promoted && (!state.Promoted || was.End != state.End) {
			j.violatedf("%s has state %+v after a promotion at offset %d", name, state, was.End)
		}
	}
}

// compareMirroredTransactions relies on a source that commits no transaction.
func (j *judge) compareMirroredTransactions(l *leadership, bounds storage.Offsets, log []batch.Batch, aborted []storage.AbortedTransaction) {
	open := false
	for _, b := range log {
		if !b.Transactional() || b.Control() {
			continue
		}
		open = open || b.BaseOffset() == bounds.LastStable
		begins := func(a storage.AbortedTransaction) bool { return a.FirstOffset == b.BaseOffset() }
		if b.BaseOffset() < bounds.LastStable && !slices.ContainsFunc(aborted, begins) {
			j.violatedf("%s serves offset %d as committed", l.owner.name, b.BaseOffset())
		}
	}
	if bounds.LastStable < bounds.HighWatermark && !(open && l.partition.Following()) {
		j.violatedf("the last stable offset of %s is stuck at %d", l.owner.name, bounds.LastStable)
	}
}

// promotedAtLast wants a last leader that can be promoted, and then takes the producers' batches.
func (w *world) promotedAtLast(final *Owner) error {
	before := len(w.judge.acked)
	if err := w.do(final, Fetch(), Promote(), Fetch(), Append(0), Append(1)); err != nil {
		return err
	}
	if got := len(w.judge.acked) - before; got != producers {
		return fmt.Errorf("%d of %d batches are acknowledged after the promotion", got, producers)
	}
	return w.zombiesAreFenced()
}
