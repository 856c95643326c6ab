package storage

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// The bounds of one remote segment.
const (
	maxUploadBytes = 128 << 20
	maxUploadFiles = 64
)

// uploadBytes is how many bytes must wait for an upload to become due by size.
func (c *Config) uploadBytes() int64 { return min(c.SegmentBytes, maxUploadBytes) }

// uploader copies the log to the remote store, one remote segment at a time. A remote segment is
// one object, and a run is a gapless series of them from one leadership. The manifest lists the
// runs, and an object is part of the log only if it is in one.
//
// An upload has three steps: prepare chooses its bytes and its key, put sends it, and uploadNext
// adds it to the manifest. The uploader needs no lock, because it is used only in a pass, which is
// one round of the partition's remote work (tiering.runPass), and passes do not overlap.
type uploader struct {
	p       *Partition
	tier    *tiering
	run     uint64  // the ID of the run that the next upload may continue; 0 for none
	pending *upload // not in the manifest yet, although its PUT may have been sent; or nil
}

// uploadNext uploads one remote segment if one is due, and commits it by adding it to the manifest.
// more asks the pass to call it again.
//
// The object is garbage until it is committed. After a failed PUT the upload stays pending, and is
// repeated with the same key and the same bytes. The key has this leader's epoch and a random run
// ID, so no other leader writes it. A key that was abandoned is never used again, because its
// DELETE may be in flight.
func (up *uploader) uploadNext(ctx context.Context) (more bool, err error) {
	enabled := up.p.config.Load().uploads()
	defer func() { up.tier.uploading.Store(up.pending != nil) }()
	// A pending upload is given up if uploads were disabled, or if it no longer continues the
	// remote part of the log, as when the log start has passed it.
	if up.pending != nil && !(enabled && up.tier.current().ContinuedBy(up.pending.key)) {
		up.abandonRun()
	}
	if !enabled {
		return false, nil
	}
	if up.pending == nil {
		up.pending, err = up.prepare(ctx)
		if up.pending == nil {
			return false, err // nil if no upload is due
		}
	}
	u := up.pending
	err = up.put(ctx, u)
	if !u.stored {
		return false, err // nil if the PUT was only deferred
	}
	// The log start and the settings can change during the PUT, so both are checked again with the
	// maintenance lock. v is a copy, which changeTiers writes to the manifest only if the function
	// returns true. Otherwise the upload stays pending for the next call to judge.
	continues := false
	err = up.tier.changeTiers(ctx, func(v *manifest.TierView) bool {
		continues = v.ContinuedBy(u.key) && up.p.config.Load().uploads()
		v.Add(u.key, u.index.Bytes())
		v.LastUpload = up.p.now().UnixMilli()
		return continues
	})
	if err == nil && continues {
		up.pending = nil
		up.run = u.key.Run
	}
	return true, err
}

// put sends the object, and sets u.stored once the store has confirmed it. A nil error does not
// mean success: put sends nothing while the rate limit defers the upload, or while this engine does
// not own the store, as on a copy of the volume (RemoteOptions.Owner). After a failure the next
// pass repeats the PUT, at least a second later.
func (up *uploader) put(ctx context.Context, u *upload) error {
	if u.stored || !up.tier.ownsStore() {
		return nil
	}
	if !up.p.engine.remote.admitUpload(u.index.Bytes()) {
		up.tier.nextPass = time.Now() // the next tick tries again
		return nil
	}
	batches := &uploadReader{ctx: ctx, p: up.p, parts: u.parts}
	err := up.tier.store.Put(ctx, up.tier.prefix+u.key.String(), u.body(batches))
	if err == nil {
		// A PUT to the wrong bucket or directory succeeds too. If it were committed, local
		// retention would remove records that the right store lacks.
		err = up.tier.verifyStore(ctx)
	}
	u.stored = err == nil
	if u.stored {
		return nil
	}
	if batches.err != nil || errors.Is(err, remote.ErrChecksum) {
		up.abandonRun() // the files no longer have these bytes
	}
	return fmt.Errorf("upload offsets %d to %d: %w", u.key.Base, u.key.End-1, err)
}

// abandonRun makes the next upload begin a new run, so that it gets a key that was never used.
func (up *uploader) abandonRun() {
	up.pending = nil
	up.run = 0
	// The abandoned object may still arrive in the store. Only a full sweep, which lists all of the
	// partition's objects, would find and delete it. So one is scheduled for when the PUT has
	// probably ended.
	if at := up.p.engine.remote.afterLatePuts(); at.Before(up.tier.sweeper.fullAt) {
		up.tier.sweeper.fullAt = at
	}
}

// prepare builds the next upload. It returns nil if none is due, and after an error.
func (up *uploader) prepare(ctx context.Context) (u *upload, err error) {
	bounds := up.p.PublishedOffsets()
	if due, err := up.due(ctx, bounds); err != nil || !due {
		return nil, err
	}
	// The upload ends at the last stable offset, but the markers that decide its transactions may
	// lie above that. After this sync every later leader has both the records and the markers, so
	// the object is right even if this leader has been fenced.
	if err := up.p.committer.syncTo(ctx, bounds.HighWatermark); err != nil {
		return nil, err
	}
	// Compaction checks this flag with the maintenance lock, just before it replaces files. The
	// flag is set with the same lock, so a compaction has either replaced its files before the
	// upload reads them, or gives up.
	err = up.tier.withManifest(ctx, func() error {
		up.tier.uploading.Store(true)
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = up.p.unlessReplaced(func() (err error) {
		u, err = up.build(ctx, bounds.LastStable)
		return err
	})
	return u, err
}

// due reports whether an upload should begin. That needs a record below the last stable offset that
// is not uploaded, and one of these triggers: enough bytes or files wait, the records have waited
// long enough, or local retention wants to remove their files.
//
// It has one side effect: before the first upload it writes the manifest; see markStoreInUse.
func (up *uploader) due(ctx context.Context, bounds Offsets) (bool, error) {
	v := up.tier.current()
	c := up.p.config.Load()
	waiting, err := up.tier.untieredBytes(v)
	if err != nil || v.NextUpload() >= bounds.LastStable || !up.tier.ownsStore() {
		return false, err
	}
	if !v.InUse {
		err := up.markStoreInUse(ctx)
		v = up.tier.current()
		if !v.InUse {
			return false, err
		}
	}
	// Bytes from the last stable offset on cannot be uploaded yet, so they do not count.
	if waiting >= c.uploadBytes() && bounds.LastStable < bounds.HighWatermark {
		unstable, err := up.tier.positionOf(bounds.LastStable)
		if err != nil {
			return false, err
		}
		waiting -= up.tier.bytesFrom(unstable)
	}
	files := segment.From(*up.p.segments.Load(), v.NextUpload())
	enoughBytes := waiting >= c.uploadBytes()
	enoughFiles := len(files) > maxUploadFiles && files[maxUploadFiles].Base <= bounds.LastStable
	if enoughBytes || enoughFiles {
		return true, nil
	}
	// The remaining triggers are Config.SegmentAge, RemoteOptions.CopyMaxAge (overdue) and local
	// retention. They apply only to the records below passEnd, which were stable when this pass
	// began. Otherwise a busy log with short time limits would be uploaded batch by batch.
	if v.NextUpload() >= up.tier.passEnd {
		return false, nil
	}
	segmentAgeReached := up.p.now().UnixMilli()-v.LastUpload >= c.SegmentAge.Milliseconds()
	if segmentAgeReached || up.tier.overdue() {
		return true, nil
	}
	if age := up.tier.localRetentionAge(); age >= 0 && up.p.CopyAge() > age {
		return true, nil
	}
	wanted, err := up.tier.expiredLocally(bounds.LastStable)
	return wanted.end > v.NextUpload(), err
}

// markStoreInUse gives the manifest its RemoteState, unless uploads were disabled meanwhile. That
// starts the time of Config.SegmentAge, and makes later leaders look for objects that were never
// committed.
func (up *uploader) markStoreInUse(ctx context.Context) error {
	return up.tier.changeTiers(ctx, func(v *manifest.TierView) bool {
		v.InUse = true
		v.LastUpload = up.p.now().UnixMilli()
		return up.p.config.Load().uploads()
	})
}

// nextKey returns the key of the next remote segment, without its end and timestamp. The key
// continues the last run if that is this uploader's run, and otherwise begins a run with a random
// ID.
func (up *uploader) nextKey(v manifest.TierView) manifest.RemoteKey {
	key := manifest.RemoteKey{Base: v.NextUpload(), Epoch: up.p.claim.Epoch}
	if last := v.LastRun(); last.ID == up.run {
		key.Run = last.ID
		key.Position = last.Bytes
	}
	for key.Run == 0 {
		var id [8]byte
		_, _ = rand.Read(id[:]) // never fails
		key.Run = binary.BigEndian.Uint64(id[:])
	}
	return key
}
