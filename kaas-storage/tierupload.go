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

// uploadBytes is how much must wait to make an upload due.
func (c *Config) uploadBytes() int64 { return min(c.SegmentBytes, maxUploadBytes) }

// uploader copies the log to the store, one segment at a time. Only a pass uses it.
type uploader struct {
	p       *Partition
	tier    *tiering
	run     uint64  // that the next upload may continue; 0 for none
	pending *upload // whose PUT may have been sent, and which is not committed
}

// uploadNext uploads and commits one segment, if one is due.
//
// The object is garbage until the manifest names it, and a PUT is repeated with the same bytes. Its
// key has this leader's epoch and a random run, so no other leader writes it. A key that was abandoned
// is never used again, because its DELETE may be in flight.
func (up *uploader) uploadNext(ctx context.Context) (more bool, err error) {
	enabled := up.p.config.Load().uploads()
	defer func() { up.tier.uploading.Store(up.pending != nil) }()
	if up.pending != nil && !(enabled && up.tier.current().ContinuedBy(up.pending.key)) {
		up.abandonRun()
	}
	if !enabled {
		return false, nil
	}
	if up.pending == nil {
		if up.pending, err = up.prepare(ctx); up.pending == nil {
			return false, err
		}
	}
	u := up.pending
	if err := up.put(ctx, u); !u.stored {
		return false, err
	}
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

// put sends the object, unless the store has confirmed it or the rate limit defers it. After a
// failure the next pass repeats it, at least a second later.
func (up *uploader) put(ctx context.Context, u *upload) error {
	if u.stored || !up.tier.ownsStore() {
		return nil
	}
	if !up.p.engine.remote.admitUpload(u.index.Bytes()) {
		up.tier.nextPass = time.Now()
		return nil
	}
	batches := &uploadReader{ctx: ctx, p: up.p, parts: u.parts}
	err := up.tier.store.Put(ctx, up.tier.prefix+u.key.String(), u.body(batches))
	if err == nil {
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
	if at := up.p.engine.remote.afterLatePuts(); at.Before(up.tier.sweeper.fullAt) {
		up.tier.sweeper.fullAt = at
	}
}

// prepare returns nil if no upload is due.
func (up *uploader) prepare(ctx context.Context) (u *upload, err error) {
	bounds := up.p.SettledOffsets()
	if due, err := up.due(ctx, bounds); err != nil || !due {
		return nil, err
	}
	// After this sync every later leader has these records and their markers, so the object is
	// right even if this leader has been deposed.
	if err := up.p.committer.syncTo(ctx, bounds.HighWatermark); err != nil {
		return nil, err
	}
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

// due also gives the manifest its RemoteState when the first records wait. That starts the
// time of Config.SegmentAge, and makes later leaders look for objects that were never committed.
func (up *uploader) due(ctx context.Context, bounds Offsets) (bool, error) {
	v := up.tier.current()
	c := up.p.config.Load()
	waiting, err := up.tier.untieredBytes(v)
	if err != nil || v.NextUpload() >= bounds.LastStable || !up.tier.ownsStore() {
		return false, err
	}
	if !v.InUse {
		err := up.tier.changeTiers(ctx, func(v *manifest.TierView) bool {
			v.InUse, v.LastUpload = true, up.p.now().UnixMilli()
			return up.p.config.Load().uploads()
		})
		v = up.tier.current()
		if !v.InUse {
			return false, err
		}
	}
	if waiting >= c.uploadBytes() && bounds.LastStable < bounds.HighWatermark {
		unstable, err := up.tier.positionOf(bounds.LastStable)
		if err != nil {
			return false, err
		}
		waiting -= up.tier.bytesFrom(unstable)
	}
	files := segment.From(*up.p.segments.Load(), v.NextUpload())
	switch {
	case waiting >= c.uploadBytes(), len(files) > maxUploadFiles && files[maxUploadFiles].Base <= bounds.LastStable:
		return true, nil
	case v.NextUpload() >= up.tier.passEnd:
		return false, nil // or a busy log with short times would be uploaded batch by batch
	case up.p.now().UnixMilli()-v.LastUpload >= c.SegmentAge.Milliseconds(), up.tier.overdue():
		return true, nil
	}
	if age := up.tier.localRetentionAge(); age >= 0 && up.p.CopyAge() > age {
		return true, nil
	}
	wanted, err := up.tier.localRetentionStart(bounds.LastStable)
	return wanted > v.NextUpload(), err
}

// nextKey returns the key of the next segment, without its end and timestamp.
func (up *uploader) nextKey(v manifest.TierView) RemoteKey {
	key := RemoteKey{Base: v.NextUpload(), Epoch: up.p.claim.Epoch}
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
