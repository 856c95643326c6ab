package segment

// Mark is SparseIndex.Mark, and returns how far the files will reach once they have everything that
// was added so far. Only the appender calls it.
func (s *Segment) Mark() IndexState {
	s.Index.Mark()
	state := IndexState{ValidBytes: s.Size}
	s.Index.mu.Lock()
	state.OffsetEntries = s.Index.stored.OffsetEntries + int64(len(s.Index.offsets))
	state.TimeEntries = s.Index.stored.TimeEntries + int64(len(s.Index.times))
	s.Index.mu.Unlock()
	s.Aborted.mu.Lock()
	state.AbortedEntries = s.Aborted.Stored + int64(len(s.Aborted.Recent))
	s.Aborted.mu.Unlock()
	return state
}

// SizesAt is FileSizes for an earlier state.
func (s *Segment) SizesAt(state IndexState) map[*File]int64 {
	return map[*File]int64{
		&s.Log:          state.ValidBytes,
		&s.Offsets:      state.OffsetEntries * OffsetEntrySize,
		&s.Times:        state.TimeEntries * TimeEntrySize,
		&s.Transactions: state.AbortedEntries * AbortedEntrySize,
	}
}
