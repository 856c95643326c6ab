package fetcher

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// sharedBytes is divided among the links, so that a slow source holds nothing that others need.
	sharedBytes = 64 << 20
	// oversizeBytes is for replies far above the requested size: a first batch is always sent whole.
	oversizeBytes = 64 << 20
	// A larger share would only add to the heap.
	maxShare = 32 << 20
	// repliesPerShare is how many full replies of a link are read or committed at a time.
	repliesPerShare = 4
	// minReplyBytes is the least that is requested, and that an uncommitted reply counts for.
	minReplyBytes = 16 << 10
	// oversizeTimeout ends the wait for memory with an error that the mirror's status shows.
	oversizeTimeout = time.Minute
)

// memory limits the replies of all mirrors, from their first byte until they are committed.
type memory struct {
	links    atomic.Int64
	oversize *semaphore.Weighted
}

func newMemory() *memory { return &memory{oversize: semaphore.NewWeighted(oversizeBytes)} }

// share is what each link may hold.
func (m *memory) share() int64 {
	return max(min(sharedBytes/m.links.Load(), maxShare), repliesPerShare*minReplyBytes)
}

// reservation is the memory of one reply.
type reservation struct {
	memory   *memory
	free     int64 // of the link's share, when it sent the request
	size     int64
	oversize int64 // taken from memory.oversize
}

// reserve waits only if the reply does not fit into the link's share.
func (r *reservation) reserve(ctx context.Context, size int64) error {
	r.release()
	r.size = max(size, minReplyBytes)
	if size <= r.free {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, oversizeTimeout)
	defer cancel()
	excess := min(size-r.free, oversizeBytes)
	err := r.memory.oversize.Acquire(ctx, excess)
	if err == nil {
		r.oversize = excess
	}
	return err
}

func (r *reservation) release() {
	r.memory.oversize.Release(r.oversize)
	r.oversize = 0
}

// backlog is the memory that a partition's uncommitted records keep in use. Each of them holds its
// whole reply.
type backlog struct {
	replies []uncommittedReply
	bytes   int64
}

type uncommittedReply struct{ end, size int64 }

func (b *backlog) add(end, size int64) {
	b.replies, b.bytes = append(b.replies, uncommittedReply{end, size}), b.bytes+size
}

// above returns the bytes that are still in use at a high watermark.
func (b *backlog) above(watermark int64) int64 {
	for len(b.replies) > 0 && b.replies[0].end <= watermark {
		b.replies, b.bytes = b.replies[1:], b.bytes-b.replies[0].size
	}
	return b.bytes
}

// rateLimit spaces the requests of a mirror's links.
type rateLimit struct {
	bytesPerSecond int64 // 0: no limit

	mu   sync.Mutex
	paid time.Time // when the rate will have covered all replies so far
}

// requestBytes lowers the size of a request, so that a reply causes no long throttle delay.
func (r *rateLimit) requestBytes(size int64) int64 {
	if r.bytesPerSecond <= 0 {
		return size
	}
	return min(size, max(r.bytesPerSecond, minReplyBytes))
}

// charge counts the reply to a request sent at a time, and returns the delay of the next request.
func (r *rateLimit) charge(sent time.Time, bytes int64) time.Duration {
	if r.bytesPerSecond <= 0 || bytes == 0 {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.paid.Before(sent) {
		r.paid = sent
	}
	r.paid = r.paid.Add(time.Duration(bytes * int64(time.Second) / r.bytesPerSecond))
	return time.Until(r.paid)
}
