package storage

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const (
	fullSweepInterval = 24 * time.Hour
	parallelDeletes   = 16
)

var errNotOwner = errors.New("this broker no longer owns the remote store")

// sweeper deletes the objects that are no part of the log. Only a pass uses it. It makes two kinds
// of sweep:
//   - Whenever the delayed log start (tiering.delayedStart) has moved, it lists the objects below
//     it.
//   - From time to time a full sweep lists all objects, which also finds abandoned uploads.
//
// A sweep is final if it begins when the log has no more use for the store. A final sweep that
// neither deletes nor spares an object removes the RemoteState from the manifest.
type sweeper struct {
	p       *Partition
	tier    *tiering
	below   int64     // the delayed log start of the last finished sweep
	waiting bool      // a final sweep has spared objects, so another one would change nothing yet
	fullAt  time.Time // when the next full sweep is due
	current *sweep    // nil between sweeps
}

// sweep is one listing, over several rounds.
type sweep struct {
	logStart int64  // tiering.delayedStart when the sweep began
	full     bool   // it lists all objects, not only those below logStart
	final    bool   // it began while the log had no use for the store
	after    string // the last key that was listed
	deleted  int    // objects that it has deleted
	spared   int    // keys that wait for RemoteOptions.DeleteDelay
	diverged int    // keys that are kept although they are not in the manifest
}

// restart drops the current sweep, and makes a full one due.
func (w *sweeper) restart() { w.current, w.fullAt = nil, time.Now() }

// afterLatePuts is when the PUTs that are in flight now have probably ended. That is ten task
// intervals from now, or 5 minutes by default.
func (r *remoteTier) afterLatePuts() time.Time {
	return time.Now().Add(10 * min(r.options.TaskInterval, time.Hour))
}

// doneWithStore reports whether only garbage can be left in the store.
func (w *sweeper) doneWithStore() bool {
	return !w.p.Config().Remote.Enabled && len(w.tier.current().Runs) == 0 && w.tier.uploader.pending == nil
}

// sweepNext deletes the garbage on one page of a listing. No other code deletes objects.
func (w *sweeper) sweepNext(ctx context.Context) (more bool, err error) {
	v := w.tier.current()
	if !v.InUse || !w.tier.ownsStore() {
		return false, nil
	}
	if w.current == nil {
		final := w.doneWithStore()
		start := w.tier.delayedStart(v)
		// A final sweep is due at once, unless the last one has spared objects and the delayed log start
		// has not moved since.
		w.waiting = w.waiting && final && start == w.below
		full := (final && !w.waiting) || !time.Now().Before(w.fullAt)
		if full {
			w.fullAt = time.Now().Add(fullSweepInterval)
		} else if start == w.below {
			return false, nil
		}
		w.current = &sweep{logStart: start, full: full, final: final}
	}
	s := w.current
	if more, err := w.sweepPage(ctx, s); more || err != nil {
		return more, err
	}
	w.current = nil
	w.below = s.logStart
	w.waiting = s.final && s.spared > 0
	if s.full && s.diverged > 0 {
		w.p.logger().Warn().Int("objects", s.diverged).Str("prefix", w.tier.prefix).
			Msg("remote store has records that this log lacks, as after a restore; they stay until the log start passes them")
	}
	nothingLeft := s.final && s.deleted == 0 && s.spared == 0
	if !nothingLeft {
		return false, nil
	}
	if err := w.tier.verifyStore(ctx); err != nil {
		return false, err
	}
	return false, w.tier.changeTiers(ctx, func(v *manifest.TierView) bool {
		v.InUse = false
		return w.doneWithStore()
	})
}

// sweepPage deletes the garbage on the next page of a sweep, and reports whether the sweep needs
// another page.
//
// It lists first and judges afterwards, by a manifest whose claim check has succeeded. Later
// manifests only add the pending key, keys that did not exist at the listing, and keys of higher
// epochs. So garbage stays garbage, and its DELETE may arrive at any time, even from a deposed
// leader.
func (w *sweeper) sweepPage(ctx context.Context, s *sweep) (more bool, err error) {
	page, err := w.tier.store.List(ctx, w.tier.prefix, s.after, remote.PageSize)
	if err != nil || len(page) == 0 {
		return false, err
	}
	more = len(page) == remote.PageSize
	var garbage []string
	err = w.tier.withManifest(ctx, func() error {
		for _, o := range page {
			listed, valid := manifest.ParseListed(w.tier.prefix, o)
			if valid && w.isGarbage(listed.RemoteKey, s) {
				garbage = append(garbage, o.Key)
			}
			// Keys sort by their end, so a sweep that is not full stops at the page that passes its
			// log start.
			more = more && (s.full || !valid || listed.End <= s.logStart)
		}
		return nil
	})
	if err == nil && len(garbage) > 0 {
		err = w.tier.verifyStore(ctx)
	}
	if err == nil {
		err = w.deleteObjects(ctx, garbage)
	}
	if err == nil {
		s.after = page[len(page)-1].Key
		s.deleted += len(garbage)
	}
	return more, err
}

// isGarbage reports whether an object may be deleted, and counts in s the objects that are spared
// or have diverged. The caller has the maintenance lock.
func (w *sweeper) isGarbage(k RemoteKey, s *sweep) bool {
	// An object stays if it is from a later leader, in the manifest, or the pending upload.
	if pending := w.tier.uploader.pending; k.Epoch > w.p.claim.Epoch || w.p.checkpointer.manifest.Contains(k) || (pending != nil && pending.key == k) {
		return false
	}
	if w.tier.spares(w.p.checkpointer.manifest.Tiers(), k) {
		s.spared++
		return false
	}
	// If its leader had records that this log never got, the object may be their only copy.
	if _, end := w.p.OffsetForLeaderEpoch(k.Epoch); k.End > max(end, w.p.checkpointer.manifest.LogStart) {
		s.diverged++
		return false
	}
	// An object from before a restore may belong to another history of the log, so it stays until
	// the log start has passed it; see RemoteState.Adopted.
	return k.End <= w.p.checkpointer.manifest.LogStart || k.Epoch >= w.p.checkpointer.manifest.Tiers().Adopted
}

func (w *sweeper) deleteObjects(ctx context.Context, keys []string) error {
	deletes, ctx := errgroup.WithContext(ctx)
	deletes.SetLimit(parallelDeletes)
	for _, key := range keys {
		deletes.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			if !w.tier.ownsStore() {
				return errNotOwner
			}
			return w.tier.store.Delete(ctx, key)
		})
	}
	return deletes.Wait()
}

// delayedStart is the log start of RemoteOptions.DeleteDelay ago, or an earlier one.
func (t *tiering) delayedStart(v manifest.TierView) int64 {
	return v.DelayedStart(t.p.engine.remote.options.DeleteDelay, t.p.now())
}

// spares reports whether an object has a record that was deleted within the delay. A backup of the
// volume may refer to it.
func (t *tiering) spares(v manifest.TierView, k RemoteKey) bool {
	return max(k.Base, t.delayedStart(v)) < min(k.End, v.LogStart)
}

// recordLogStart adds the log start to RemoteState.LogStarts, the history from which delayedStart
// is computed. It is called for each manifest that a leader writes, whatever has moved the log
// start.
//
// An entry gets the later of the machine's time and the volume's time, and expires by the earlier
// of the two. So one wrong clock cannot shorten the delay.
func (t *tiering) recordLogStart(m *manifest.Manifest) {
	if v := m.Tiers(); v.InUse {
		e := t.p.engine
		v.RecordLogStart(e.remote.options.DeleteDelay, t.p.now(), t.p.volume.Later(e.options.Clock.Now()))
		m.SetTiers(v)
	}
}

// startDelay writes a manifest if the history lacks the log start, as after a repair or a change of
// the setting. An idle partition would otherwise keep its objects forever.
func (t *tiering) startDelay(ctx context.Context) (more bool, err error) {
	if v := t.current(); !v.InUse || v.LogStartRecorded() || t.p.engine.remote.options.DeleteDelay <= 0 {
		return false, nil
	}
	return false, t.changeTiers(ctx, func(*manifest.TierView) bool { return true })
}
