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
	// bufferReserveInterval is the time between two checks of the file. For as long after a release,
	// its space is left to takeovers.
	bufferReserveInterval = time.Minute
	// bufferReserveIdle is how long the file must keep its size before another broker continues it.
	bufferReserveIdle = 5 * time.Second
)

var errOtherWriter = errors.New("another broker is enlarging the reserve")

// bufferReserve is the part of the reserve that covers the write buffers of all brokers. A buffered
// record has no space in its segment yet, so the takeover that replays it frees none. A broker
// buffers only up to its share of the file.
//
// Like the reserve's other files, it is never read, so all brokers may write it without a fence. It
// only grows or is removed, and thus has no holes.
type bufferReserve struct {
	size     atomic.Int64
	brokers  atomic.Int64
	released atomic.Pointer[time.Time]

	// Only ReserveForBuffers uses the rest.
	checked time.Time
	end     *int64    // of the file, as this broker last saw or wrote it; nil before that
	grown   time.Time // when it last found another end
}

// hasOtherWriter only saves bandwidth: brokers that continue the file at the same instant may still
// write the same bytes.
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

// MayBuffer reports whether this process may have so many bytes in write buffers.
func (v *Volume) MayBuffer(bytes int64) bool {
	return !v.reserveCoversRecords() || bytes*max(v.buffers.brokers.Load(), 1) <= v.buffers.size.Load()
}

// ReserveForBuffers enlarges the reserve by the buffers of that many brokers, up to a third of the
// volume in all. Most calls do nothing. They must not overlap.
func (v *Volume) ReserveForBuffers(ctx context.Context, each, brokers int64) error {
	r := &v.buffers
	joined := r.brokers.Swap(brokers) < brokers
	if !v.reserveCoversRecords() || v.Full() || r.justReleased() || (!joined && time.Since(r.checked) < bufferReserveInterval) {
		return nil
	}
	r.checked = time.Now()
	root, err := v.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	wanted := min(each, (v.Usage().Total/3-v.reserve.size)/brokers) * brokers
	// The steps are counted, because a client may keep reporting an old size.
	for steps := wanted/bufferReserveStep + 2; steps > 0 && err == nil && !r.justReleased(); steps-- {
		entry, failed := root.Stat(bufferReserveName)
		switch {
		case failed != nil && !logdir.IsGone(failed):
			return failed
		case entry.Size < r.size.Swap(entry.Size): // by another broker
			r.noteRelease()
		case entry.Size >= wanted, !v.Fits(2 * (wanted - entry.Size)):
			return nil
		default:
			err = v.growBufferReserve(ctx, root, wanted)
		}
	}
	if errors.Is(err, errOtherWriter) {
		r.checked = time.Time{}
		return nil
	}
	if logdir.IsFull(err) { // under a quota, whose last space producers need more
		r.noteRelease()
		r.checked = time.Now().Add(time.Hour) // each attempt can make their writes fail
		return errors.Join(err, logdir.RemoveNames(root, []string{bufferReserveName}))
	}
	return logdir.NilIfGone(err)
}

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
	v.buffers.end = &to
	v.buffers.grown = time.Time{}
	v.Space.Charge(to - from)
	return fillRandom(&pace.Writer{File: file, Pieces: &v.Bandwidth.WritePieces, Turn: v.Bandwidth.Background(ctx, bandwidth.Reserve)}, from, to)
}
