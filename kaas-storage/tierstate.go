package storage

import (
	"fmt"
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoteState is what a manifest says about the remote store. Its size does not depend on the
// number of remote segments.
type RemoteState struct {
	// LocalStart is where the local files begin, unless the log start is higher.
	LocalStart int64 `json:"localStart"`
	// LastUpload is the time of the last upload, or of the start of tiering, in ms since 1970.
	LastUpload int64 `json:"lastUpload"`
	// Runs cover the offsets from the log start to the tiered end, in order and without a gap.
	Runs []RemoteRun `json:"runs,omitempty"`
	// Repaired is the offset after the last record that a repair has removed from the local files
	// and that the store still has. Reads below it use the store.
	Repaired int64 `json:"repaired,omitempty"`
	// Adopted is above the epochs that the store had when this log was restored, or its manifest
	// rebuilt. Their keys may belong to another history, so they stay until the log start passes them.
	Adopted Epoch `json:"adopted,omitempty"`
	// No record below the offset Evicted has a timestamp above EvictedMaxTimestamp. Earlier releases
	// drop both fields, and a repair can outdate them, so they count only while local reads begin at
	// Evicted.
	Evicted             int64 `json:"evicted,omitempty"`
	EvictedMaxTimestamp int64 `json:"evictedMaxTimestamp,omitempty"`
}

// RemoteRun is a gapless series of remote segments from one leadership.
type RemoteRun struct {
	ID           uint64 `json:"id,string"`
	First        int64  `json:"first"`
	End          int64  `json:"end"`          // exclusive
	Bytes        int64  `json:"bytes"`        // of its batches, including those that have expired
	MaxTimestamp int64  `json:"maxTimestamp"` // the largest RemoteKey.Timestamp
}

// ReadRemoteState returns nil if the partition does not use the remote store. It changes nothing.
//
// Errors: ErrNoManifest, ErrDeleted, ErrFutureVersion, *CorruptionError, *StorageError.
func ReadRemoteState(dir vfs.Dir) (*RemoteState, error) {
	_, m, err := readHighestManifest(dir)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return nil, fmt.Errorf("%s: %w", dir.Path(), ErrNoManifest)
	}
	return m.Remote, nil
}

// tierView is the part of one manifest that says which tier has an offset. Its methods that change
// it copy the runs, which other views share.
type tierView struct {
	RemoteState

	logStart int64
	inUse    bool // the manifest has a RemoteState
}

func (m *manifest) tiers() tierView {
	if m.Remote == nil {
		return tierView{logStart: m.LogStart}
	}
	return tierView{RemoteState: *m.Remote, logStart: m.LogStart, inUse: true}
}

func (m *manifest) setTiers(v tierView) {
	m.LogStart, m.Remote = v.logStart, nil
	if v.inUse {
		m.Remote = &v.RemoteState
	}
}

// localStart is the first offset that needs a local file.
func (m *manifest) localStart() int64 { return m.tiers().localStart() }

// holds reports whether the object is part of the log.
func (m *manifest) holds(k RemoteKey) bool { return m.tiers().holds(k) }

func (m *manifest) pruneRuns() {
	if v := m.tiers(); v.inUse {
		v.Runs = v.runsFrom(v.logStart)
		m.setTiers(v)
	}
}

func (v tierView) localStart() int64 { return max(v.logStart, v.LocalStart) }

// remoteEnd is the offset from which reads use the local files.
func (v tierView) remoteEnd() int64 { return max(v.LocalStart, v.Repaired) }

// needsStore reports whether only the store has some records.
func (v tierView) needsStore() bool { return v.logStart < v.remoteEnd() }

// maxTimestampBelow is an upper bound for the timestamps from the log start to a tiered offset.
func (v tierView) maxTimestampBelow(end int64) int64 {
	newest := batch.NoTimestamp
	for _, run := range v.Runs {
		if max(run.First, v.logStart) < end {
			newest = max(newest, run.MaxTimestamp)
		}
	}
	if end == v.Evicted {
		return min(newest, v.EvictedMaxTimestamp)
	}
	return newest
}

// evict moves the local start past files whose timestamps are at most newest.
func (v *tierView) evict(start, newest int64) {
	newest = max(newest, v.maxTimestampBelow(v.remoteEnd()))
	v.LocalStart = start
	v.Evicted, v.EvictedMaxTimestamp = v.remoteEnd(), newest
}

// nextUpload is the tiered end, or the log start if nothing is tiered.
func (v tierView) nextUpload() int64 { return max(v.logStart, v.lastRun().End) }

func (v tierView) lastRun() RemoteRun {
	if len(v.Runs) == 0 {
		return RemoteRun{}
	}
	return v.Runs[len(v.Runs)-1]
}

// runsFrom returns the runs that end above offset.
func (v tierView) runsFrom(offset int64) []RemoteRun {
	return v.Runs[sort.Search(len(v.Runs), func(i int) bool { return v.Runs[i].End > offset }):]
}

func (v tierView) holds(k RemoteKey) bool {
	return k.End > v.logStart && slices.ContainsFunc(v.runsFrom(k.Base), func(r RemoteRun) bool { return r.ID == k.Run })
}

// serves reports whether k is the object to read offset from.
func (v tierView) serves(k RemoteKey, offset int64) bool {
	runs := v.runsFrom(offset)
	return len(runs) > 0 && runs[0].ID == k.Run && k.Base <= offset && offset < k.End
}

// endOf is where the next segment after a held one begins. That is below k.End if the run was cut.
func (v tierView) endOf(k RemoteKey) int64 {
	return min(k.End, v.runsFrom(max(k.Base, v.logStart))[0].End)
}

// continuedBy reports whether the segment can be added.
func (v tierView) continuedBy(k RemoteKey) bool {
	if len(v.Runs) == 0 {
		return k.Base <= v.logStart && v.logStart < k.End
	}
	return k.Base == v.lastRun().End
}

// add appends a segment with size bytes of batches.
func (v *tierView) add(k RemoteKey, size int64) {
	v.Runs = slices.Clone(v.Runs)
	if v.lastRun().ID != k.Run {
		v.Runs = append(v.Runs, RemoteRun{ID: k.Run, First: k.Base})
	}
	run := &v.Runs[len(v.Runs)-1]
	run.End, run.Bytes, run.MaxTimestamp = k.End, k.Position+size, max(run.MaxTimestamp, k.Timestamp)
}

// cut ends the runs at an offset. A key does not say how large its batches are, so the last listed
// segment of a shortened run is not counted: retention by size then keeps more, never less.
func (v *tierView) cut(end int64, listed []RemoteSegment) {
	v.Runs = slices.DeleteFunc(slices.Clone(v.Runs), func(r RemoteRun) bool { return r.First >= end })
	if v.lastRun().End <= end {
		return
	}
	run := &v.Runs[len(v.Runs)-1]
	run.End, run.Bytes = end, 0
	for _, s := range listed {
		if s.Run == run.ID && s.Base <= end {
			run.Bytes = max(run.Bytes, s.Position)
		}
	}
}

// possible wants each offset that has no local file in a run.
func (v tierView) possible(recoveryPoint int64) bool {
	next := v.logStart
	for i, r := range v.Runs {
		if r.ID == 0 || r.First < 0 || r.First > next || i > 0 && r.First < next || r.End <= next || r.Bytes < 0 {
			return false
		}
		next = r.End
	}
	return v.LocalStart >= 0 && v.remoteEnd() <= next && next <= recoveryPoint
}
