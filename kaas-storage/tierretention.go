package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// oldestSegment is the segment at the log start. With it, a pass that deletes nothing makes no
// request.
type oldestSegment struct {
	RemoteKey

	endPosition int64 // in its run; too high if the next segment is missing
}

// remoteRetention judges the remote segments of one view.
type remoteRetention struct {
	view     manifest.TierView
	config   *Config
	now      time.Time
	untiered int64 // bytes
}

// expired reports whether runs[0] can go up to a position, given the largest timestamp there.
func (r remoteRetention) expired(runs []RemoteRun, position, timestamp int64) bool {
	rest := r.untiered - min(position, runs[0].Bytes)
	for _, run := range runs {
		rest += run.Bytes
	}
	age := r.config.RetentionAge
	size := r.config.RetentionBytes
	return r.config.Delete && ((size >= 0 && rest >= size) || (age >= 0 && r.now.UnixMilli()-timestamp > age.Milliseconds()))
}

// expireRemote applies retention while the oldest records are only in the store. From then on,
// remover.retain judges the local files.
func (t *tiering) expireRemote(ctx context.Context) (more bool, err error) {
	v := t.current()
	config := t.p.Config()
	if len(v.Runs) == 0 {
		return false, nil
	}
	// A restored volume may have outdated settings, and its adoption would delete what they expire.
	config.Delete = config.Delete && v.NeedsStore() && !t.p.Following() && t.ownsStore()
	r := remoteRetention{view: v, config: &config, now: t.p.now()}
	r.untiered, err = t.untieredBytes(v) // 0 after an error, which keeps more
	start := v.LogStart
	for runs := v.Runs; len(runs) > 0 && r.expired(runs, runs[0].Bytes, runs[0].MaxTimestamp); runs = runs[1:] {
		start = runs[0].End
	}
	if start == v.LogStart && t.store != nil {
		var failed error
		start, failed = t.firstRetained(ctx, r)
		err = cmp.Or(failed, err)
	}
	if start == v.LogStart {
		return false, err
	}
	return true, t.changeTiers(ctx, func(v *manifest.TierView) bool {
		v.LogStart = max(v.LogStart, start)
		now := t.p.Config() // a listing can take long
		return now.Delete && now.RetentionAge == config.RetentionAge && now.RetentionBytes == config.RetentionBytes
	})
}

// firstRetained judges the oldest segments by their keys, one page at most.
func (t *tiering) firstRetained(ctx context.Context, r remoteRetention) (int64, error) {
	v := r.view
	start := r.view.LogStart
	keeps := func(s *oldestSegment) bool { return !r.expired(v.RunsFrom(start), s.endPosition, s.Timestamp) }
	if s := t.oldest.Load(); s != nil && v.Serves(s.RemoteKey, start) && keeps(s) {
		return start, nil
	}
	served, err := t.listServed(ctx, v, start, remote.PageSize)
	if errors.Is(err, errMissingSegment) && !v.NeedsStore() {
		return start, t.uploadAgain(ctx, start, err)
	}
	if errors.Is(err, errMissingSegment) {
		return t.pastMissing(ctx, r, err)
	}
	for i, listed := range served {
		run := v.RunsFrom(start)[0]
		s := &oldestSegment{RemoteKey: listed.RemoteKey, endPosition: run.Bytes}
		switch {
		case s.End >= run.End:
		case i+1 < len(served):
			s.endPosition = served[i+1].Position
		case i > 0:
			return start, nil // the next page says how large it is
		default:
			next, err := t.nextInRun(ctx, run, start)
			if err != nil {
				return start, err
			}
			s.endPosition = next.Position
		}
		if keeps(s) {
			t.oldest.Store(s)
			break
		}
		start = v.EndOf(s.RemoteKey)
	}
	return start, err
}

// pastMissing judges the missing segments at the log start together. They may come back, so they
// expire only by upper bounds: the next segment's position, and the run's largest timestamp at the
// time of that segment's upload. Until then it returns the error missing.
func (t *tiering) pastMissing(ctx context.Context, r remoteRetention, missing error) (int64, error) {
	start := r.view.LogStart
	runs := r.view.RunsFrom(start)
	next, err := t.nextInRun(ctx, runs[0], start)
	if err != nil {
		return start, err
	}
	newest := runs[0].MaxTimestamp
	if next.Size > 0 && r.expired(runs, next.Position, next.Timestamp) {
		if _, m, err := recovery.ReadObjectData(ctx, t.store, t.prefix, next); err == nil {
			newest = m.Tiers().LastRun().MaxTimestamp
		}
	}
	if !r.expired(runs, next.Position, newest) {
		return start, missing
	}
	return next.Base, nil
}

// localRetentionAge is negative for no limit. Without a local limit, retention deletes the files
// itself. But it goes oldest first, so where a remote segment or a future timestamp stops it,
// its age limits the time since the last append.
func (t *tiering) localRetentionAge() time.Duration {
	c := t.p.config.Load()
	if c.Remote.LocalRetentionAge < 0 && c.Delete && c.RetentionAge >= 0 && (t.current().NeedsStore() || t.beginsInFuture()) {
		return c.RetentionAge
	}
	return c.Remote.LocalRetentionAge
}

// beginsInFuture reports whether the first file has a record with a future timestamp.
func (t *tiering) beginsInFuture() bool {
	var newest int64
	err := t.p.withFiles(func() (err error) {
		if segments := *t.p.segments.Load(); len(segments) > 0 {
			newest, err = segments[0].NewestTimestamp()
		}
		return err
	})
	return err == nil && newest > t.p.engine.options.Clock.Now().UnixMilli() // retention reports the error
}

// sealIfOld ends an active segment that is older than local retention. A file expires by its newest
// record, so a slow partition would otherwise keep all records until Config.SegmentAge.
func (t *tiering) sealIfOld() {
	if !t.p.config.Load().uploads() || !t.ownsStore() {
		return
	}
	t.p.sealIfOlder(t.localRetentionAge())
}

// localRetentionStart is the end of the last file up to limit that local retention would remove.
func (t *tiering) localRetentionStart(limit int64) (start int64, err error) {
	c := t.p.Config().Remote
	now := t.p.now()
	if c.LocalRetentionBytes == 0 {
		c.LocalRetentionBytes = 1 // keeps the active file, or each append would cause an upload
	}
	age := t.localRetentionAge()
	// The last append counts too, or one future timestamp would keep all later files (KAFKA-20609).
	expired := func(s *segment.Segment) (bool, error) {
		if age >= 0 && now.UnixMilli()-s.Modified.Load() > age.Milliseconds() {
			return true, nil
		}
		return s.Expired(c.LocalRetentionAge, now)
	}
	err = t.p.withManyFiles(func() (err error) {
		segments := *t.p.segments.Load()
		start, err = removableEnd(segments, c.LocalRetentionBytes, limit, expired)
		for _, s := range segments {
			if end := s.End.Load(); end <= min(limit, t.pressure.Load()) {
				start = max(start, end)
			}
		}
		return err
	})
	return start, err
}

// evictLocal applies local retention, but only to records that a new listing shows: a manifest from
// a backup can hold segments that were deleted since.
func (t *tiering) evictLocal(ctx context.Context) (more bool, err error) {
	v := t.current()
	allowed := func() bool { return t.p.config.Load().uploads() && t.ownsStore() }
	if !allowed() || v.NextUpload() == v.FirstLocal() {
		return false, nil
	}
	start, err := t.localRetentionStart(v.NextUpload())
	if err != nil || start <= v.FirstLocal() {
		return false, err
	}
	listed := v.FirstLocal()
	for s, err := range t.servedSegments(ctx, v, listed, start) {
		if errors.Is(err, errMissingSegment) {
			return false, t.uploadAgain(ctx, listed, err)
		}
		if err != nil {
			return false, err
		}
		listed = v.EndOf(s.RemoteKey)
	}
	if err := t.verifyStore(ctx); err != nil {
		return false, err
	}
	newest, err := t.newestLocalBelow(ctx, start)
	if err != nil {
		newest = v.MaxTimestampBelow(start) // a damaged file can still be removed
	}
	freed := t.p.bytesBelow(start)
	err = t.changeTiers(ctx, func(v *manifest.TierView) bool {
		v.Evict(start, newest)
		return allowed()
	})
	t.p.engine.metrics.freed.Add(ctx, freed-t.p.bytesBelow(start), volumeAttribute(t.p.volume))
	return false, err
}

// newestLocalBelow is the largest timestamp of the files below an offset.
func (t *tiering) newestLocalBelow(ctx context.Context, end int64) (int64, error) {
	newest := batch.NoTimestamp
	for _, s := range *t.p.segments.Load() {
		if s.Base >= end {
			break
		}
		err := t.p.withFiles(func() error {
			defer t.p.doneWith(s)
			timestamp, err := s.ConfirmedNewest(ctx)
			newest = max(newest, timestamp)
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	return newest, nil
}

// uploadAgain ends the runs at the offset of a missing segment, if the local files have all records
// from there on. It still returns an error, so that a store that loses every object gets a backoff.
func (t *tiering) uploadAgain(ctx context.Context, offset int64, missing error) error {
	if offset < t.current().RemoteEnd() {
		return missing
	}
	if !t.ownsStore() {
		return nil // reads use the local files, and only the owner removes those
	}
	listed, err := ListRemoteSegments(ctx, t.store, t.prefix)
	if err == nil {
		err = t.verifyStore(ctx)
	}
	if err != nil {
		return err
	}
	t.uploader.abandonRun()
	err = t.changeTiers(ctx, func(v *manifest.TierView) bool {
		v.Cut(offset, listed)
		return true
	})
	return cmp.Or(err, fmt.Errorf("%w at offset %d, and will be uploaded again", errMissingSegment, offset))
}
