package broker

import (
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
)

// limitStorage gives the log engine its dynamic settings.
func (b *Broker) limitStorage(values config.Values) {
	s := values.Storage()
	b.engine.SetCompaction(s.CompactionInterval, keyMapBytes(s, limits.Memory(), 1+len(b.config.Volumes)))
	b.engine.SetIOLimits(s.CommitQueue, s.CompactionBytesPerSecond)
	// v0.0.8 stored this setting without effect, so its owner may have forgotten it.
	if rate := s.CompactionBytesPerSecond; b.cleanerRate.Swap(rate) != rate && rate > 0 {
		b.log.Info().Int64("bytes_per_second", rate).Msg("compaction is limited by log.cleaner.io.max.bytes.per.second")
	}
}

// keyMapBytes gives the compactions of all volumes a sixteenth of the memory, up to Kafka's default
// for each. A segment is rewritten once for each time that its keys fill the map.
func keyMapBytes(s config.Storage, memory int64, volumes int) int {
	if s.CompactionMemorySet {
		return s.CompactionMemory
	}
	return max(s.CompactionMemory, int(min(memory/16/int64(volumes), 128<<20)))
}

func (b *Broker) waitsForBandwidth() bool {
	for _, v := range b.stores.Online() {
		if waiting, _ := v.Saturation(); waiting {
			return true
		}
	}
	return false
}

// engineCluster is the storage.Cluster of an engine, which starts before its broker has joined.
type engineCluster struct{ joined atomic.Pointer[Broker] }

func (c *engineCluster) Brokers() int {
	if b := c.joined.Load(); b != nil && b.config.Mode == config.ModeCluster {
		return len(b.cluster.Assignment().Brokers)
	}
	return 1
}

// expects is storage.JournalOptions.Expected.
func (c *engineCluster) expects(volume, partition string) bool {
	b := c.joined.Load()
	return b == nil || journals.IsExpected(b.follower.Assignment(), volume, partition)
}

func (c *engineCluster) FailingOver() bool {
	b := c.joined.Load()
	if b == nil {
		return false
	}
	member, isMember := b.cluster.(interface{ InSession() bool })
	return isMember && !member.InSession() || b.partitions.TakingOver()
}
