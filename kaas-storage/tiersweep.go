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

// sweeper deletes the garbage in the remote store: the objects that are no part of the log. It runs
// only as a step of tiering.runPass, so it needs no lock of its own.
//
// An object is one uploaded segment, and its key has its offsets and the uploader's epoch. It is
// part of the log only if it is in one of the manifest's runs, which are gapless series of objects
// from one leadership. Garbage comes from a log start that rises, and from abandoned uploads.
//
// An object that the log start has passed is spared for RemoteOptions.DeleteDelay, because a backup
// of the volume may refer to it. So deletions follow the delayed log start, which is the log start
// of that long ago.
//
// A sweep is one listing of the partition's objects. There are three occasions for one:
//   - The delayed log start has moved. The sweep then lists only the objects below it.
//   - The time fullAt has come. The sweep is then full: it lists all objects, and so also finds
//     abandoned uploads.
//   - Tiering is disabled and no run is left (doneWithStore). The sweep is then full and final.
//     Final sweeps repeat until one neither deletes nor spares an object. That one removes the
//     RemoteState from the manifest, which ends all sweeping.
type sweeper struct {
	p       *Partition
	tier    *tiering
	below   int64     // the delayed log start of the last finished sweep
	waiting bool      // the last sweep was final, and has spared objects
	fullAt  time.Time // when the next full sweep is due
	current *sweep    // nil between sweeps
}

// sweep is one listing, over several rounds.
type sweep struct {
	logStart int64  // tiering.delayedStart when the sweep began
	full     bool   // it lists all objects, not only those below logStart
	final    bool   // doneWithStore was true when it began
	after    string // the last key that was listed
	deleted  int    // objects that it has deleted
	spared   int    // keys that wait for RemoteOptions.DeleteDelay
	diverged int    // keys that are kept for records that this log never had
}

// restart drops the current sweep, and makes a full one due.
func (w *sweeper) restart() { w.current, w.fullAt = nil, time.Now() }

// afterLatePuts is when the PUTs that are in flight now have probably ended. That is ten task
// intervals from now, or 5 minutes by default. A full sweep is due at that time after a takeover or
// an abandoned upload, because an earlier one could miss an object that is still on its way.
func (r *remoteTier) afterLatePuts() time.Time {
	return time.Now().Add(10 * min(r.options.TaskInterval, time.Hour))
}

// doneWithStore reports whether the log needs nothing in the store: tiering is disabled, no run is
// left, and no upload is pending. A pending upload is one that the manifest lacks so far, although
// its PUT may have been sent.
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
		// A final sweep is due at once, unless the sweeper is waiting: until the delayed log start
		// moves, another sweep would only spare the same objects again.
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
	// The listing of a wrong bucket could be empty too.
	if err := w.tier.verifyStore(ctx); err != nil {
		return false, err
	}
	return false, w.tier.changeTiers(ctx, func(v *manifest.TierView) bool {
		v.InUse = false
		// Tiering may have been enabled again since the sweep began. Nothing is written then.
		return w.doneWithStore()
	})
}

// sweepPage deletes the garbage on the next page of a sweep, and reports whether the sweep needs
// another page.
//
// It lists first and judges afterwards, by a manifest whose claim check has succeeded. Later
// manifests only add the key of the pending upload, keys that did not exist at the listing, and
// keys of higher epochs, and none of those is judged to be garbage. So garbage stays garbage, and
// its DELETE may arrive at any time, even from a deposed leader.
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
	// This manifest says nothing about the objects of a wrong bucket, which would look like
	// garbage.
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
//
// An object is garbage unless one of these may need it, in the order of the checks:
//
//   - This log: the object is in the manifest, is the pending upload, or is from a later leader.
//   - A backup of the volume: the log start has passed some of its records only within the delay.
//     The object is spared.
//   - Another history of the log, which a restore from an older backup has left in the store. The
//     object may be the only copy of its records, so it stays until the log start has passed it.
//
// There are two signs of another history. The object has diverged if it reaches beyond the end of
// its epoch in this log: for example, epoch 3 ends at offset 500 here, and an object of epoch 3
// ends at 800. Or its epoch is below RemoteState.Adopted, and so from before the restore.
func (w *sweeper) isGarbage(k manifest.RemoteKey, s *sweep) bool {
	if pending := w.tier.uploader.pending; k.Epoch > w.p.claim.Epoch || w.p.checkpointer.manifest.Contains(k) || (pending != nil && pending.key == k) {
		return false
	}
	if w.tier.spares(w.p.checkpointer.manifest.Tiers(), k) {
		s.spared++
		return false
	}
	if _, end := w.p.OffsetForLeaderEpoch(k.Epoch); k.End > max(end, w.p.checkpointer.manifest.LogStart) {
		s.diverged++
		return false
	}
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
	return v.DelayedStart(t.p.engine.remote.deleteDelay(), t.p.now())
}

// spares reports whether an object has a record that was deleted within the delay. A backup of the
// volume may refer to it.
func (t *tiering) spares(v manifest.TierView, k manifest.RemoteKey) bool {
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
		v.RecordLogStart(e.remote.deleteDelay(), t.p.now(), t.p.volume.Later(e.options.Clock.Now()))
		m.SetTiers(v)
	}
}

// startDelay is a step of a pass. It writes an otherwise unchanged manifest if the history lacks
// the log start, as after a repair or a change of DeleteDelay, so that recordLogStart adds it. An
// idle partition would otherwise keep its objects forever.
func (t *tiering) startDelay(ctx context.Context) (more bool, err error) {
	if v := t.current(); !v.InUse || v.LogStartRecorded() || t.p.engine.remote.deleteDelay() <= 0 {
		return false, nil
	}
	return false, t.changeTiers(ctx, func(*manifest.TierView) bool { return true })
}
