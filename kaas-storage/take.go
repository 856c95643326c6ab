package storage

import (
	"context"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// TakeOptions describe a partition to be taken over.
type TakeOptions struct {
	Label    string  // such as "topic-3", for logs and metrics
	Volume   *Volume // nil: the volume's identity, free space and time are ignored
	MinEpoch Epoch   // the lowest epoch to use, from the assignment
	Config   Config
	// Essential lets the partition append and compact on a full volume, down to a hard margin. It
	// is for small logs that consumers need, such as those of committed offsets.
	Essential bool
	// JournalRoot is the directory on Volume that contains the JournalDir of the partition's
	// journals; "" is the volume's root. All leaders of a partition must pass the same, also while
	// the journal is disabled.
	JournalRoot string
	// Path is the partition's directory, relative to JournalRoot. Without it the partition is never
	// bound to a journal.
	Path string
	// Repair makes the takeover read the whole log and repair it, discarding what is damaged: see
	// Repair and Engine.PlanRepair. It needs free space for the damaged segments.
	Repair bool
	// Plan is what PlanRepair has returned, or nil. It has the journal's copies of damaged batches.
	// After a handover before the repair, the journal would no longer provide them.
	Plan *Repair
	// BeforeRepair is called with what a repair will really lose, which may be more than Plan had. Earlier
	// leaders are fenced by then, and no file is replaced yet. An error fails the takeover. May be nil.
	BeforeRepair func(context.Context, Repair) error
	// Reached is the latest value that Durable has reported for this log, under any leader, or zero.
	// A log that ends before it is damaged, and its repair skips the lost offsets. The new epoch is
	// above that of Reached. It has no effect on a log that a later leader has taken over.
	Reached LogEnd
	// ReachedIsExact says that Reached has the high watermark of the last leader: one that still runs
	// for PlanRepair, and one that has ended for a repair. Neither then skips more than the lost offsets.
	ReachedIsExact bool
	// Durable is called after the takeover, and whenever records or a new log start have become durable.
	// A caller that stores the value outside of the partition's directory can pass it as Reached. It
	// runs under the partition's lock: it must not block, or use the partition. May be nil. With Durable
	// and Path, the leadership also ends if another directory takes the place of the partition's.
	Durable func(LogEnd)
	// Lazy lets Take return before the new leader's manifest is written, if the previous leader was
	// killed after a checkpoint of its last record. That saves a third of the file calls before the
	// partition is served. The manifest follows before the first change, or in the background. If
	// this process ends before that, the next leader may still find records that the previous one
	// wrote too late to acknowledge them. So do not set it where the absence of a record is acted on.
	Lazy bool
	// Following says that the partition is a mirror. Only a repair that has lost the manifest uses it.
	Following bool
	// StillAssigned confirms that the partition is still assigned to this process. It is called after
	// the new claim is made and before any other is removed, so an error leaves the current leader
	// in place. A process that has been replaced must return an error, or it would fence its
	// successor. It may be nil.
	StillAssigned func() error
	// ConfirmConfig returns the settings that are in force for all possible leaders. It is called
	// before retention, a background compaction or the disabling of tiering deletes records. They wait
	// for a later pass after an error, or if the result would delete other records than
	// Partition.Config. The context ends with the leadership. If it is nil, Partition.Config is trusted.
	ConfirmConfig func(context.Context) (Config, error)
	// Ended is called once when the leadership ends by a fence or an error, not by Abandon or
	// Handover. It must not block. May be nil.
	Ended func(error)
	// RemotePrefix begins the keys of the partition's remote segments, and ends with a slash. All
	// leaders must pass the same, also while tiering is disabled, and no other log may ever use it.
	// Without it the partition does not use the remote store.
	RemotePrefix string
	// Progress is called after each second in which this takeover has advanced, or another takeover
	// that it waits for has. So a caller can time out a takeover that hangs, and let a slow one
	// finish. A manifest of v0.0.7 or earlier makes it slow, because each segment must then be
	// measured with a few file calls. The arguments count segments, and are 0 before the measuring
	// begins. Progress runs on the goroutine of Take, and may be nil.
	Progress func(measured, total int)
}

func (o TakeOptions) withDefaults(e *Engine) TakeOptions {
	if o.Volume == nil {
		o.Volume = e.unnamed
	}
	o.Config = o.Config.withDefaults()
	return o
}

// recoveryOptions converts the options for the recovery package. It does not set Bind, which only a
// takeover needs. journals may be nil.
func (o *TakeOptions) recoveryOptions(journals *journalSet) recovery.Options {
	r := recovery.Options{
		Volume: o.Volume.core, Path: o.Path, MinEpoch: o.MinEpoch, StillAssigned: o.StillAssigned,
		Reached: o.Reached, ReachedIsExact: o.ReachedIsExact,
		Repair: o.Repair, Plan: o.Plan.forRecovery(), Following: o.Following, Lazy: o.Lazy, DropsRemote: o.Config.Remote.dropsRecords(),
		Config: recovery.SegmentConfig{SegmentAge: o.Config.SegmentAge, IndexInterval: o.Config.IndexInterval, Compact: o.Config.Compact},
	}
	if o.BeforeRepair != nil {
		r.BeforeRepair = func(ctx context.Context, plan *recovery.Repair) error {
			return o.BeforeRepair(ctx, *describeRepair(plan))
		}
	}
	if journals != nil {
		r.Journals = journals.foreign
	}
	return r
}

// Take makes this process the leader of the partition in directory. It fences the previous leader,
// finds its durable records, and makes its tail durable again. Take owns directory from then on,
// and closes it with the partition or on an error.
//
// Errors: *MovedError (take the partition over on the other volume); ErrNoManifest, ErrDeleted,
// ErrFutureVersion, *CorruptionError (all permanent until an operator acts); ErrFenced (another
// takeover won: read the assignment again); ErrNotFencing (the volume is unsafe, see
// Volume.FencingError); ErrStorageFull, ErrProducersDoNotFit, *StorageError and that of ctx (retriable).
func (e *Engine) Take(ctx context.Context, directory vfs.Dir, o TakeOptions) (*Partition, error) {
	given := o.Config // without the defaults, for checkLiteral
	o = o.withDefaults(e)
	v := o.Volume.core
	dir := claim.NewDir(v.Guard(directory))
	journals := e.journalsAt(v, o.JournalRoot)
	r := o.recoveryOptions(journals)
	if o.Repair {
		if err := e.findStoredLog(ctx, dir, o, &r); err != nil {
			return nil, fmt.Errorf("take over %s: %w", o.Label, err)
		}
	}
	// recovery.Take calls Bind for the journal that the new manifest names. A takeover that is
	// repeated on a full volume binds again, and the last result counts.
	var bound *ownJournal
	r.Bind = func() *manifest.JournalReference {
		bound = nil
		if journals.admits(o.Path) {
			bound = journals.open()
		}
		return bound.reference(o.Path)
	}
	var t *recovery.Takeover
	began := time.Now()
	// DisableJournal waits for endTakeover, so that it misses no partition that is being bound.
	endTakeover := e.journals.beginTakeover()
	o.Volume.upkeep.takeovers.Add(1)
	defer o.Volume.upkeep.takeovers.Add(-1)
	r.Progress = recovery.NewProgress(v)
	r.Producers = &e.producers
	r.CopyQueue = time.Duration(e.commitQueue.Load())
	dir.OnCall = r.Progress.Step
	// take is the takeover itself; recovery.Take describes its steps.
	take := func() error {
		err := v.RetryWhenFull(func() (err error) {
			if err := v.CheckFencing(); err != nil {
				return err
			}
			t, err = recovery.Take(ctx, dir, r)
			return err
		})
		if err == nil {
			dir.ReopenThrough(t.Claim) // the directory may now be closed while it is unused
		}
		return err
	}
	// discard cleans up after a failure. If a file call hangs, Take returns first, and discard runs
	// when that call has ended.
	discard := func() {
		if t != nil {
			t.Close()
		}
		_ = dir.Close()
		endTakeover()
	}
	err := e.runTakeover(ctx, &o, r.Progress, take, discard)
	if err != nil {
		return nil, fmt.Errorf("take over %s: %w", o.Label, err)
	}
	defer endTakeover()
	p := newPartition(e, dir, o, t, journals, bound)
	p.followDurable(&o)
	if err := e.adopt(p, t.Garbage, t.Dead); err != nil {
		return nil, err
	}
	v.WarnIfNotFencing(&e.options.Logger)
	e.reportTakeover(ctx, p, t, time.Since(began))
	p.checkLiteral(given)
	return p, nil
}

func (e *Engine) reportTakeover(ctx context.Context, p *Partition, t *recovery.Takeover, took time.Duration) {
	e.metrics.takeover(ctx, took)
	p.reportRecovery(t)
	p.logger().Debug().Ctx(ctx).Int64("log_start", t.Manifest.LogStart).Int64("log_end", t.Tail.End).Dur("took", took).Msg("took over partition")
}

// progressInterval is the time between two calls of TakeOptions.Progress.
const progressInterval = time.Second

// runTakeover runs take like Engine.blocking, but within Volume.SlowWork, the bound on concurrent
// slow work, and it reports the progress. A takeover that was abandoned counts against the bound
// until take returns.
func (e *Engine) runTakeover(ctx context.Context, o *TakeOptions, progress *recovery.Progress, take func() error, discard func()) error {
	v := o.Volume.core
	call := vfs.BoundedCall{Slots: v.SlowWork, Go: e.start, Discard: discard, OverdueAfter: progressInterval}
	if o.Progress != nil {
		call.Overdue = func() (time.Duration, error) {
			if measured, total, advanced := progress.Poll(); advanced {
				o.Progress(measured, total)
			}
			return progressInterval, nil
		}
	}
	return call.Run(ctx, func() error {
		if err := v.Enter(ctx); err != nil {
			return err
		}
		defer v.Leave()
		progress.Step()
		return take()
	})
}

// adopt registers a partition, and begins to remove what earlier leaders left: the files in
// garbage, and the ends of the segments in dead, which the takeover has copied.
func (e *Engine) adopt(p *Partition, garbage []string, dead []recovery.DeadTail) error {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		p.fail(ErrClosed)
		p.close()
		return fmt.Errorf("take over %s: engine: %w", p.label, ErrClosed)
	}
	e.partitions[p] = struct{}{}
	e.roster = nil // the cached lists of partitions are outdated
	e.mu.Unlock()
	if len(garbage)+len(dead) > 0 || p.completion.isPending() {
		// An older manifest may still exist, and would count again if this leader's were lost. To
		// make that detectable, the first records bypass the write buffer; see
		// committer.needsEvidence.
		p.committer.needsEvidence.Store(true)
		// If the leadership has already ended, the next leader removes the garbage.
		_ = p.spawn(func() { p.remover.removeInheritedGarbage(garbage, dead) })
	}
	return nil
}

// reportRecovery logs what a takeover has recovered and dropped.
func (p *Partition) reportRecovery(t *recovery.Takeover) {
	ctx := p.engine.ctx
	metrics := p.engine.metrics
	if t.Replayed > 0 {
		metrics.replayed.Add(ctx, t.Replayed)
		p.logger().Info().Int64("records", t.Replayed).Str("journal", t.ReplayedFrom).Msg("recovered records from the journal")
	}
	for _, part := range t.Dropped {
		metrics.dropped.Add(ctx, part.Size)
		event := p.logger().Warn().Int64("bytes", part.Size).Int64("log_end", t.Tail.End).Str("file", part.Name).AnErr("not_saved", part.Err)
		if part.Err == nil {
			event.Str("saved_as", recovery.SavedName(part.Name, part.Position))
		}
		event.Msg("dropped the bytes after the last valid batch: a write that a crash cut short, or damage that looks like one")
	}
}

// LogEnd is how far a leader had made a log durable; see TakeOptions.Reached.
// Its fields are listed at [recovery.LogEnd].
type LogEnd = recovery.LogEnd

// Repaired returns what the takeover has repaired, or nil if it was made without
// TakeOptions.Repair.
func (p *Partition) Repaired() *Repair { return p.repaired }

// PlanRepair reads the whole log, and returns what a takeover with TakeOptions.Repair would do now.
// It makes no claim and changes nothing, so the partition can be led meanwhile. It closes
// directory.
func (e *Engine) PlanRepair(ctx context.Context, directory vfs.Dir, o TakeOptions) (*Repair, error) {
	o = o.withDefaults(e)
	v := o.Volume.core
	dir := v.Guard(directory)
	r := o.recoveryOptions(e.journalsAt(v, o.JournalRoot))
	if err := e.findStoredLog(ctx, dir, o, &r); err != nil {
		return nil, fmt.Errorf("plan repair of %s: %w", o.Label, err)
	}
	closeDir := func() { _ = dir.Close() }
	var report *recovery.Repair
	err := e.blocking(ctx, v, func() (err error) {
		report, err = recovery.DryRun(ctx, dir, r)
		return err
	}, closeDir)
	if err != nil {
		return nil, fmt.Errorf("plan repair of %s: %w", o.Label, err)
	}
	closeDir()
	return describeRepair(report), nil
}

// findStoredLog reads into r what the remote store knows of the log, if a repair will have to
// rebuild a lost manifest. It runs before the repair, because the repair has a permit of the
// volume, and no store call may be made with one. After an error it closes dir.
func (e *Engine) findStoredLog(ctx context.Context, dir vfs.Dir, o TakeOptions, r *recovery.Options) error {
	store := e.RemoteStore()
	r.MayBeTiered = o.RemotePrefix != "" && (store != nil || o.Config.Remote.Enabled)
	if !r.MayBeTiered || store == nil {
		return nil
	}
	lost := false
	closeDir := func() { _ = dir.Close() }
	err := e.blocking(ctx, r.Volume, func() (err error) {
		lost, err = recovery.ManifestLost(dir)
		return err
	}, closeDir)
	if err != nil || !lost {
		return err
	}
	owner := e.remote.options.Owner
	// A store without any segment of the log may not be the log's store, unless this process is
	// known to own its objects. The repair then fails, and does not rebuild the log without them.
	mayBeWrongStore := func() bool { return o.Config.Remote.Enabled && owner != nil && !owner() }
	if err := r.ReadStoredLog(ctx, store, o.RemotePrefix, mayBeWrongStore); err != nil {
		closeDir()
		return remoteError(err)
	}
	return nil
}
