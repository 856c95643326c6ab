package manifest

// This file has the keys of remote segments, and compares a manifest with a listing of the store.
// The comparisons serve a log whose manifest may not match the store, such as one that was restored
// from a backup. In them, segments is a result of ListRemoteSegments.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// RemoteKey is the name of a remote segment, after its partition's prefix. Names sort by End, so a
// listing finds the segment of an offset.
type RemoteKey struct {
	End       int64 // exclusive
	Base      int64
	Position  int64        // bytes of the batches before it in its run
	Timestamp int64        // the largest, or the last append for transactions and records without one; ms since 1970
	Epoch     logdir.Epoch // of the leader that has uploaded it
	Run       uint64       // the RemoteRun.ID of the series that it belongs to
}

func (k RemoteKey) String() string {
	return fmt.Sprintf("%020d-%d-%d-%d-%d-%016x", k.End, k.Base, k.Position, k.Timestamp, k.Epoch, k.Run)
}

// ParseRemoteKey accepts only what RemoteKey.String returns for a segment.
func ParseRemoteKey(name string) (RemoteKey, bool) {
	fields := strings.SplitN(name, "-", 6)
	if len(fields) < 6 {
		return RemoteKey{}, false
	}
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(fields[i], 10, 64) // the comparison below finds an error
		return n
	}
	k := RemoteKey{End: number(0), Base: number(1), Position: number(2), Timestamp: number(3), Epoch: logdir.Epoch(number(4))}
	k.Run, _ = strconv.ParseUint(fields[5], 16, 64)
	return k, k.Base < k.End && k.String() == name
}

// RemoteSegment is a segment that a listing has shown.
type RemoteSegment struct {
	RemoteKey

	Size int64 // of the object, in bytes
}

// ParseListed reports false for an object that is not a segment below prefix.
func ParseListed(prefix string, o remote.Object) (RemoteSegment, bool) {
	name, within := strings.CutPrefix(o.Key, prefix)
	key, valid := ParseRemoteKey(name)
	return RemoteSegment{key, o.Size}, within && valid
}

// ListRemoteSegments lists all segments of a partition by their End, including those that are no
// part of its log. It ignores other objects.
func ListRemoteSegments(ctx context.Context, store remote.Store, prefix string) (segments []RemoteSegment, err error) {
	for o, err := range remote.All(ctx, store, prefix, "") {
		if err != nil {
			return nil, err
		}
		if s, valid := ParseListed(prefix, o); valid {
			segments = append(segments, s)
		}
	}
	return segments, nil
}

// Lacks reports whether the restored log of m misses records of a remote segment. That is so in two
// cases:
//
//   - The log, which counts up to its recovery point, ends before the segment does.
//   - The log has the segment's last offset, but from a later leader than the uploader. A leader
//     uploads only records of its own epoch or earlier ones, so the two have different batches
//     there.
//
// For an example of the second case, epoch 7 has uploaded the offsets up to 101, and a backup has
// them only up to 99. A repair of the backup under epoch 8 then gives 100 to 102 to an empty batch
// and two transaction markers. The log is now long enough, but still lacks the records 100 and 101.
func (m *Manifest) Lacks(s RemoteSegment) bool {
	return s.End > m.RecoveryPoint || (s.End > m.LogStart && m.LeaderEpochs.At(s.End-1) > s.Epoch)
}

// FirstStored returns the first offset between the log start and limit that the store has, or limit
// if it has none of them. The result is never below the log start.
func (m *Manifest) FirstStored(segments []RemoteSegment, limit int64) int64 {
	if gaps := m.MissingRemote(segments, m.LogStart, limit); len(gaps) > 0 && gaps[0][0] == m.LogStart {
		return gaps[0][1]
	}
	return m.LogStart
}

// ExpiredEnd returns where the log starts without the remote segments that retention has deleted
// since m was written. The result is at most FirstLocal.
//
// A missing segment alone proves no deletion, since it may be in another store. But all segments of
// a run are written to one store. So if the oldest listed segment is not the first of its run, a
// later log start has passed those before it. For example, m starts at 0, and the oldest listed
// segment of its runs begins at 200. If its Position is above 0, the offsets below 200 have
// expired. If it is 0, the segment begins a run, and nothing is known of the earlier runs.
func (m *Manifest) ExpiredEnd(segments []RemoteSegment) int64 {
	if m.Remote == nil {
		return m.LogStart
	}
	var own []RemoteSegment
	for _, s := range segments {
		inRun := slices.ContainsFunc(m.Remote.Runs, func(run RemoteRun) bool { return run.ID == s.Run })
		if inRun && s.End > m.LogStart {
			own = append(own, s)
		}
	}
	if len(own) == 0 {
		return m.LogStart
	}
	// The listing does not begin with the oldest if a run was cut inside a segment; see RemoteRun.
	oldest := slices.MinFunc(own, func(a, b RemoteSegment) int { return cmp.Compare(a.Base, b.Base) })
	if oldest.Position == 0 {
		return m.LogStart
	}
	return max(m.LogStart, min(oldest.Base, m.FirstLocal()))
}

// MissingRemote returns the ranges between two offsets that no listed segment of the log covers.
// Each range is its first offset and its exclusive end.
func (m *Manifest) MissingRemote(segments []RemoteSegment, from, to int64) (gaps [][2]int64) {
	for _, served := range m.Tiers().servedRanges(segments) {
		base, end := served[0], served[1]
		if end <= from || base >= to {
			continue
		}
		if base > from {
			gaps = append(gaps, [2]int64{from, base})
		}
		from = end
	}
	if from < to {
		gaps = append(gaps, [2]int64{from, to})
	}
	return gaps
}

// servedRanges returns the offsets that the log reads from each of its listed segments, in ascending
// order. The listing has another order if a run was cut inside a segment; see RemoteRun.
func (v TierView) servedRanges(segments []RemoteSegment) (ranges [][2]int64) {
	for _, s := range segments {
		if !v.Contains(s.RemoteKey) {
			continue
		}
		run := slices.IndexFunc(v.Runs, func(r RemoteRun) bool { return r.ID == s.Run })
		ranges = append(ranges, [2]int64{s.Base, min(s.End, v.Runs[run].End)})
	}
	slices.SortFunc(ranges, func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
	return ranges
}
