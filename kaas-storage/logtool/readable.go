package logtool

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// ReadableWith tells how much of a tiered log can be read with the remote segments in listed. From
// the offset start on, those and the local files have every record. start is above LogStart if a
// remote segment is missing or truncated. segments are the listed ones that belong to the log from
// start on, or nil if the local files suffice.
//
// For example, the log starts at 0, its local files serve the offsets from 300 on, and it has
// remote segments of 100 offsets each at 0, 100 and 200:
//
//	listed and whole   start   segments
//	0, 100, 200        0       0, 100, 200
//	0, 200             200     200
//	0, 100             300     nil
func (i *Inspection) ReadableWith(listed []RemoteSegment) (start int64, segments []RemoteSegment) {
	v := i.log.Manifest.Tiers()
	// The store may also have objects that are no part of the log, such as abandoned uploads.
	var served []manifest.RemoteSegment
	for _, s := range listed {
		if key := manifest.RemoteKey(s.RemoteKey); v.Serves(key, max(s.Base, v.LogStart)) {
			served = append(served, manifest.RemoteSegment{RemoteKey: key, Size: s.Size})
		}
	}
	slices.SortFunc(served, func(a, b manifest.RemoteSegment) int { return cmp.Compare(a.Base, b.Base) })
	// The usable segments so far cover the offsets from start to below coveredEnd. RemoteEnd is the
	// offset from which the local files serve. They cannot fill a gap below it, so such a gap
	// discards the segments so far, and moves start past the gap.
	start = v.LogStart
	coveredEnd := v.LogStart
	for n, s := range served {
		if isTruncatedObject(v, served, n) {
			continue
		}
		if s.Base > coveredEnd && coveredEnd < v.RemoteEnd() {
			start = s.Base
			segments = nil
		}
		segments = append(segments, describeSegment(s))
		coveredEnd = v.EndOf(s.RemoteKey)
	}
	// Remote segments are of use only if they begin below the local files and reach them.
	if start >= v.RemoteEnd() || coveredEnd < v.RemoteEnd() {
		return max(v.LogStart, v.RemoteEnd()), nil
	}
	return start, segments
}

// isTruncatedObject reports whether the object of sorted[n] is too small for its batches.
func isTruncatedObject(v manifest.TierView, sorted []manifest.RemoteSegment, n int) bool {
	s := sorted[n]
	// A key says at which byte of its run a segment begins, so the key of its direct successor
	// tells how large it must be. BeforeTruncated returns nothing if the first segment is too
	// small.
	adjacent := sorted[n : n+1]
	if n+1 < len(sorted) && sorted[n+1].Run == s.Run && sorted[n+1].Base == s.End {
		adjacent = sorted[n : n+2]
	}
	return len(v.BeforeTruncated(adjacent)) == 0
}
