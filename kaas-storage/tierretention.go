package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// A tiered log has two kinds of retention, and each is a step of a pass (tiering.runPass). A step
// returns more if it should run again in the same pass.
//
//   - expireRemote deletes records: it moves the log start past expired remote segments. A later
//     step removes their objects from the store.
//   - evictLocal applies local retention: it removes local files whose records the store has.
//
// A remote segment is one object, and a run is a gapless series of them from one leadership. The
// manifest lists only the runs, so single segments are known only from a listing of their keys. A
// key has the segment's offsets, its largest timestamp, and its byte position in the run. A view is
// the log start, the runs and the start of the local files, from one manifest. changeTiers writes a
// changed view if its function returns true. A view divides the log like this:
//
//	LogStart           RemoteEnd             NextUpload
//	|------------------|---------------------|------------------->
//	| read from store  | local and uploaded  | local only
//
// expireRemote raises LogStart, and evictLocal raises RemoteEnd, at most to NextUpload. NeedsStore
// means that the first part is not empty. RemoteEnd is where the local files begin (FirstLocal),
// unless a repair has removed records from them that the store still has.
//
// A process on a copy of the volume, such as a restored backup, sees the same objects but does not
// own the store (ownsStore). It must neither change them nor rely on them.

// oldestSegment describes the remote segment at the log start. tiering remembers it, so that a pass
// in which nothing expires needs no listing.
type oldestSegment struct {
	manifest.RemoteKey

	// endPosition is the byte position in its run at which the segment ends. It is too high if the
	// next segment is missing from the store.
	endPosition int64
	// marker is the result of lastMarkerTime, if that was needed.
	marker int64
}

// remoteRetention judges the remote segments of one view.
type remoteRetention struct {
	view     manifest.TierView
	config   *Config
	now      time.Time
	untiered int64 // bytes of the batches that are not uploaded yet
}

// judge returns the rule that deletes the bytes of runs[0] below a byte position, or kept. timestamp
// is the largest one of those batches. They expire if the rest of the log still has
// Config.RetentionBytes, or if they are older than Config.RetentionAge.
//
// A run's positions and its Bytes include the segments that have already expired. For example, the
// only run has three segments of 100 bytes, and 50 bytes are not uploaded. The second segment ends
// at position 200, so the rest is 300 - 200 + 50 bytes, whether or not the first one has expired.
func (r remoteRetention) judge(runs []manifest.RemoteRun, position, timestamp int64) deletionRule {
	rest := r.untiered - min(position, runs[0].Bytes)
	for _, run := range runs {
		rest += run.Bytes
	}
	size := r.config.RetentionBytes
	switch {
	case !r.config.Delete:
		return kept
	case size >= 0 && rest >= size:
		return bySize
	case segment.OlderThan(timestamp, r.config.RetentionAge, r.now):
		return byAge
	}
	return kept
}

// expireRemote moves the log start past the remote segments that have expired. It does so only
// while the oldest records are in the store alone. Once the local files have all records,
// remover.retain applies retention instead.
func (t *tiering) expireRemote(ctx context.Context) (more bool, err error) {
	v := t.current()
	if len(v.Runs) == 0 {
		return false, nil
	}
	judged := t.p.Config()
	// Only the owner of the store expires segments. A restored volume may have outdated settings,
	// and whatever those had expired would be deleted once the volume adopts the store.
	//
	// If nothing may expire, expiredSegments still runs, and so notices a missing oldest segment.
	config := judged
	config.Delete = config.Delete && v.NeedsStore() && !t.p.Following() && t.ownsStore()
	r := remoteRetention{view: v, config: &config, now: t.p.now()}
	r.untiered, err = t.untieredBytes(v) // 0 after an error, which keeps more
	// Whole runs are judged first, because that needs no listing.
	expired := r.expiredRuns()
	if expired.end == v.LogStart && t.store != nil {
		var failed error
		expired, failed = t.expiredSegments(ctx, r)
		err = cmp.Or(failed, err)
	}
	if expired.end == v.LogStart {
		return false, err
	}
	err = t.deleteRecords(ctx, judged, expired.rule, func(v *manifest.TierView) { v.LogStart = max(v.LogStart, expired.end) })
	return t.current().LogStart > v.LogStart, err
}

// expiredRuns returns the whole runs that have expired.
func (r remoteRetention) expiredRuns() expiry {
	expired := expiry{end: r.view.LogStart}
	for runs := r.view.Runs; len(runs) > 0; runs = runs[1:] {
		rule := r.judge(runs, runs[0].Bytes, runs[0].MaxTimestamp)
		if rule == kept || (rule == byAge && !runs[0].MarkerTimes) {
			break
		}
		expired.extend(runs[0].End, rule)
	}
	return expired
}

// expiredSegments judges the oldest remote segments by their keys, and at most one page of a listing
// in each call. The result is valid even with an error.
func (t *tiering) expiredSegments(ctx context.Context, r remoteRetention) (expiry, error) {
	v := r.view
	expired := expiry{end: v.LogStart}
	judge := func(s *oldestSegment) deletionRule {
		return r.judge(v.RunsFrom(expired.end), s.endPosition, max(s.Timestamp, s.marker))
	}
	if s := t.oldest.Load(); s != nil && v.Serves(s.RemoteKey, v.LogStart) && judge(s) == kept {
		return expired, nil
	}
	served, err := t.listServed(ctx, v, v.LogStart, remote.PageSize)
	// A missing segment can be uploaded again if the local files still have all records.
	if errors.Is(err, errMissingSegment) && !v.NeedsStore() {
		return expired, t.uploadAgain(ctx, v.LogStart, err)
	}
	if errors.Is(err, errMissingSegment) {
		return t.pastMissing(ctx, r, err)
	}
	if err != nil {
		return expired, err
	}
	for i, listed := range served {
		endPosition, known, err := t.endPositionOf(ctx, v, served, i, expired.end)
		if !known {
			return expired, err
		}
		s := &oldestSegment{RemoteKey: listed.RemoteKey, endPosition: endPosition}
		if judge(s) == byAge && !v.RunsFrom(expired.end)[0].MarkerTimes {
			s.marker, err = t.reader.lastMarkerTime(ctx, listed)
			if err != nil {
				return expired, err
			}
		}
		rule := judge(s)
		if rule == kept {
			t.oldest.Store(s)
			break
		}
		expired.extend(v.EndOf(s.RemoteKey), rule)
	}
	return expired, nil
}

// lastMarkerTime returns the timestamp of the last transaction marker of a segment whose key may
// omit it; see RemoteRun.MarkerTimes. It reads backward while the blocks have transactional records,
// so a log without transactions costs one block for each segment. A damaged segment is judged by its
// key, or it would stop retention for good.
func (r *remoteReader) lastMarkerTime(ctx context.Context, s manifest.RemoteSegment) (int64, error) {
	newest := batch.NoTimestamp
	index, err := r.indexOf(ctx, s)
	if err != nil {
		return newest, unlessDamagedObject(err)
	}
	read := recovery.ObjectReader(ctx, r.tier.store, r.tier.prefix+s.String())
	for _, block := range slices.Backward(index.Blocks) {
		if block.Size == 0 {
			continue
		}
		data := make([]byte, block.Size)
		if err := read(data, block.Position); err != nil {
			return newest, unlessDamagedObject(err)
		}
		if err := cmp.Or(block.Verify(data), r.checkBatches(data)); err != nil {
			return newest, unlessDamagedObject(err)
		}
		transactional := false
		for ; len(data) > 0; data = data[segment.BatchSize(data):] {
			transactional = transactional || batch.Batch(data).Transactional()
			newest = max(newest, segment.MarkerTimestamp(data))
		}
		if newest >= 0 || !transactional {
			break
		}
	}
	return newest, nil
}

func unlessDamagedObject(err error) error {
	if isDamagedObject(err) {
		return nil
	}
	return err
}

// endPositionOf returns the byte position in its run at which served[i], the segment of offset,
// ends. served are consecutive segments of the log from one listing. A key says only where its
// segment begins, so the end comes from the next key.
//
// known is false after an error. It is also false for the last of several listed segments, unless
// that ends its run. The ones before it have then expired, so the caller's next listing begins with
// this segment.
func (t *tiering) endPositionOf(ctx context.Context, v manifest.TierView, served []manifest.RemoteSegment, i int, offset int64) (position int64, known bool, err error) {
	run := v.RunsFrom(offset)[0]
	switch {
	case served[i].End >= run.End: // the last segment ends with its run
		return run.Bytes, true, nil
	case i+1 < len(served):
		return served[i+1].Position, true, nil
	case i > 0:
		return 0, false, nil
	}
	next, err := t.nextInRun(ctx, run, offset)
	if err != nil {
		return 0, false, err
	}
	return next.Position, true, nil
}

// pastMissing is expiredSegments for a store that lacks the segments at the log start. An
// operator may still restore those objects, so they must not expire early. Their keys are unknown,
// so they are judged together, by upper bounds of their size and their timestamps. Until those
// expire, pastMissing returns the error missing.
//
// The position of the next listed segment bounds their size. The largest timestamp of the run
// bounds their timestamps. The manifest inside the next object has a closer bound: the run's
// largest timestamp at the time of that upload.
func (t *tiering) pastMissing(ctx context.Context, r remoteRetention, missing error) (expiry, error) {
	start := r.view.LogStart
	runs := r.view.RunsFrom(start)
	next, err := t.nextInRun(ctx, runs[0], start)
	if err != nil {
		return expiry{end: start}, err
	}
	newest := runs[0].MaxTimestamp
	// The closer bound is at least next.Timestamp, so the read is of no use unless that has
	// expired. A size of 0 means that the run has no next object.
	if next.Size > 0 && r.judge(runs, next.Position, next.Timestamp) != kept {
		if _, m, err := recovery.ReadObjectData(ctx, t.store, t.prefix, next); err == nil {
			newest = m.Tiers().LastRun().MaxTimestamp
		}
	}
	rule := r.judge(runs, next.Position, newest)
	if rule == kept {
		return expiry{end: start}, missing
	}
	return expiry{end: next.Base, rule: rule}, nil
}

// localRetentionAge returns how long a local file is kept after its last append. It is negative for
// no limit.
//
// Usually that is RemoteConfig.LocalRetentionAge. If that sets no limit, ordinary retention deletes
// the files at Config.RetentionAge. But ordinary retention goes oldest first, so it is blocked by
// an earlier remote segment, or by a future timestamp in the first file. In those two cases the
// result is Config.RetentionAge.
func (t *tiering) localRetentionAge() time.Duration {
	c := t.p.config.Load()
	onlyOrdinaryAge := c.Remote.LocalRetentionAge < 0 && c.Delete && c.RetentionAge >= 0
	if onlyOrdinaryAge && (t.current().NeedsStore() || t.beginsInFuture()) {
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
	// An error is ignored here, because retention reads the same file and reports it.
	return err == nil && newest > t.p.engine.options.Clock.Now().UnixMilli()
}

// sealIfOld ends an active segment that is older than local retention. A file expires by its newest
// record, so a slow partition would otherwise keep all records until Config.SegmentAge.
func (t *tiering) sealIfOld() {
	if !t.p.config.Load().uploads() || !t.ownsStore() {
		return
	}
	t.p.sealIfOlder(t.localRetentionAge())
}

// expiredLocally returns the files that should leave the volume. Only files that end at or below the
// offset limit count.
func (t *tiering) expiredLocally(limit int64) (removable expiry, err error) {
	c := t.p.Config().Remote
	now := t.p.now()
	if c.LocalRetentionBytes == 0 {
		c.LocalRetentionBytes = 1 // keeps the active file, or each append would cause an upload
	}
	age := t.localRetentionAge()
	// A file also expires by the time of its last append. Otherwise one future timestamp would keep
	// all later files (KAFKA-20609). The age that localRetentionAge borrows from ordinary retention
	// applies only to that time, and not to the timestamps of the records.
	expired := func(s *segment.Segment) (bool, error) {
		if s.IdleFor(age, now) {
			return true, nil
		}
		return s.Expired(c.LocalRetentionAge, now)
	}
	err = t.p.withManyFiles(func() (err error) {
		removable, err = removableEnd(*t.p.segments.Load(), c.LocalRetentionBytes, limit, expired)
		return err
	})
	return removable, err
}

// evictLocal applies local retention: it removes local files whose records are uploaded. It first
// confirms with a new listing that the store has those records, because a manifest from a backup
// can name segments that were deleted since.
func (t *tiering) evictLocal(ctx context.Context) (more bool, err error) {
	v := t.current()
	allowed := func() bool { return t.p.config.Load().uploads() && t.ownsStore() }
	// NextUpload is the end of the uploaded records. If the local files begin there, none can go.
	if !allowed() || v.NextUpload() == v.FirstLocal() {
		return false, nil
	}
	expired, err := t.expiredLocally(v.NextUpload())
	start := expired.end
	if err != nil || start <= v.FirstLocal() {
		return false, err
	}
	listed := v.FirstLocal() // the listing has confirmed the offsets below this one
	for s, err := range t.servedSegments(ctx, v, listed, start) {
		if errors.Is(err, errMissingSegment) {
			return false, t.uploadAgain(ctx, listed, err)
		}
		if err != nil {
			return false, err
		}
		listed = v.EndOf(s.RemoteKey)
	}
	// The listing proves nothing if it came from the wrong bucket or directory.
	if err := t.verifyStore(ctx); err != nil {
		return false, err
	}
	// The manifest keeps the largest timestamp of the removed files, so that a lookup of a later time
	// need not ask the store.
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
	if t.current().LocalStart == start {
		t.p.logger().Info().Int64("first_offset", v.FirstLocal()).Int64("last_offset", start-1).Str("rule", expired.rule.local()).
			Msg("removed local files, whose records stay in the remote store")
	}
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

// uploadAgain handles a segment that is missing from the store at offset. If the local files have
// all records from there on, it ends the runs at offset, so that those records are uploaded again.
// If they do not, it returns the error missing.
//
// It also returns an error after it has ended the runs, so that a store that loses every object
// gets a backoff.
func (t *tiering) uploadAgain(ctx context.Context, offset int64, missing error) error {
	if offset < t.current().RemoteEnd() {
		return missing
	}
	if !t.ownsStore() {
		return nil // reads use the local files, and only the owner removes those
	}
	// Cut needs the keys to compute the size of the run that it shortens.
	listed, err := manifest.ListRemoteSegments(ctx, t.store, t.prefix)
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
