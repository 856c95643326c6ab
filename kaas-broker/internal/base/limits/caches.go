package limits

// Caches are the sizes of a broker's caches, in bytes. 0 stands for a cache that is not used.
type Caches struct{ Tail, Remote, JournalBuffer int64 }

// Within reduces the caches in proportion until they take at most half of the memory, which is 0
// if unknown. The other half is for requests and for garbage, which grows with the caches.
func (c Caches) Within(memory int64) Caches {
	allowed, total := float64(memory/2), float64(c.Tail)+float64(c.Remote)+float64(c.JournalBuffer)
	if memory <= 0 || total <= allowed {
		return c
	}
	const smallest = 1 << 20 // a huge cache must not turn another one off
	reduce := func(size int64) int64 { return max(int64(float64(size)*allowed/total), min(size, smallest)) }
	return Caches{Tail: reduce(c.Tail), Remote: reduce(c.Remote), JournalBuffer: reduce(c.JournalBuffer)}
}
