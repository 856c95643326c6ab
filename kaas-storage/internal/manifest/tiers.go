package manifest

import (
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// A tiered log has its offsets in two tiers, which overlap:
//
//	LogStart           RemoteEnd             NextUpload (the tiered end)
//	|------------------|---------------------|----------------------->
//	| read from store  | local and uploaded  | local only
//
// RemoteEnd is the local start, unless a repair has removed local records above that. To evict is
// to raise the local start, so that local files whose records the store has can be removed.
//
// A remote segment is one object in the store. The manifest has only the runs, and a listing of the
// store finds their segments: each object's name, its RemoteKey, has its offsets, its run, and its
// byte position in that run. For example, a run with First 0, End 300 and Bytes 12000 may have
// these segments:
//
//	Base  End  Position  bytes of batches
//	0     100  0         4000
//	100   200  4000      5000
//	200   300  9000      3000
//
// No key has the last column. It follows from the next key, or from the run's Bytes for the last
// segment.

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
	Adopted logdir.Epoch `json:"adopted,omitempty"`
	// No record below the offset Evicted has a timestamp above EvictedMaxTimestamp, so a lookup of
	// a later time need not ask the store. Earlier releases drop both fields, and a repair can
	// outdate them, so they count only while Evicted equals TierView.RemoteEnd.
	Evicted             int64 `json:"evicted,omitempty"`
	EvictedMaxTimestamp int64 `json:"evictedMaxTimestamp,omitempty"`
	// LogStarts is the ascending history of the log start. It is kept if expired objects stay in the
	// store for a delay, to tell when that has passed; see logstarts.go. Earlier releases ignore it,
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

// TierView is the part of one manifest that says which tier has an offset. Its methods that change
// it copy the runs, which other views share.
type TierView struct {
	RemoteState

	LogStart int64
	InUse    bool // the manifest has a RemoteState
}

// Tiers returns the log start and the remote state.
func (m *Manifest) Tiers() TierView {
	if m.Remote == nil {
		return TierView{LogStart: m.LogStart}
	}
	return TierView{RemoteState: *m.Remote, LogStart: m.LogStart, InUse: true}
}

// SetTiers replaces the log start and the remote state.
func (m *Manifest) SetTiers(v TierView) {
	m.LogStart = v.LogStart
	m.Remote = nil
	if v.InUse {
		m.Remote = &v.RemoteState
	}
}

// FirstLocal is the first offset that needs a local file.
func (m *Manifest) FirstLocal() int64 { return m.Tiers().FirstLocal() }

// Contains reports whether the object is part of the log.
func (m *Manifest) Contains(k RemoteKey) bool { return m.Tiers().Contains(k) }

// PruneRuns forgets the runs that end at or below the log start.
func (m *Manifest) PruneRuns() {
	if v := m.Tiers(); v.InUse {
		v.Runs = v.RunsFrom(v.LogStart)
		m.SetTiers(v)
	}
}

// FirstLocal is the first offset that needs a local file.
func (v TierView) FirstLocal() int64 { return max(v.LogStart, v.LocalStart) }

// RemoteEnd is the offset from which reads use the local files. It is not the tiered end: the store
// may have later offsets too; see NextUpload.
func (v TierView) RemoteEnd() int64 { return max(v.LocalStart, v.Repaired) }

// NeedsStore reports whether only the store has some records.
func (v TierView) NeedsStore() bool { return v.LogStart < v.RemoteEnd() }

// MaxTimestampBelow is an upper bound for the timestamps from the log start to a tiered offset.
func (v TierView) MaxTimestampBelow(end int64) int64 {
	newest := batch.NoTimestamp
	for _, run := range v.Runs {
		if max(run.First, v.LogStart) < end {
			newest = max(newest, run.MaxTimestamp)
		}
	}
	if end == v.Evicted { // otherwise EvictedMaxTimestamp is about other offsets, or outdated
		return min(newest, v.EvictedMaxTimestamp)
	}
	return newest
}

// Evict moves the local start to start, past files whose timestamps are at most newest. It updates
// EvictedMaxTimestamp, which must also cover the records of earlier evictions. The runs alone give
// a poor bound, because a run's MaxTimestamp includes newer records that are still local.
func (v *TierView) Evict(start, newest int64) {
	newest = max(newest, v.MaxTimestampBelow(v.RemoteEnd()))
	v.LocalStart = start
	v.Evicted = v.RemoteEnd()
	v.EvictedMaxTimestamp = newest
}

// NextUpload is the tiered end, or the log start if nothing is tiered.
func (v TierView) NextUpload() int64 { return max(v.LogStart, v.LastRun().End) }

// LastRun is zero without a run.
func (v TierView) LastRun() RemoteRun {
	if len(v.Runs) == 0 {
		return RemoteRun{}
	}
	return v.Runs[len(v.Runs)-1]
}

// RunsFrom returns the runs that end above offset.
func (v TierView) RunsFrom(offset int64) []RemoteRun {
	return v.Runs[sort.Search(len(v.Runs), func(i int) bool { return v.Runs[i].End > offset }):]
}

// Contains reports whether the object is part of the log: it ends above the log start, and its run
// is in the manifest and reaches past the object's base.
func (v TierView) Contains(k RemoteKey) bool {
	return k.End > v.LogStart && slices.ContainsFunc(v.RunsFrom(k.Base), func(r RemoteRun) bool { return r.ID == k.Run })
}

// Serves reports whether k is the object to read offset from.
func (v TierView) Serves(k RemoteKey, offset int64) bool {
	runs := v.RunsFrom(offset)
	return len(runs) > 0 && runs[0].ID == k.Run && k.Base <= offset && offset < k.End
}

// EndOf is where the log continues after the segment k, which must be part of it (Contains). That
// is below k.End if the run was cut.
func (v TierView) EndOf(k RemoteKey) int64 {
	return min(k.End, v.RunsFrom(max(k.Base, v.LogStart))[0].End)
}

// ContinuedBy reports whether Add may append the segment. It must begin at the tiered end, or hold
// the log start if there is no run.
func (v TierView) ContinuedBy(k RemoteKey) bool {
	if len(v.Runs) == 0 {
		return k.Base <= v.LogStart && v.LogStart < k.End
	}
	return k.Base == v.LastRun().End
}

// Add appends a segment with size bytes of batches. It begins a new run unless k belongs to the
// last one.
func (v *TierView) Add(k RemoteKey, size int64) {
	v.Runs = slices.Clone(v.Runs)
	if v.LastRun().ID != k.Run {
		v.Runs = append(v.Runs, RemoteRun{ID: k.Run, First: k.Base, MarkerTimes: true})
	}
	run := &v.Runs[len(v.Runs)-1]
	run.End = k.End
	run.Bytes = k.Position + size
	run.MaxTimestamp = max(run.MaxTimestamp, k.Timestamp)
}

// Cut ends the runs at the offset end. listed is a listing of the store.
//
// The size of a shortened run comes from the listed keys. A key has the bytes before its segment,
// but not the segment's own. So the size leaves out the last listed segment that begins at or below
// end, and retention by size then keeps more, never less. In the example at the top of this file, a
// cut at 200 leaves the exact 9000 bytes, and a cut at 150 leaves 4000.
func (v *TierView) Cut(end int64, listed []RemoteSegment) {
	v.Runs = slices.DeleteFunc(slices.Clone(v.Runs), func(r RemoteRun) bool { return r.First >= end })
	if v.LastRun().End <= end {
		return
	}
	run := &v.Runs[len(v.Runs)-1]
	run.End = end
	run.Bytes = 0
	for _, s := range listed {
		if s.Run == run.ID && s.Base <= end {
			run.Bytes = max(run.Bytes, s.Position)
		}
	}
}

// possible reports whether the runs are in order and without a gap, cover each offset that is read
// from the store, and end at or below the recovery point.
func (v TierView) possible(recoveryPoint int64) bool {
	next := v.LogStart
	for i, r := range v.Runs {
		if r.ID == 0 || r.First < 0 || r.First > next || (i > 0 && r.First < next) || r.End <= next || r.Bytes < 0 {
			return false
		}
		next = r.End
	}
	return v.LocalStart >= 0 && v.RemoteEnd() <= next && next <= recoveryPoint
}

// BeforeTruncated returns the segments before the first object that is too small for its batches,
// as after an interrupted copy of the store. The segments must be consecutive, and part of the log
// (Contains), so that each has a run. In the example at the top of this file, the second object is
// truncated if it has 5000 bytes or fewer.
func (v TierView) BeforeTruncated(segments []RemoteSegment) []RemoteSegment {
	for i, s := range segments {
		// end is the byte of the run at which the batches of s end. If neither the run nor a next
		// key shows that, only an empty object counts as truncated.
		end := s.Position
		if run := v.RunsFrom(s.Base)[0]; s.End == run.End {
			end = run.Bytes
		} else if i+1 < len(segments) && segments[i+1].Run == s.Run {
			end = segments[i+1].Position
		}
		if s.Size <= end-s.Position { // a whole object also has an index
			return segments[:i]
		}
	}
	return segments
}
