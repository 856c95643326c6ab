package readahead

import "sync"

const (
	// maxUnread bounds the bytes of the page cache that are read ahead and not asked for yet.
	maxUnread = 128 << 20
	// demandedPerWasted is how many bytes consumers must ask for to allow one that may be read in vain.
	demandedPerWasted = 5
)

// Budget bounds the read-ahead of one engine. Reading ahead spends credit, which comes back only if
// a consumer asks for those bytes. So at most 1.2 bytes are read for each that is asked for,
// wherever consumers stop. The zero value is ready to use.
type Budget struct {
	mu             sync.Mutex
	credit, unread int64 // together at most maxUnread
}

func (b *Budget) earn(demanded int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.credit = min(b.credit+demanded/demandedPerWasted, maxUnread-b.unread)
}

func (b *Budget) spend(bytes int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.credit < bytes {
		return false
	}
	b.credit -= bytes
	b.unread += bytes
	return true
}

// release ends a spend. The credit comes back only if a consumer has asked for the bytes.
func (b *Budget) release(bytes int64, demanded bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unread -= bytes
	if demanded {
		b.credit += bytes
	}
}
