package storage

import "github.com/kaas-rs/kaas/kaas-storage/internal/manifest"

const (
	// largeManifest is the size in bytes above which a small tail is not worth an early checkpoint.
	largeManifest = 64 << 10
	// learnedTimestamps is how many time indexes take as many file calls as a checkpoint.
	learnedTimestamps = 4
)

// manifestSummary is what decides whether a manifest is worth replacing.
type manifestSummary struct {
	bytes     int64
	producers int
	untimed   int  // segments whose largest timestamp it lacks
	outdated  bool // it is to be replaced even without a tail
}

func summarize(m *manifest.Manifest, bytes int) manifestSummary {
	summary := manifestSummary{bytes: int64(bytes), producers: len(m.Producers)}
	for _, row := range m.Segments {
		if row.Timestamp == nil {
			summary.untimed++
		}
	}
	return summary
}

// ManifestSize returns the bytes of the last manifest that this leader has written, or 0. It grows
// with the segments, epochs and producers, and so does the CPU time of a handover and a takeover.
func (p *Partition) ManifestSize() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.checkpointer.stored.bytes
}

// outweighsTailLocked reports whether a checkpoint would write more than it saves a takeover.
func (c *checkpointer) outweighsTailLocked() bool {
	return c.dirty.bytes > 0 && c.stored.bytes > max(largeManifest, c.dirty.bytes)
}

// noteOutdated reports whether half of the manifest's producers have expired, or searches have read
// timestamps that it lacks. If so, an idle partition gets a checkpoint.
func (c *checkpointer) noteOutdated() bool {
	untimed := 0
	for _, s := range *c.p.segments.Load() {
		if !s.Index.KnowsNewest() {
			untimed++
		}
	}
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	c.stored.outdated = 2*len(c.p.producers) < c.stored.producers || c.stored.untimed-untimed >= learnedTimestamps
	return c.stored.outdated
}
