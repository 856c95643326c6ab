package slot

import "iter"

// Owner holds the live state of some kinds of keys, so that the slot needs no copy of their
// records. That state must be what a replay would find whenever the slot's lock is free. After
// Open, the methods are called under that lock.
type Owner interface {
	// Holds reports whether the kind is one of them. The answer never changes.
	Holds(kind Kind) bool
	// LiveBytes estimates the size of their live records, in constant time. The slot is not trimmed
	// unless the owner is ready, which means that it has taken over all of the replay.
	LiveBytes() (bytes int64, ready bool)
	// Records yields the current record of each live key. The lock may be released during a yield.
	// Keys that are written meanwhile may be skipped.
	Records() iter.Seq2[Record, error]
}

// Retained returns how many records the slot keeps a copy of, and about their size in bytes. The
// caller holds the slot's lock.
func (s *Slot) Retained() (records int, bytes int64) { return len(s.live.keys), s.live.bytes }
