package broker

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
)

// openShares creates what a partition leader needs to serve share groups.
func (b *Broker) openShares() {
	b.deadLetters = deadletter.New(deadletter.Options{
		Catalog: b.catalog, Refresh: b.cluster.Refresh, Appender: b.cluster.Records(), TopicLimit: b.options.TopicLimit,
		CreateTopics: b.cluster.Topics().CreateTopics, Partitions: b.config.Topics.Partitions,
		Now: b.options.now, Letters: b.counters.DeadLetters, Decompression: b.memory.decompression, DecodeCounters: b.decodeCounters, Logger: b.log,
	})
	b.sharePartitions = sharepartition.New(sharepartition.Options{
		Store: b.cluster.Shares(), DeadLetters: b.deadLetters,
		Settings: groupconfig.NewResolver(b.config.Values, b.config.BrokerID, b.policies.Current).Share,
		Now:      b.options.now, Records: b.counters.ShareRecords, Logger: b.log,
	})
	b.shareSessions = sharesession.New(b.sharePartitions, b.config.Groups.Share.MaxSessions, b.counters.ShareSessions)
}
