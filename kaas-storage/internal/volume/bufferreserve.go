package volume

import (
	"context"
	"errors"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// bufferReserveName cannot be a topic's name.
	bufferReserveName = ".kaas-reserve+buffers"
	// bufferReserveStep is how many bytes are added before the file is closed and measured again.
	// Other brokers add to it too, and an open file would keep its space after a release.
	bufferReserveStep = 4 << 20
	// bufferReserveInterval is the time between two checks of the file. It is also how long the
	// file is not written again after a release, so that takeovers can use the freed space.
	bufferReserveInterval = time.Minute
	// bufferReserveIdle is how long the file must keep its size before another broker continues it.
	bufferReserveIdle = 5 * time.Second
	// bufferReserveBackoff postpones the next check after the volume has refused to enlarge the file.
	bufferReserveBackoff = time.Hour
)

var errOtherWriter = errors.New("another broker is enlarging the reserve")

// bufferReserve is this broker's view of the file that reserves space for the write buffers of all
// brokers. A buffered record is durable in a journal, but takes no space in its segment yet. If its
// broker dies, a takeover must write the record from the journal, even on a full volume, and has no
// old copy in a segment to free in return. So a broker buffers only up to its share of the file.
//
// Like the reserve's other files, it is never read, so all brokers may write it without a fence. It
// only grows or is removed, and thus has no holes.
type bufferReserve struct {
	size     atomic.Int64              // of the file at the last check; 0 after a release
	brokers  atomic.Int64              // how many share the file
	released atomic.Pointer[time.Time] // when the file was last removed, or found to have shrunk

	// Only ReserveForBuffers uses the rest.
	checked time.Time // the next check is due bufferReserveInterval after this time
	end     *int64    // of the file, as this broker last saw or wrote it; nil before that
	grown   time.Time // when this broker last found the file at a size other than end
}

// hasOtherWriter records the file's size, and reports whether another broker may have changed it
// within bufferReserveIdle. This only saves bandwidth: brokers that continue the file at the same
// instant may still write the same bytes.
func (r *bufferReserve) hasOtherWriter(size int64) bool {
	if r.end == nil || *r.end != size {
		r.end = &size
		r.grown = time.Now()
	}
	return time.Since(r.grown) < bufferReserveIdle
}

func (r *bufferReserve) noteRelease() {
	r.released.Store(new(time.Now()))
	r.size.Store(0)
}

func (r *bufferReserve) justReleased() bool {
	at := r.released.Load()
	return at != nil && time.Since(*at) < bufferReserveInterval
}

// MayBuffer reports whether this process may have so many bytes in write buffers. There is no limit
// on a volume whose reserve is so small that it is only meant for manifests.
func (v *Volume) MayBuffer(bytes int64) bool {
	return !v.reserveCoversRecords() || bytes*max(v.buffers.brokers.Load(), 1) <= v.buffers.size.Load()
}

// ReserveForBuffers enlarges the buffer reserve toward each*brokers bytes, where each is the most
// that one broker buffers. Both reserves together stay within a third of the volume. Most calls do
// nothing, because the file is checked once in bufferReserveInterval, or when a broker joins. Calls
// must not overlap.
func (v *Volume) ReserveForBuffers(ctx context.Context, each, brokers int64) error {
	r := &v.buffers
	joined := r.brokers.Swap(brokers) < brokers
	if !v.reserveCoversRecords() || v.Full() || r.justReleased() {
		return nil
	}
	if !joined && time.Since(r.checked) < bufferReserveInterval {
		return nil
	}
	r.checked = time.Now()
	root, err := v.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	room := v.Usage().Total/3 - v.reserve.size
	wanted := min(each, room/brokers) * brokers
	// The steps are bounded, because the file system's client may keep reporting an old size. The two
	// extra ones are for a partial step, and for the check that finds the file complete.
	for steps := wanted/bufferReserveStep + 2; steps > 0 && err == nil && !r.justReleased(); steps-- {
		entry, failed := root.Stat(bufferReserveName)
		if failed != nil && !logdir.IsGone(failed) {
			return failed
		}
		previousSize := r.size.Swap(entry.Size)
		switch {
		case entry.Size < previousSize:
			// The file never shrinks, so another broker has released it.
			r.noteRelease()
		case entry.Size >= wanted, !v.Fits(2 * (wanted - entry.Size)):
			// The file is complete, or its missing part would take over half of the spare space.
			return nil
		default:
			err = v.growBufferReserve(ctx, root, wanted)
		}
	}
	if errors.Is(err, errOtherWriter) {
		r.checked = time.Time{} // the next call checks again
		return nil
	}
	if logdir.IsFull(err) {
		// The volume has less space than it reports, as under a quota. Producers need that space more,
		// and each attempt to take it can make their writes fail.
		r.noteRelease()
		r.checked = time.Now().Add(bufferReserveBackoff)
		return errors.Join(err, logdir.RemoveNames(root, []string{bufferReserveName}))
	}
	return logdir.NilIfGone(err)
}

// growBufferReserve creates the file if necessary, and adds one step toward the size wanted. It
// returns errOtherWriter instead if another broker seems to be doing that.
func (v *Volume) growBufferReserve(ctx context.Context, root vfs.Dir, wanted int64) error {
	file, err := root.Create(bufferReserveName)
	created := err == nil
	if errors.Is(err, fs.ErrExist) {
		file, err = root.OpenWrite(bufferReserveName)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	from, err := file.Size()
	if err != nil || from >= wanted {
		return err
	}
	if !created && v.buffers.hasOtherWriter(from) {
		return errOtherWriter
	}
	to := min(from+bufferReserveStep, wanted)
	// This broker's own step must not look like the work of another writer.
	v.buffers.end = &to
	v.buffers.grown = time.Time{}
	v.Space.Charge(to - from)
	return fillRandom(&pace.Writer{File: file, Pieces: &v.Bandwidth.WritePieces, Turn: v.Bandwidth.Background(ctx, bandwidth.Reserve)}, from, to)
}
