package limits

// Caches are the sizes of a broker's caches, in bytes. 0 stands for a cache that is not used.
type Caches struct{ Tail, Remote, JournalBuffer int64 }

// Total is the sum of the sizes.
func (c Caches) Total() int64 { return c.Tail + c.Remote + c.JournalBuffer }

// Within reduces the caches in proportion until they take at most so many bytes.
func (c Caches) Within(bytes int64) Caches {
	allowed, total := float64(bytes), float64(c.Tail)+float64(c.Remote)+float64(c.JournalBuffer)
	if total <= allowed {
		return c
	}
	const smallest = 1 << 20 // a huge cache must not turn another one off
	reduce := func(size int64) int64 { return max(int64(float64(size)*allowed/total), min(size, smallest)) }
	return Caches{Tail: reduce(c.Tail), Remote: reduce(c.Remote), JournalBuffer: reduce(c.JournalBuffer)}
}
