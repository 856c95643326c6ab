package fetcher

import (
	"maps"
	"sync"
)

// copiedBytes counts by mirror. An OpenTelemetry counter would keep a deleted mirror's series
// forever.
type copiedBytes struct {
	mu       sync.Mutex
	byMirror map[string]int64
}

func (c *copiedBytes) add(mirror string, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byMirror[mirror] += bytes
}

// CopiedBytes returns the bytes that this broker has copied for each mirror, and forgets deleted
// ones.
func (f *Fetcher) CopiedBytes() map[string]int64 {
	f.copied.mu.Lock()
	defer f.copied.mu.Unlock()
	maps.DeleteFunc(f.copied.byMirror, func(name string, _ int64) bool {
		_, defined := f.policy.Load().Mirrors[name]
		return !defined
	})
	return maps.Clone(f.copied.byMirror)
}
