package usage

import "iter"

// minSegmentBytes is the least that a rolled segment counts. Topic settings and record timestamps
// can both roll a segment for each record, which would exhaust the inodes within the limit. A
// segment that a change of leader has closed counts only its bytes: a team does not control
// restarts.
const minSegmentBytes = 1 << 20

// Size is what a partition or a topic counts against its limit.
type Size struct {
	Bytes   int64
	Padding int64 // the part of Bytes that only rounds small segments up
}

// SizeOf takes a partition's local bytes, and storage.Partition.RolledSegmentSizes.
func SizeOf(stored int64, rolled iter.Seq[int64]) Size {
	var padding int64
	for size := range rolled {
		padding += max(minSegmentBytes-size, 0)
	}
	return Size{Bytes: stored + padding, Padding: padding}
}
