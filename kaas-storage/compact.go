package storage

// This file runs one compaction and commits its result; Partition.compact lists the steps. The
// inputs are the segments that it reads, and the outputs are those that replace them.
// compactschedule.go decides when to compact, compactinput.go chooses and surveys the inputs, and
// compactoutput.go writes the outputs.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// errInputsGone means that retention, DeleteRecords or an upload has taken a file that was being
// compacted, or that the settings by which it was chosen have changed.
var errInputsGone = errors.New("a file that was being compacted is gone")

// Compact compacts all eligible segments now, regardless of the dirty ratio, and returns when the
// result is durable and in use. With Config.Compact, the engine also does this in the background;
// see Options.CompactionInterval. As in Kafka, the last segment is never compacted.
//
// Only one compaction runs on a volume at a time. Canceling ctx stops the compaction. After an
// error the log is unchanged, except that a compaction that hangs (ErrStalled) may still complete.
//
// Errors: that of ctx, the reason why the leadership ended, *StorageError, *CorruptionError.
func (p *Partition) Compact(ctx context.Context) error {
	return unlessHung(ctx, func() error { return p.compactNow(ctx) })
}

func (p *Partition) compactNow(ctx context.Context) error {
	if err := p.acquire(ctx, p.upkeep.compactions.token); err != nil {
		return err
	}
	defer func() { <-p.upkeep.compactions.token }()
	candidate, err := p.compactable(p.now())
	if err != nil || len(candidate.inputs) == 0 {
		return err
	}
	err = p.compact(ctx, candidate)
	if errors.Is(err, errInputsGone) {
		return nil // what is left may be compacted the next time
	}
	return err
}

// CompactionError returns why the last background compaction failed, or why the last compaction
// kept a batch that it could not read. It is nil after a complete one, once such batches are
// deleted, and without Config.Compact.
func (p *Partition) CompactionError() error {
	if u := p.uncompacted.Load(); u != nil && u.end > p.logStart.Load() && p.Config().Compact {
		return u.cause
	}
	return nil
}

// uncompacted says why records below the offset end were not compacted.
type uncompacted struct {
	cause error
	end   int64
}

// compact runs one compaction and waits for it. Partition.close waits for its goroutine too. When
// ctx or the leadership ends, the compaction stops within one file call. The caller holds
// compactions.token, the lock that allows one compaction on a volume at a time.
//
// What it does to the disk, and why it is safe:
//
//  1. The inputs are closed segments. They lie below every undecided transaction, and a claim
//     check has followed their sync. So they get no more appends, and every later leader finds
//     the same bytes there.
//  2. The outputs get names that no manifest knows. The files are synced, and then the directory.
//     So after any later crash, a manifest that names them finds them whole.
//  3. The compaction takes the maintenance lock, which excludes retention, DeleteRecords, other
//     checkpoints and a handover. It verifies that the leadership goes on and that the inputs are
//     still in the log. A checkpoint then writes a manifest with the outputs in place of the
//     inputs, and checks the claim.
//  4. Only then do readers get the outputs, in one atomic store. The inputs are unlinked after
//     their last read.
//
// Later leaders see the change with the rename of the manifest, and this leader's readers with the
// store of step 4. Neither sees an input and an output of the same offsets. A crash at any point leaves
// only files that no manifest names, which the next leader removes.
//
// The outputs are named by this leader's epoch and a generation, which numbers its compactions, so
// no name is used twice. A leader that is fenced before the claim check of step 3 removes no input,
// because its successor may have read the earlier manifest. If it is fenced after the check, its
// successor reads the new one.
func (p *Partition) compact(ctx context.Context, c compactionCandidate) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	result := make(chan error, 1)
	p.mu.Lock()
	if err := p.err; err != nil {
		p.mu.Unlock()
		return err
	}
	if p.repaired != nil {
		// The repair has written files with this epoch and RepairGeneration in their names.
		p.generation = max(p.generation, recovery.RepairGeneration)
	}
	p.generation++
	generation := p.generation
	p.work.Go(func() {
		began := time.Now()
		run := newCompactionRun(p, c, generation)
		err := run.execute(ctx)
		p.engine.metrics.compaction(p.engine.ctx, time.Since(began), run.plan.Stats(), err)
		result <- err
	})
	p.mu.Unlock()
	select {
	case err := <-result:
		return err
	case <-p.ended:
		stop(p.Err())
	case <-ctx.Done():
	}
	return <-result
}

// compactionRun is one compaction of one partition.
type compactionRun struct {
	p          *Partition
	config     Config // see compactionCandidate
	merges     bool   // see compactionCandidate
	generation uint32 // in the names of the outputs
	inputs     []*segment.Segment
	plan       *compaction.Plan
	firstDirty int64 // see compactionCandidate
	aborted    *abortedFilter
	outputs    []*segment.Segment
	cleaned    int64  // the offset up to which survey has seen every key
	memory     []byte // reused for the batches that the plan rebuilds
	named      bool   // a manifest with the outputs may be on the disk
	damage     error  // the first batch with a wrong checksum, at its place in the outputs
}

func newCompactionRun(p *Partition, c compactionCandidate, generation uint32) *compactionRun {
	return &compactionRun{
		p: p, config: c.config, merges: c.merges, generation: generation, inputs: c.inputs, firstDirty: c.firstDirty,
		plan: compaction.NewPlan(compaction.Scope{}),
	}
}

// execute writes the outputs and commits them, in the steps that Partition.compact lists. After an
// error it discards the outputs.
func (r *compactionRun) execute(ctx context.Context) error {
	err := r.write(ctx)
	if err == nil {
		err = r.commit(ctx)
	}
	if err != nil {
		r.giveUp()
		if logdir.IsGone(err) && !r.inputsLive() {
			err = errInputsGone // the missing file was removed on purpose, so it is no damage
		}
		if damage := (*CorruptionError)(nil); errors.As(err, &damage) {
			err = r.p.failedRead(err)
		}
		return fmt.Errorf("compact %s: %w", r.p.label, logdir.AsFull(err))
	}
	// A batch with a wrong checksum is recorded for Partition.Damage, but fails no compaction.
	_ = r.p.failedRead(r.damage)
	return nil
}

// write is step 2 of Partition.compact. It takes a permit of the volume, and reads the inputs
// twice: survey finds the newest offset of each key, and filter copies the records that stay.
// survey also drops the last inputs from this compaction if their keys do not fit into its memory.
func (r *compactionRun) write(ctx context.Context) error {
	if err := r.p.volume.Enter(ctx); err != nil {
		return err
	}
	defer r.p.volume.Leave()
	if err := r.decide(ctx); err != nil {
		return err
	}
	if len(r.inputs) == 0 {
		return errInputsGone
	}
	if err := r.filter(ctx); err != nil {
		return err
	}
	if err := r.p.dir.Sync(); err != nil {
		return &StorageError{Op: "sync directory", Path: r.p.dir.Path(), Err: err}
	}
	return nil
}

// decide finds out which records stay.
func (r *compactionRun) decide(ctx context.Context) error {
	if r.merges {
		return r.prepareMerge()
	}
	if err := r.prepare(ctx); err != nil {
		return err
	}
	return r.survey(ctx)
}

// commit is steps 3 and 4 of Partition.compact.
func (r *compactionRun) commit(ctx context.Context) error {
	p := r.p
	if err := p.checkpointer.lock(ctx); err != nil {
		return err
	}
	defer p.checkpointer.unlock()
	if err := p.leading(); err != nil {
		return err
	}
	// An upload to the remote store may have begun meanwhile. A tiered log is never compacted,
	// because that could drop a tombstone whose key still has a value in the store.
	if !r.inputsLive() || !p.tier.mayCompact() {
		return errInputsGone
	}
	// A compaction can take hours, in which an operator may have corrected the settings.
	if !p.Config().cleansLike(r.config) {
		return errInputsGone
	}
	err := p.checkpointer.checkpoint(ctx, func(m *manifest.Manifest) {
		r.named = true
		m.Replace(r.files(), r.cleaned)
		m.Aborted.Add(r.outputs, m.RecoveryPoint)
		m.Segments = m.Segments.Replace(r.outputs)
	})
	if err != nil {
		// After most errors the new manifest may be on the disk, so giveUp must keep the outputs.
		// Only ErrNotReplaced proves that it is not.
		r.named = r.named && !errors.Is(err, vfs.ErrNotReplaced)
		return err
	}
	r.swap()
	// This must follow the swap. readWithoutFillers assumes that the segments below p.cleaned have
	// no fillers of a mirror, which is true only of the outputs.
	p.cleaned.Store(p.checkpointer.manifest.Cleaned)
	r.logUnreadable()
	// lingering counts the inputs that a fetch may still be reading. While there are any, the next
	// compaction keeps all index entries of aborted transactions, which that fetch may ask for.
	for _, s := range r.inputs {
		p.lingering.Add(1)
		p.remover.discard(s, func() { p.lingering.Add(-1) })
	}
	return nil
}

// inputsLive reports whether the inputs are still in the log. That ends when one of them is removed,
// as by a new log start.
func (r *compactionRun) inputsLive() bool {
	if len(r.inputs) == 0 {
		return true
	}
	live := segment.From(*r.p.segments.Load(), r.inputs[0].Base)
	return len(live) >= len(r.inputs) && slices.Equal(live[:len(r.inputs)], r.inputs)
}

// files describes the outputs for the manifest.
func (r *compactionRun) files() []manifest.CompactedFile {
	files := make([]manifest.CompactedFile, 0, len(r.outputs))
	for _, s := range r.outputs {
		counts := s.Index.Counts()
		counts.ValidBytes, counts.AbortedEntries = s.Size, s.Aborted.Count()
		files = append(files, manifest.CompactedFile{Base: s.Base, End: s.End.Load(), Epoch: s.Epoch, Generation: r.generation, IndexState: counts})
	}
	return files
}

// swap replaces the inputs with the outputs in the list that readers use. The inputs are still in
// it: appends only add to the end of the list, and removing a segment needs the
// maintenance lock, which the caller holds.
func (r *compactionRun) swap() {
	p := r.p
	p.mu.Lock()
	defer p.mu.Unlock()
	live := *p.segments.Load()
	first := slices.Index(live, r.inputs[0])
	segments := slices.Concat(live[:first], r.outputs, live[first+len(r.inputs):])
	p.segments.Store(&segments)
}

// logUnreadable records for CompactionError which batches were kept because they cannot be read. It
// logs them only if there are more than in the previous compaction.
func (r *compactionRun) logUnreadable() {
	stats := r.plan.Stats()
	if stats.Unreadable > r.p.unreadable {
		r.p.logger().Error().Err(stats.FirstUnreadable).Int64("batches", stats.Unreadable).Msg("compaction leaves batches as they are that cannot be read")
	}
	r.p.unreadable = stats.Unreadable
	r.p.uncompacted.Store(&uncompacted{stats.FirstUnreadable, stats.UnreadableEnd})
}

// giveUp closes the outputs, and removes them unless a manifest may name them. A failure leaves
// garbage for the next leader.
func (r *compactionRun) giveUp() {
	var names []string
	for _, s := range r.outputs {
		for _, file := range s.Files() {
			if !file.Missing() {
				names = append(names, file.Name.String())
			}
		}
		s.Close()
	}
	if !r.named && len(names) > 0 {
		r.p.remover.removeGarbage(names)
	}
}
