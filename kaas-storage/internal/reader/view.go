package reader

import (
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// view is a log as one manifest describes it. After an error of load, it has what was found so far.
type view struct {
	dir      vfs.Dir
	names    *logdir.Listing
	manifest *manifest.Manifest
	replaced bool // the listed manifest was replaced while it was read
	segments []*segment.Segment
	readSize int64 // of the next run in bytes; see cursor.read
}

func (v *view) load(filesystem vfs.FS, path string) error {
	dir, err := filesystem.OpenDir(path)
	if err != nil {
		return err
	}
	v.dir = dir
	v.names, v.manifest, err = manifest.ReadHighest(dir)
	switch {
	case err != nil:
		v.replaced = logdir.IsGone(err)
		return err
	case v.names.HighestClaim() == logdir.ClaimDeleted:
		return fmt.Errorf("%s: %w", dir.Path(), logdir.ErrDeleted)
	case v.manifest == nil:
		return v.names.NoManifest(dir)
	}
	return recovery.MissedManifest(dir, v.names, v.manifest.Epoch)
}

// relist replaces the first listing, which can lack files that the manifest counts.
func (v *view) relist() (err error) {
	v.names, err = logdir.List(v.dir)
	return err
}

// findSegments places the files as a takeover would that found no tail. So they end at the recovery
// point, and each file and transaction index below it is required.
func (v *view) findSegments() (err error) {
	if err := v.relist(); err != nil {
		return err
	}
	closed := manifest.Successor(v.manifest, v.manifest.Epoch+1)
	v.segments, err = manifest.PlaceSegments(v.dir, closed, v.names)
	return err
}

func (v *view) close() {
	for _, s := range v.segments {
		s.Close()
	}
	v.segments = nil
	if v.dir != nil {
		_ = v.dir.Close()
	}
}

// equals reports whether nothing has changed since an earlier view, which may be nil.
func (v *view) equals(earlier *view) bool {
	return earlier != nil && !v.replaced && reflect.DeepEqual(v.names, earlier.names) && reflect.DeepEqual(v.manifest, earlier.manifest)
}

// bounds lacks Tail, which needs file calls.
func (v *view) bounds() Bounds {
	m := v.manifest
	b := Bounds{Start: m.LogStart, LocalStart: max(m.LogStart, m.Tiers().RemoteEnd()), End: m.RecoveryPoint}
	for _, p := range m.Producers {
		if first := p.TransactionState().Start; first >= 0 {
			b.End, b.OpenTransaction = min(b.End, max(first, b.Start)), true
		}
	}
	return b
}

// hasTail reports whether acknowledged records may follow the recovery point. It lists the directory
// last: if a new leader has cut the tail meanwhile, that leader's files are there.
func (v *view) hasTail() (bool, error) {
	m := v.manifest
	if m.Journal != nil {
		return true, nil
	}
	later := m.OwnFirst
	if last, found := m.LastSegment(); found {
		later = last + 1
		if grown, err := v.hasBatchAt(last, m.Recovery.ValidBytes); grown || err != nil {
			return grown, err
		}
	}
	if err := v.relist(); err != nil {
		return false, err
	}
	moved, newer := v.names.Moved != nil, v.names.Bases(m.Epoch, later, math.MaxInt64)
	return moved || v.names.Written > m.Epoch || len(newer) > 0, nil //nolint:nilerr // Moved is a state of the log
}

// hasBatchAt tells a batch from the zeros that a leader writes ahead.
func (v *view) hasBatchAt(base, position int64) (bool, error) {
	name := logdir.SegmentName{Base: base, Epoch: v.manifest.Epoch, Suffix: logdir.LogSuffix}
	file, err := logdir.OpenDirect(v.dir, name.String())
	if logdir.IsGone(err) { // expected if all records were deleted; otherwise the manifest is outdated
		return v.manifest.RecoveryPoint > v.manifest.FirstLocal(), nil
	}
	if err != nil {
		return false, err
	}
	defer file.Close()
	header := make([]byte, batch.HeaderSize)
	if _, err := file.ReadAt(header, position); err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	return slices.Max(header) > 0, nil
}
