package segment

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// present is how many of the committed bytes the open log file has. Committed is never lowered to
// it: the lost end of a compacted file would look like a legal gap.
func (s *Segment) present() int64 { return s.Committed.Load() - s.Log.lacking.Load() }

// truncation returns a *CorruptionError if the file was too short when it was opened.
func (h *File) truncation() error {
	if lacking := h.lacking.Load(); lacking > 0 {
		return h.truncated(h.counted-lacking, h.counted)
	}
	return nil
}

func (h *File) truncated(size, want int64) error {
	cause := fmt.Sprintf("the file is truncated: it has %d of %d bytes", size, want)
	return &logdir.CorruptionError{Dir: h.dir.Path(), File: h.Name.String(), Offset: size, Cause: cause}
}

// assumeLength takes the length from the manifest. The first open checks it.
func (h *File) assumeLength(size int64) {
	h.counted = size
	h.assumed.Store(size > 0)
}

// noteLength keeps a short file unchecked, so that the next open notices if it has been restored.
func (h *File) noteLength(size int64) {
	h.lacking.Store(max(h.counted-size, 0))
	h.assumed.Store(size < h.counted)
}

// CheckLength is for a caller that passes the file on without opening it. It returns a
// *CorruptionError if the file is shorter than the manifest says.
func (h *File) CheckLength() error {
	if !h.assumed.Load() {
		return nil
	}
	stat, err := logdir.StatAtLeast(h.dir, h.Name, h.counted)
	switch {
	case err != nil:
		return &logdir.StorageError{Op: "measure", Path: h.dir.Path() + "/" + h.Name.String(), Err: err}
	case stat.Size < h.counted:
		return h.truncated(stat.Size, h.counted)
	}
	return nil
}
