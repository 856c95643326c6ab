package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// tiering is a leader's use of the remote store. It uploads the log, serves old offsets from the
// store, and removes the local files and the objects that are no longer needed. The tier*.go files
// use these terms:
//   - A remote segment is one object in the store. Its key (RemoteKey) names its offsets.
//   - A run (RemoteRun) is a gapless series of remote segments from one leadership. The manifest
//     lists only the runs, and a remote segment is part of the log only if it is in one.
//   - The local start is the offset at which the local files begin. Only the store has the records
//     between the log start and the local start.
//   - A view (manifest.TierView) is the log start, the runs and the local start of one manifest.
//     Its InUse is set while the manifest has a RemoteState, which outlasts the disabling of
//     tiering until the sweeper has cleaned the store.
//   - A pass is one call of runPass, which uploads, applies retention and deletes objects.
//   - The maintenance lock (checkpointer.maintenance) serializes the writers of the manifest.
//
// One pass runs at a time. Outside a pass, only a rising log start changes the runs.
type tiering struct {
	p      *Partition
	store  remote.Store // nil without a store or a prefix
	prefix string
	ctx    context.Context // ends with the leadership
	stop   context.CancelFunc

	// view is that of the last manifest whose claim check has passed. It is stored before the local
	// files that it gives up leave the log, so a read that misses them finds the runs.
	view      atomic.Pointer[manifest.TierView]
	boundary  atomic.Pointer[logPosition]   // where the next upload begins; nil before a pass
	oldest    atomic.Pointer[oldestSegment] // nil until a pass has listed it
	uploading atomic.Bool                   // stops compaction; see uploader.prepare
	passError atomic.Pointer[error]         // set while passes keep failing; see RemoteError
	reader    remoteReader
	backlog   backlog // since when records have waited for their upload

	// pass holds a token while a pass runs, and guards the rest.
	pass     chan struct{}
	nextPass time.Time // when the next pass is due, unless urgent work starts it earlier
	passEnd  int64     // the last stable offset when the pass began
	failures int       // how many passes in a row have failed
	uploader uploader
	sweeper  sweeper
	warned   bool // applyDisabling has logged that the remote segments are kept
}

// start prepares tiering for a new leadership, whose takeover has produced the manifest m.
func (t *tiering) start(p *Partition, prefix string, m *manifest.Manifest) {
	e := p.engine
	t.p = p
	t.prefix = prefix
	if prefix != "" {
		t.store = e.RemoteStore()
	}
	t.ctx, t.stop = context.WithCancel(e.ctx)
	t.view.Store(new(m.Tiers()))
	t.reader.open(t)
	if m.Remote != nil && m.Remote.LastUpload > 0 {
		// Inherited records count as waiting since the last upload. If they counted from now,
		// frequent takeovers would defer their upload forever.
		t.noteArrivals(time.UnixMilli(m.Remote.LastUpload))
	}
	t.pass = make(chan struct{}, 1)
	t.nextPass = time.Now().Add(e.remote.options.TaskInterval)
	t.uploader = uploader{p: p, tier: t}
	t.sweeper = sweeper{p: p, tier: t, below: m.LogStart, fullAt: e.remote.afterLatePuts()}
}

func (t *tiering) current() manifest.TierView { return *t.view.Load() }

// ownsStore reports whether the partition may change the store, and rely on it. It is false on a
// copy of the volume, which would otherwise delete the original's objects; see RemoteOptions.Owner.
func (t *tiering) ownsStore() bool {
	owner := t.p.engine.remote.options.Owner
	return t.store != nil && (owner == nil || owner())
}

// verifyStore confirms that the preceding requests have gone to the right bucket or directory. An
// upload to another one, or a listing of it, must not justify a deletion.
func (t *tiering) verifyStore(ctx context.Context) error {
	if verify := t.p.engine.remote.options.Verify; verify != nil {
		return verify(ctx)
	}
	return nil
}

// uploads reports whether the settings ask for uploads and local retention.
func (c *Config) uploads() bool { return c.Remote.Enabled && !c.Remote.CopyDisabled && !c.Compact }

// mayCompact is false for a tiered log: compaction could drop a tombstone whose key still has a
// value in the store.
func (t *tiering) mayCompact() bool { return !t.uploading.Load() && len(t.current().Runs) == 0 }

// startIfDueLocked starts a pass in the background if none is running, and either nextPass has come
// or the work is urgent. After a failed pass nothing is urgent, so that the backoff applies. It is
// called once a second, with Partition.mu.
func (t *tiering) startIfDueLocked() {
	c := t.p.config.Load()
	interval := t.p.engine.remote.options.TaskInterval
	if !c.Remote.Enabled && !t.current().InUse {
		return
	}
	t.noteArrivals(time.Now())
	if interval < 0 { // only Partition.Tier runs passes
		return
	}
	select {
	case t.pass <- struct{}{}:
	default:
		return
	}
	tiers := t.p.Tiers()
	// Work is urgent if a whole upload waits, or a record is overdue.
	urgent := t.failures == 0 && (tiers.CopyLagBytes >= c.uploadBytes() || t.overdue())
	if !urgent && time.Now().Before(t.nextPass) {
		<-t.pass
		return
	}
	// Calls come once a second, so half a second less selects the one nearest to the interval's end.
	t.nextPass = time.Now().Add(interval - time.Second/2)
	t.p.work.Go(func() {
		defer func() { <-t.pass }()
		err := t.runPass(t.ctx)
		// An error does not count as a failure once the leadership is ending.
		if err == nil || t.p.leading() != nil {
			t.failures = 0
			t.passError.Store(nil)
			return
		}
		t.failures++
		if t.failures >= reportedFailures {
			t.passError.Store(&err)
		}
		t.nextPass = time.Now().Add(retry.Delay(time.Second, max(interval, 5*time.Second), t.failures))
		powerOfTwo := t.failures&(t.failures-1) == 0
		if powerOfTwo { // a lasting failure is logged ever more rarely
			t.p.logger().Warn().Err(err).Int("attempts", t.failures).Msg("tiered storage task failed, and will be retried")
		}
	})
}

// Tier does now what the engine does every RemoteOptions.TaskInterval: it applies retention to the
// remote segments, uploads what is due and the rate limit allows, applies local retention, and
// deletes the objects that are no part of the log.
//
// Errors: those of the store and of ctx, *CorruptionError, ErrStorageFull, or why the leadership
// ended.
func (p *Partition) Tier(ctx context.Context) error {
	t := &p.tier
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	err := p.runExclusive(ctx, t.pass, func() error {
		t.sweeper.restart()
		return t.runPass(ctx)
	})
	if err != nil {
		return fmt.Errorf("tier %s: %w", p.label, cmp.Or(p.Err(), err))
	}
	return nil
}

// runPass first ends an active segment that is older than local retention (sealIfOld). It then
// repeats these steps in rounds until none reports more work:
//
//  1. applyDisabling drops the runs if the settings ask for that.
//  2. expireRemote moves the log start past the remote segments that have expired.
//  3. uploadNext uploads one remote segment, and adds it to the runs.
//  4. evictLocal moves the local start past uploaded files that local retention no longer keeps.
//  5. startDelay makes the manifest record the log start in its history, from which
//     RemoteOptions.DeleteDelay counts.
//  6. sweepNext deletes the garbage on one page of a listing of the store.
//
// Only the last step deletes objects. The steps write the manifest through changeTiers. A round
// makes at most one upload and one page of deletions, so that a backlog delays neither the other
// steps nor other partitions.
//
// A step that fails is skipped for the rest of the pass. After a failure, new rounds begin only
// during the first minute of the pass, so that the next pass soon retries that step.
func (t *tiering) runPass(ctx context.Context) error {
	steps := [...]func(context.Context) (more bool, err error){
		t.applyDisabling, t.expireRemote, t.uploader.uploadNext, t.evictLocal, t.startDelay, t.sweeper.sweepNext,
	}
	var errs [len(steps)]error
	t.passEnd = t.p.Offsets().LastStable
	t.noteArrivals(time.Now())
	t.sealIfOld()
	retryAt := time.Now().Add(time.Minute)
	for again := true; again && (cmp.Or(errs[:]...) == nil || time.Now().Before(retryAt)); {
		// Each round waits anew to be one of the engine's RemoteOptions.Copiers.
		leave, err := t.p.engine.remote.enterCopier(ctx)
		if err != nil {
			return err
		}
		again = false
		for i, step := range steps {
			if errs[i] == nil {
				more, err := step(ctx)
				again = again || (more && err == nil)
				errs[i] = err
			}
		}
		leave()
	}
	return errors.Join(errs[:]...)
}

// withManifest calls f with the maintenance lock. Unlike checkpointer.maintain, it always waits for
// f, because a pass must not go on before f has returned.
//
// It fails once the leadership has ended, as it does after a failed manifest write. So f sees the
// manifest that every later leader continues from.
func (t *tiering) withManifest(ctx context.Context, f func() error) error {
	if err := t.p.checkpointer.lock(ctx); err != nil {
		return err
	}
	defer t.p.checkpointer.unlock()
	if err := t.p.leading(); err != nil {
		return err
	}
	return f()
}

// changeTiers passes a copy of the current view to change. If change returns true, changeTiers
// writes the changed view to the manifest, and then removes the files that are no longer needed.
// Manifest.Write and advanceLogStart explain why that is safe. If change returns false, nothing is
// written and the error is nil.
func (t *tiering) changeTiers(ctx context.Context, change func(*manifest.TierView) bool) error {
	return t.withManifest(ctx, func() error {
		v := t.current()
		if !change(&v) {
			return nil
		}
		apply := func(m *manifest.Manifest) { m.SetTiers(v) }
		// recoveredState returns an error only if the partition is suspended, and only then is state
		// valid. A suspended partition cannot checkpoint, but it can write a manifest with the
		// present recovery point, state.end. That works for a view whose runs end at or below that
		// point. For any other view, the error of the suspension is returned.
		state, err := t.p.checkpointer.recoveredState(v.NextUpload())
		if err == nil {
			err = t.p.checkpointer.checkpoint(ctx, apply)
		} else if v.NextUpload() <= state.end {
			err = t.p.checkpointer.persistOrFail(state, apply)
		}
		if err == nil {
			t.p.remover.showLogStart(v.LogStart)
		}
		return err
	})
}

// deleteRecords is changeTiers for a change that moves the log start because of the settings in
// judged. It changes nothing unless those are confirmed, and are still the same with the maintenance
// lock: a listing of the store, or the wait for that lock, can take long.
func (t *tiering) deleteRecords(ctx context.Context, judged Config, rule deletionRule, change func(*manifest.TierView)) error {
	if !t.p.confirmCleanup(judged) {
		return nil
	}
	var before, after int64
	err := t.changeTiers(ctx, func(v *manifest.TierView) bool {
		if !t.p.Config().cleansLike(judged) || !t.ownsStore() {
			return false
		}
		before = v.LogStart
		change(v)
		after = v.LogStart
		return true
	})
	if err == nil {
		t.p.logDeletion(before, after, rule)
	}
	return err
}

// dropsRecords reports whether the settings ask for the deletion of the remote records.
func (c RemoteConfig) dropsRecords() bool { return !c.Enabled && c.DeleteOnDisable }

// applyDisabling drops the runs, and the records that only they have, if tiering is disabled and
// RemoteConfig.DeleteOnDisable is set. Disabling alone is not enough, because after a restore the
// settings can be older than the log.
func (t *tiering) applyDisabling(ctx context.Context) (more bool, err error) {
	config := t.p.Config()
	c := config.Remote
	switch {
	case len(t.current().Runs) == 0, c.Enabled && t.store != nil:
		t.warned = false
	case c.dropsRecords() && t.store != nil:
		t.uploader.abandonRun()
		err = t.deleteRecords(ctx, config, byDisabling, func(v *manifest.TierView) {
			v.LogStart = v.FirstLocal()
			v.Runs = nil
			v.Repaired = 0
		})
	case !t.warned:
		t.warned = true
		t.p.logger().Warn().Bool("enabled", c.Enabled).Bool("has_store", t.store != nil).
			Msg("partition keeps its remote segments, although tiered storage is disabled or has no store")
	}
	return false, err
}
