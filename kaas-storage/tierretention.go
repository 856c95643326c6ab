package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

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
	view     tierView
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
	age, size := r.config.RetentionAge, r.config.RetentionBytes
	return r.config.Delete && (size >= 0 && rest >= size || age >= 0 && r.now.UnixMilli()-timestamp > age.Milliseconds())
}

// expireRemote applies retention while the oldest records are only in the store. From then on,
// Partition.retain judges the local files.
func (t *tiering) expireRemote(ctx context.Context) (more bool, err error) {
	v, config := t.current(), t.p.Config()
	if len(v.Runs) == 0 {
		return false, nil
	}
	// A restored volume may have outdated settings, and its adoption would delete what they expire.
	config.Delete = config.Delete && v.needsStore() && !t.p.Following() && t.ownsStore()
	r := remoteRetention{view: v, config: &config, now: t.p.now()}
	r.untiered, err = t.untieredBytes(v) // 0 after an error, which keeps more
	start := v.logStart
	for runs := v.Runs; len(runs) > 0 && r.expired(runs, runs[0].Bytes, runs[0].MaxTimestamp); runs = runs[1:] {
		start = runs[0].End
	}
	if start == v.logStart && t.store != nil {
		var failed error
		start, failed = t.firstRetained(ctx, r)
		err = cmp.Or(failed, err)
	}
	if start == v.logStart {
		return false, err
	}
	return true, t.changeTiers(ctx, func(v *tierView) bool {
		v.logStart = max(v.logStart, start)
		now := t.p.Config() // a listing can take long
		return now.Delete && now.RetentionAge == config.RetentionAge && now.RetentionBytes == config.RetentionBytes
	})
}

// firstRetained judges the oldest segments by their keys, one page at most. It stops at a missing
// one, whose age is unknown.
func (t *tiering) firstRetained(ctx context.Context, r remoteRetention) (int64, error) {
	v, start := r.view, r.view.logStart
	keeps := func(s *oldestSegment) bool { return !r.expired(v.runsFrom(start), s.endPosition, s.Timestamp) }
	if s := t.oldest.Load(); s != nil && v.serves(s.RemoteKey, start) && keeps(s) {
		return start, nil
	}
	held, err := t.listHeld(ctx, v, start, remote.PageSize)
	if errors.Is(err, errMissingSegment) && !v.needsStore() {
		return start, t.uploadAgain(ctx, start, err)
	}
	for i, listed := range held {
		s := &oldestSegment{RemoteKey: listed.RemoteKey, endPosition: v.runsFrom(start)[0].Bytes}
		if i+1 < len(held) && held[i+1].Run == s.Run {
			s.endPosition = held[i+1].Position
		} else if i > 0 && s.End < v.runsFrom(start)[0].End {
			break // the next page says how large it is
		}
		if keeps(s) {
			t.oldest.Store(s)
			break
		}
		start = v.endOf(s.RemoteKey)
	}
	return start, err
}

// localRetentionStart is the end of the last file up to limit that local retention would remove.
func (t *tiering) localRetentionStart(limit int64) (start int64, err error) {
	c, now := t.p.Config().Remote, t.p.now()
	if c.LocalRetentionBytes == 0 {
		c.LocalRetentionBytes = 1 // keeps the active file, or each append would cause an upload
	}
	err = t.p.withFiles(func() (err error) {
		segments := *t.p.segments.Load()
		start, err = expiredEnd(segments, c.LocalRetentionAge, c.LocalRetentionBytes, limit, now)
		for _, s := range segments {
			if end := s.end.Load(); end <= min(limit, t.pressure.Load()) {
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
	if !allowed() || v.nextUpload() == v.localStart() {
		return false, nil
	}
	start, err := t.localRetentionStart(v.nextUpload())
	if err != nil || start <= v.localStart() {
		return false, err
	}
	listed := v.localStart()
	for s, err := range t.heldSegments(ctx, v, listed, start) {
		if errors.Is(err, errMissingSegment) {
			return true, t.uploadAgain(ctx, listed, err)
		}
		if err != nil {
			return false, err
		}
		listed = v.endOf(s.RemoteKey)
	}
	freed := t.p.bytesBelow(start)
	err = t.changeTiers(ctx, func(v *tierView) bool {
		v.LocalStart = start
		return allowed()
	})
	t.p.engine.metrics.freed.Add(ctx, freed-t.p.bytesBelow(start), volumeAttribute(t.p.volume))
	return false, err
}

// uploadAgain ends the runs at the offset of a missing segment, if the local files have all records
// from there on. It still returns an error, so that a store that loses every object gets a backoff.
func (t *tiering) uploadAgain(ctx context.Context, offset int64, missing error) error {
	if offset < t.current().remoteEnd() || !t.ownsStore() {
		return missing
	}
	listed, err := ListRemoteSegments(ctx, t.store, t.prefix)
	if err != nil {
		return err
	}
	t.uploader.abandonRun()
	err = t.changeTiers(ctx, func(v *tierView) bool {
		v.cut(offset, listed)
		return true
	})
	return cmp.Or(err, fmt.Errorf("%w at offset %d, and will be uploaded again", errMissingSegment, offset))
}
