package snapshots

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Meter counts the work of Snapshot.Verify, and limits its rate. It is safe for concurrent use.
type Meter struct {
	// BytesPerSecond limits the reads of segments; 0 means no limit.
	BytesPerSecond int64

	bytes, partitions atomic.Int64

	mutex sync.Mutex
	paid  time.Time // when the reads so far are within the limit
}

// Progress returns the bytes of segments that were read, and the number of finished partitions.
func (m *Meter) Progress() (bytes, partitions int64) { return m.bytes.Load(), m.partitions.Load() }

// take counts a read, and waits until it is within the limit. A stall earns no burst.
func (m *Meter) take(ctx context.Context, bytes int) error {
	m.bytes.Add(int64(bytes))
	if m.BytesPerSecond <= 0 {
		return ctx.Err()
	}
	m.mutex.Lock()
	wait := max(time.Until(m.paid), 0) + time.Duration(float64(bytes)/float64(m.BytesPerSecond)*float64(time.Second))
	m.paid = time.Now().Add(wait)
	m.mutex.Unlock()
	return retry.Sleep(ctx, wait)
}
