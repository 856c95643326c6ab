package logtool

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoteKey is the name of a remote segment, after its partition's prefix. Names sort by End, so a
// listing finds the segment of an offset.
type RemoteKey struct {
	End       int64 // exclusive
	Base      int64
	Position  int64         // bytes of the batches before it in its run
	Timestamp int64         // the largest, or the last append for transactions and records without one; ms since 1970
	Epoch     storage.Epoch // of the leader that has uploaded it
	Run       uint64        // the RemoteRun.ID of the series that it belongs to
}

// RemoteSegment is a segment that a listing has shown.
type RemoteSegment struct {
	RemoteKey

	Size int64 // of the object, in bytes
}

// RemoteState is what a manifest says about the remote store. Its size does not depend on the
// number of remote segments.
type RemoteState struct {
	// LocalStart is where the local files begin, unless the log start is higher.
	LocalStart int64 `json:"localStart"`
	// LastUpload is the time of the last upload, or of the start of tiering, in ms since 1970.
	LastUpload int64 `json:"lastUpload"`
	// Runs cover the offsets from the log start on, in order and without a gap. The end of the last
	// one is called the tiered end.
	Runs []RemoteRun `json:"runs,omitempty"`
	// Repaired is the offset after the last record that a repair has removed from the local files
	// and that the store still has. Reads below it use the store.
	Repaired int64 `json:"repaired,omitempty"`
	// Adopted is above the epochs that the store had when this log was restored, or its manifest
	// rebuilt. The leader normally deletes the objects that are in no run. But an object of an
	// epoch below Adopted may belong to another copy of the log, so it stays until the log start
	// has passed it.
	Adopted storage.Epoch `json:"adopted,omitempty"`
	// No record below the offset Evicted has a timestamp above EvictedMaxTimestamp, so a lookup of
	// a later time need not ask the store. Earlier releases drop both fields, and a repair can
	// outdate them, so they count only while the local files serve from Evicted on.
	Evicted             int64 `json:"evicted,omitempty"`
	EvictedMaxTimestamp int64 `json:"evictedMaxTimestamp,omitempty"`
	// LogStarts is the ascending history of the log start. It is kept if expired objects stay in the
	// store for a delay, to tell when that has passed. Earlier releases ignore it,
	// and drop it with their first manifest.
	LogStarts []PastLogStart `json:"logStarts,omitempty"`
}

// RemoteRun is a gapless series of remote segments from one leadership.
//
// A repair or a restore can cut a run inside its last segment. That segment's key keeps its old End,
// so it overlaps the next run, and a listing can show it after segments of that run.
type RemoteRun struct {
	ID           uint64 `json:"id,string"`
	First        int64  `json:"first"`
	End          int64  `json:"end"`          // exclusive
	Bytes        int64  `json:"bytes"`        // of its batches, including those that have expired
	MaxTimestamp int64  `json:"maxTimestamp"` // the largest RemoteKey.Timestamp
	// MarkerTimes says that the keys' timestamps include those of transaction markers. v0.0.10 and
	// earlier leave those out, and drop this field.
	MarkerTimes bool `json:"markerTimes,omitempty"`
}

// PastLogStart says that the log start had reached an offset by a time.
type PastLogStart struct {
	Offset int64 `json:"offset"`
	Time   int64 `json:"time"` // ms since 1970
}

// ReadRemoteState returns what a partition's manifest says of its remote segments, or nil if the
// partition does not use the remote store. It changes nothing.
//
// Errors: ErrNoManifest, ErrDeleted, ErrFutureVersion, *CorruptionError, *StorageError.
func ReadRemoteState(dir vfs.Dir) (*RemoteState, error) {
	_, m, err := manifest.ReadHighestOutline(dir)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return nil, fmt.Errorf("%s: %w", dir.Path(), storage.ErrNoManifest)
	}
	return describeRemoteState(m.Remote), nil
}

func describeRemoteState(s *manifest.RemoteState) *RemoteState {
	if s == nil {
		return nil
	}
	state := &RemoteState{
		LocalStart:          s.LocalStart,
		LastUpload:          s.LastUpload,
		Repaired:            s.Repaired,
		Adopted:             s.Adopted,
		Evicted:             s.Evicted,
		EvictedMaxTimestamp: s.EvictedMaxTimestamp,
	}
	for _, run := range s.Runs {
		state.Runs = append(state.Runs, RemoteRun(run))
	}
	for _, start := range s.LogStarts {
		state.LogStarts = append(state.LogStarts, PastLogStart(start))
	}
	return state
}

// String returns the object's name, without its partition's prefix.
func (k RemoteKey) String() string { return manifest.RemoteKey(k).String() }

// ParseRemoteKey accepts only what RemoteKey.String returns for a segment.
func ParseRemoteKey(name string) (RemoteKey, bool) {
	key, valid := manifest.ParseRemoteKey(name)
	return RemoteKey(key), valid
}

// ListRemoteSegments lists all segments of a partition by their End, including those that are no
// part of its log. It ignores other objects.
func ListRemoteSegments(ctx context.Context, store remote.Store, prefix string) (segments []RemoteSegment, err error) {
	listed, err := manifest.ListRemoteSegments(ctx, store, prefix)
	for _, s := range listed {
		segments = append(segments, describeSegment(s))
	}
	return segments, err
}

func describeSegment(s manifest.RemoteSegment) RemoteSegment {
	return RemoteSegment{RemoteKey: RemoteKey(s.RemoteKey), Size: s.Size}
}
