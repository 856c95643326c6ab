package storage

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// This file builds one remote segment from local files; see tiering for the terms. uploader.build
// verifies the batches, chooses where the object ends, and computes its index and checksum. An
// uploadReader reads the batches for that, and later again as the body of the PUT.

// upload is an object for the store. Its batches stay in the files, which are read twice: to check
// them and build the index, and to send them. A mirror's fillers are left out.
type upload struct {
	key    manifest.RemoteKey // its End and Timestamp advance while batches are added
	parts  []uploadPart
	index  object.Index
	aborts int       // abort markers among the batches
	sum    hash.Hash // MD5 of the object
	suffix []byte    // what follows the batches in the object: the index and the recovery data
	stored bool      // the store has confirmed the PUT
}

// uploadPart is the whole batches of one log file between the byte positions from and to.
type uploadPart struct {
	segment  *segment.Segment
	from, to int64
}

func (u *upload) body(batches io.Reader) remote.Body {
	size := u.index.Bytes() + int64(len(u.suffix))
	return remote.Body{Reader: io.MultiReader(batches, bytes.NewReader(u.suffix)), Size: size, MD5: [md5.Size]byte(u.sum.Sum(nil))}
}

// build describes the next remote segment, which ends at or below the offset limit. It returns nil
// if there is nothing to upload, or if the log start has passed that segment.
func (up *uploader) build(ctx context.Context, limit int64) (*upload, error) {
	// The segments are loaded before the view (tier.current), which has the log start and says what
	// is uploaded. Retention changes the view before it removes segments, so the list has every
	// file from the view's log start on.
	segments := *up.p.segments.Load()
	key := up.nextKey(up.tier.current())
	key.End = key.Base
	key.Timestamp = batch.NoTimestamp
	u := &upload{key: key, index: object.Index{Base: key.Base}, sum: md5.New()}
	modified := int64(0)
	for _, s := range segment.From(segments, key.Base) {
		end := min(s.End.Load(), limit)
		if end <= u.key.End {
			continue
		}
		err := up.addFile(ctx, u, s, end)
		// Damage after some intact batches only ends this upload, so that those batches reach the
		// store. The next upload begins at the damage, and reports it.
		if err != nil && (u.key.End == key.Base || !errors.As(err, new(*CorruptionError))) {
			return nil, err
		}
		modified = s.Modified.Load()
		// If the upload ends below end, it is full or has met damage.
		if u.key.End < end || len(u.parts) == maxUploadFiles {
			break
		}
	}
	// Retention judges the object by its key's timestamp. If no record has one, the time of the last
	// file's modification stands in.
	if u.key.Timestamp < 0 {
		u.key.Timestamp = max(modified, 0)
	}
	if err := up.p.enterVolume(); err != nil {
		return nil, err
	}
	aborted, err := up.p.AbortedIn(u.key.Base, u.key.End)
	up.p.volume.Leave()
	v := up.tier.current() // after AbortedIn, which leaves out what the log start has passed
	if err != nil || u.key.End == u.key.Base || !v.ContinuedBy(u.key) {
		return nil, err
	}
	for _, a := range aborted {
		u.index.Aborted = append(u.index.Aborted, object.Aborted(a))
	}
	data, err := up.recoveryData(v, u)
	if err != nil {
		return nil, err
	}
	u.index.Extend(u.key.End)
	u.suffix = u.index.Suffix(data)
	u.sum.Write(u.suffix)
	return u, nil
}

// addFile adds the batches of s that are below end, until the upload is full.
func (up *uploader) addFile(ctx context.Context, u *upload, s *segment.Segment, end int64) error {
	defer up.p.doneWith(s)
	part, at, err := up.partFrom(s, u.key.End)
	if err != nil {
		return err
	}
	reader := uploadReader{ctx: ctx, p: up.p, parts: []uploadPart{part}, hashing: up.p.engine.remote.hashing}
	// The token limits how many uploads compute checksums at once, which leaves cores to requests.
	reader.hashing <- struct{}{}
	defer func() { <-reader.hashing }()
	// The reader has a copy of the whole part. From here on, part covers only the accepted batches.
	part.to = part.from
	defer func() { u.parts = append(u.parts, part) }()
	for u.key.End < end {
		b, err := reader.next()
		if err == nil && b != nil {
			err = s.CheckBatch(b, reader.unread, at, up.p.loader.epochAt)
		}
		switch {
		case err != nil:
			return err
		case s.Compacted() && (b == nil || b.BaseOffset() >= end):
			// Compaction has removed the remaining batches below end.
			u.key.End = end
			return nil
		case b == nil, !u.continuedBy(b, end):
			return s.Corrupt(part.to, fmt.Sprintf("no batch holds offset %d", u.key.End))
		case !u.add(b, s): // the upload is full
			return nil
		}
		at = at.After(b)
		part.to = at.Position
	}
	return nil
}

// continuedBy reports whether the offsets of an intact batch follow the upload and stay below end.
// Only the first batch may begin earlier, because the log start can be inside it.
func (u *upload) continuedBy(b batch.Batch, end int64) bool {
	return b.LastOffset() < end && (b.BaseOffset() >= u.key.End || u.key.End == u.key.Base)
}

// add appends a batch of s to the upload. It reports false, and adds nothing, if the upload is
// full: it has reached its limit of bytes, or of the aborted transactions that its index lists.
func (u *upload) add(b batch.Batch, s *segment.Segment) bool {
	size := u.index.Bytes()
	tooLarge := size > 0 && size+int64(len(b)) > maxUploadBytes // a first batch may have any size
	if tooLarge || u.aborts == object.MaxAborts {
		return false
	}
	u.key.End = b.LastOffset() + 1
	if b.Filler() {
		return true
	}
	timestamp := segment.RecordTimestamp(b)
	u.index.Add(b, u.key.End, timestamp)
	u.sum.Write(b)
	if marker, _ := producers.MarkerOf(b); marker != nil && !marker.Commit {
		u.aborts++
	}
	// Records without a timestamp count as written when their file was last modified. Otherwise
	// retention would judge them by the other records of the object, which may be older.
	if timestamp < 0 && !b.Control() && b.Count() > 0 {
		timestamp = s.Modified.Load()
	}
	if b.Transactional() || b.Control() {
		timestamp = max(timestamp, s.Modified.Load()) // see segment.Segment.Expired
	}
	u.key.Timestamp = max(u.key.Timestamp, timestamp)
	return true
}

// partFrom returns the readable batches of s that end above offset, and the place of the first.
func (up *uploader) partFrom(s *segment.Segment, offset int64) (part uploadPart, at segment.Place, err error) {
	part = (uploadPart{segment: s, to: s.Committed.Load()})
	if offset <= s.Base {
		return part, s.Start(), nil
	}
	if err := up.p.enterVolume(); err != nil {
		return part, at, err
	}
	defer up.p.volume.Leave()
	file, err := s.Log.Acquire()
	if err != nil {
		return part, at, s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	at, _, err = s.Locate(file, offset)
	if errors.Is(err, io.EOF) {
		return uploadPart{segment: s}, at, nil
	}
	part.from = at.Position
	return part, at, err
}

// uploadReader reads the batches of parts. It holds a permit of the volume only during a file call,
// so a slow store delays nothing else.
type uploadReader struct {
	ctx     context.Context
	p       *Partition
	parts   []uploadPart  // that are not begun
	hashing chan struct{} // remoteTier.hashing if the caller has a token, which fill frees during I/O

	part           uploadPart  // what is left to read of the current one
	buffer, unread []byte      // unread is the rest of buffer that next has not returned
	unsent         batch.Batch // the rest of the batch that Read is copying
	err            error       // of Read
}

// next returns the next batch, or nil after the last one. The batch is valid until the next call.
// Unless it ends its part, unread then has the header that follows it.
func (r *uploadReader) next() (batch.Batch, error) {
	for {
		b, rest, err := batch.Next(r.unread)
		left := r.part.to - r.part.from
		// missing is how many bytes the next batch lacks. Without its header, that is at least one.
		// It is negative if only a part of the following header is missing.
		missing := int64(1)
		if len(r.unread) >= batch.HeaderSize {
			missing = segment.BatchSize(r.unread) - int64(len(r.unread))
		}
		switch {
		case err == nil && (len(rest) >= batch.HeaderSize || left == 0):
			r.unread = rest
			return b, nil
		case err == nil, errors.Is(err, batch.ErrTruncated) && missing <= left:
			wanted := max(missing+batch.HeaderSize, segment.ReadChunk-int64(len(r.unread)))
			if err := r.fill(min(wanted, left)); err != nil {
				return nil, err
			}
		case len(r.unread) > 0:
			return nil, r.part.segment.ReadFailed(r.part.from-int64(len(r.unread)), batch.ErrMalformed)
		case len(r.parts) == 0:
			return nil, nil
		default:
			r.part, r.parts = r.parts[0], r.parts[1:]
		}
	}
}

// fill reads the next size bytes of the current part, and appends them to unread.
func (r *uploadReader) fill(size int64) error {
	if r.hashing != nil {
		<-r.hashing
		defer func() { r.hashing <- struct{}{} }()
	}
	kept := len(r.unread)
	r.buffer = slices.Grow(append(r.buffer[:0], r.unread...), int(size))[:kept+int(size)]
	part := r.part
	into := r.buffer[kept:]
	r.unread = r.buffer
	r.part.from = part.from + size
	v := r.p.volume
	return v.Bandwidth.ReadPieces.Read(v.Bandwidth.Background(r.ctx, bandwidth.Upload), into, part.from, func(piece []byte, at int64) error {
		ctx, cancel := context.WithTimeoutCause(r.ctx, r.p.engine.options.IODeadline, ErrStalled)
		defer cancel()
		return r.p.engine.blocking(ctx, v, func() error {
			// After the last piece of a part, its file can be closed.
			if at+int64(len(piece)) == part.to {
				defer r.p.doneWith(part.segment)
			}
			return part.segment.Log.ReadFull(piece, at)
		})
	})
}

// Read returns the bytes of the batches as the object has them, without fillers.
func (r *uploadReader) Read(p []byte) (n int, err error) {
	for n < len(p) && r.err == nil {
		if len(r.unsent) == 0 {
			r.unsent, r.err = r.next()
			if r.unsent == nil {
				return n, cmp.Or(r.err, io.EOF)
			}
			if r.unsent.Filler() {
				r.unsent = nil
			}
		}
		copied := copy(p[n:], r.unsent)
		n += copied
		r.unsent = r.unsent[copied:]
	}
	return n, r.err
}

// recoveryData encodes what an object stores for the recovery of a lost or restored log: a manifest
// of the log as if it ended with this upload. It must be called before Index.Extend, because it
// takes the end of the source's last batch from the index, and Extend can move that end past
// fillers.
func (up *uploader) recoveryData(v manifest.TierView, u *upload) ([]byte, error) {
	end := u.key.End
	m := &manifest.Manifest{Epoch: up.p.claim.Epoch, OwnFirst: end, RecoveryPoint: end, RecoverySegment: end}
	m.LeaderEpochs, m.Mirror = up.p.history(end)
	// The mirror state is that of the log end, so it is cut back to the end of the upload.
	m.Mirror.FillersEnd = min(m.Mirror.FillersEnd, end)
	if m.Mirror.LastEnd > end {
		m.Mirror.LastEpoch, m.Mirror.LastEnd = m.LeaderEpochs.Last(), u.index.End()
	}
	// v is a copy. It is changed to describe a log that is wholly in the store, this upload
	// included.
	v.Add(u.key, u.index.Bytes())
	v.LocalStart = end
	v.Repaired = 0
	v.LogStarts = nil // a repair may lower the log start, which would make the history wrong
	m.SetTiers(v)
	encoded, err := m.Encode()
	if err != nil {
		return nil, err
	}
	return json.Marshal(recovery.ObjectData{Description: up.p.Config().Remote.Description, Manifest: encoded})
}
