package snapshots

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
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

type meteredFile struct {
	vfs.File

	read func(bytes int) error
}

func (f meteredFile) ReadAt(p []byte, off int64) (int, error) { return f.count(f.File.ReadAt(p, off)) }

func (f meteredFile) count(n int, err error) (int, error) {
	if stopped := f.read(n); stopped != nil {
		return 0, stopped
	}
	return n, err
}

// Cache is for vfs.CacheOf.
func (f meteredFile) Cache() vfs.Cache {
	if cache := vfs.CacheOf(f.File); cache != nil {
		return meteredCache{cache, f}
	}
	return nil
}

type meteredCache struct {
	vfs.Cache

	file meteredFile
}

func (c meteredCache) ReadDirect(p []byte, off int64) (int, error) {
	return c.file.count(c.Cache.ReadDirect(p, off))
}
