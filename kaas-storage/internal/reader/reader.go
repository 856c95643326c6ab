// Package reader reads the committed batches of a log without a claim, and without a write. It serves
// storage.Reader and kaas-log dump. DESIGN.md has its rules, under "Reading without a claim".
package reader

import (
	"context"
	"fmt"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Reader keeps nothing open between its calls, which may be concurrent.
type Reader struct {
	filesystem vfs.FS
	path       string

	mu   sync.Mutex
	last mark
	// logID is that of the first manifest with records. It points to "" if that had none.
	logID *string
}

// mark is the last batch that was read: its last offset, and the leader epoch that its manifest gave it.
type mark struct {
	offset int64
	epoch  logdir.Epoch
}

// New makes no file call.
func New(filesystem vfs.FS, path string) *Reader {
	return &Reader{filesystem: filesystem, path: path, last: mark{epoch: logdir.NoEpoch}}
}

// Bounds has the fields of storage.ReaderBounds, which documents them.
type Bounds struct {
	Start, LocalStart, End int64
	Tail, OpenTransaction  bool
}

// Bounds describes the log as it is now.
func (r *Reader) Bounds() (bounds Bounds, err error) {
	err = r.withView(func(v *view) (bool, error) {
		bounds = v.bounds()
		bounds.Tail, err = v.hasTail()
		return false, err
	})
	return bounds, err
}

// Read calls visit for the batches from an offset to Bounds.End, a run at a time. An error of visit
// ends it, and is returned as it is.
func (r *Reader) Read(ctx context.Context, from int64, visit func(*Run) error) error {
	var stopped error
	err := r.withView(func(v *view) (progressed bool, err error) {
		stopped = context.Cause(ctx)
		if stopped != nil {
			return false, nil
		}
		for run, err := range v.runs(from) {
			if err != nil {
				return progressed, err
			}
			stopped = visit(run)
			r.note(v.manifest, run.visited)
			if stopped == nil {
				stopped = context.Cause(ctx)
			}
			if stopped != nil {
				break
			}
			from, progressed = run.end, true
		}
		return progressed, nil
	})
	if err != nil {
		return err
	}
	return stopped
}

// maxAttempts bounds the views that may fail in a row. It ends the retries at real damage in a log
// that never stops changing.
const maxAttempts = 16

// withView calls use with a new view until it succeeds. A leader removes and truncates files at any
// time, but only after a new manifest, so a failure counts only if the same view repeats it.
func (r *Reader) withView(use func(*view) (progressed bool, err error)) error {
	var failed *view
	for attempts := 1; ; attempts++ {
		v, progressed := new(view), false
		err := v.load(r.filesystem, r.path)
		if err == nil {
			err = r.checkHistory(v.manifest)
		}
		if err == nil {
			progressed, err = use(v)
		}
		v.close()
		if progressed {
			failed, attempts = nil, 1
		}
		if err == nil || v.equals(failed) || attempts == maxAttempts {
			return err
		}
		failed = v
	}
}

func (r *Reader) note(m *manifest.Manifest, offset int64) {
	if offset < 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = mark{offset, m.LeaderEpochs.At(offset)}
}

// checkHistory compares the log's id and the last batch that was read with a manifest. Above its
// recovery point, a manifest may lack the batch's epoch, but it cannot have a later one.
func (r *Reader) checkHistory(m *manifest.Manifest) error {
	r.mu.Lock()
	if r.logID == nil && m.RecoveryPoint > 0 {
		r.logID = new(m.LogID)
	}
	last, id := r.last, r.logID
	r.mu.Unlock()
	// A log can lose its id, to an earlier release or with its manifest, but only a new log gets one.
	if id != nil && m.LogID != "" && m.LogID != *id {
		return fmt.Errorf("%w: another log has taken its place", logdir.ErrRewritten)
	}
	epoch := m.LeaderEpochs.At(last.offset)
	if epoch == logdir.NoEpoch || last.epoch == logdir.NoEpoch {
		return nil
	}
	if epoch > last.epoch || epoch < last.epoch && last.offset < m.RecoveryPoint {
		return fmt.Errorf("%w by a repair or a restore: offset %d had leader epoch %d, and now has %d", logdir.ErrRewritten, last.offset, last.epoch, epoch)
	}
	return nil
}
