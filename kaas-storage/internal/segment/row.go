package segment

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// Row is what a takeover would otherwise learn from a segment's files. It describes only synced
// bytes below the recovery point, which no leader changes.
type Row struct {
	Base       int64        `json:"b"`
	Epoch      logdir.Epoch `json:"e"`
	Generation uint32       `json:"g,omitempty"`
	Bytes      int64        `json:"n"`
	Modified   int64        `json:"m"` // see Segment.Modified
	// Timestamp and Relative are the newest TimeEntry. Timestamp is nil if no leader has read it.
	Timestamp *int64 `json:"t,omitempty"`
	Relative  uint32 `json:"r,omitempty"`
	// TimeSum is the CRC-32C of the time index's entries that are known to be right, which may be
	// none. It is nil unless Timestamp is known from the batches.
	TimeSum *uint32 `json:"c,omitempty"`
}

// Name is that of the log file.
func (r Row) Name() logdir.SegmentName {
	return logdir.SegmentName{Base: r.Base, Epoch: r.Epoch, Generation: r.Generation, Suffix: logdir.LogSuffix}
}

// Row describes all that was added so far. For a segment that grows, only the appender calls it.
func (s *Segment) Row() Row {
	row := Row{Base: s.Base, Epoch: s.Epoch, Generation: s.Log.Name.Generation, Bytes: s.Size, Modified: s.Modified.Load()}
	s.Index.mu.Lock()
	defer s.Index.mu.Unlock()
	if s.Index.anyTime {
		row.Timestamp = new(s.Index.newest.Timestamp)
		row.Relative = s.Index.newest.Relative
		if s.Index.confirmed {
			row.TimeSum = new(s.Index.timeCheck.sum)
		}
	}
	return row
}

// Table is rows by ascending base. Manifests share it, so it is replaced and never changed.
type Table []Row

// NewTable describes the committed segments below the offset end. growing is the row that the last
// one had at that offset, or nil if it takes no appends.
func NewTable(segments []*Segment, end int64, growing *Row) Table {
	table := make(Table, 0, len(segments))
	for _, s := range segments {
		switch {
		case s.Base >= end:
		case growing != nil && growing.Name() == s.Log.Name:
			row := *growing
			row.Modified = s.Modified.Load() // set by the commit, which may have followed the row
			table = append(table, row)
		default:
			table = append(table, s.Row())
		}
	}
	return table
}

func (t Table) search(base int64) (int, bool) {
	return slices.BinarySearchFunc(t, base, func(r Row, base int64) int { return cmp.Compare(r.Base, base) })
}

// find returns the row of a log file, or nil.
func (t Table) find(name logdir.SegmentName) *Row {
	if i, found := t.search(name.Base); found && t[i].Name() == name && t[i].Bytes >= 0 {
		return &t[i]
	}
	return nil
}

// From drops the rows before the one that holds offset.
func (t Table) From(offset int64) Table {
	i, found := t.search(offset)
	if !found {
		i = max(i-1, 0)
	}
	return t[i:]
}

// Replace returns a table with the outputs of a compaction in place of its inputs.
func (t Table) Replace(outputs []*Segment) Table {
	end := outputs[len(outputs)-1].End.Load()
	from, _ := t.search(outputs[0].Base)
	to, _ := t.search(end)
	return slices.Concat(t[:from], NewTable(outputs, end, nil), t[to:])
}
