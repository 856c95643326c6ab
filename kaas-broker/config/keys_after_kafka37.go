package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

const (
	keyCordoned        = "cordoned.log.dirs"
	keyMaxDecompressed = "max.decompressed.message.bytes"
)

// newerKeys are the keys that came after Kafka 3.7, except those with a table of their own.
var newerKeys = []Key{
	served("compression.gzip.level", configdef.TypeInt, "-1", dynamic, gzipLevel,
		"Default of compression.gzip.level for topics: from 1 (fastest) to 9 (smallest), or -1 for the library's default."),
	served("compression.lz4.level", configdef.TypeInt, "9", dynamic, configdef.Between(1, 17),
		"Default of compression.lz4.level for topics: from 1 to 17. As in Kafka, 9 selects the fast compressor."),
	served("compression.zstd.level", configdef.TypeInt, "3", dynamic, configdef.Between(-131072, 22),
		"Default of compression.zstd.level for topics: from -131072 (fastest) to 22 (slowest)."),
	served(keyCordoned, configdef.TypeList, "", dynamic, notCordoned,
		"Only the empty list is valid, and a dynamic value is dropped: brokers share their volumes, so one broker cannot cordon them. Use :cordoned in kaas.log.dirs."),
	served(keyMaxDecompressed, configdef.TypeInt, "2147483639", dynamic,
		configdef.Only("2147483639", "kaas limits the decompressed size of a batch, and not that of a record"),
		"Only the default, which means no limit, is valid: kaas limits the decompressed size of a batch, and not that of a record."),
	served("max.request.partition.size.limit", configdef.TypeInt, "2000", static, configdef.AtLeast(1),
		"Maximum number of partitions in one DescribeTopicPartitions response. Clients request the rest with a cursor."),

	ignored("add.partitions.to.txn.retry.backoff.max.ms", configdef.TypeInt, "100", static),
	ignored("add.partitions.to.txn.retry.backoff.ms", configdef.TypeInt, "20", static),
	ignored("controller.quorum.auto.join.enable", configdef.TypeBoolean, "false", static),
	ignored("controller.quorum.bootstrap.servers", configdef.TypeList, "", static),
	ignored("controller.quorum.fetch.max.bytes", configdef.TypeInt, "1048576", static),
	ignored("controller.quorum.fetch.snapshot.max.bytes", configdef.TypeInt, "1048576", static),
	ignored("follower.fetch.last.tiered.offset.enable", configdef.TypeBoolean, "false", dynamic),
	ignored("group.coordinator.append.linger.ms", configdef.TypeInt, "-1", static),
	ignored("group.coordinator.background.threads", configdef.TypeInt, "2", static),
	ignored("group.coordinator.cached.buffer.max.bytes", configdef.TypeInt, "1048588", dynamic),
	ignored("group.share.assignment.interval.ms", configdef.TypeInt, "1000", dynamic),
	ignored("group.share.assignors", configdef.TypeList, "simple", static),
	ignored("group.share.max.assignment.interval.ms", configdef.TypeInt, "15000", static),
	ignored("group.share.min.assignment.interval.ms", configdef.TypeInt, "0", static),
	ignored("log.dir.failure.timeout.ms", configdef.TypeLong, "30000", static),
	ignored("log.remote.copy.lag.bytes", configdef.TypeLong, "-1", dynamic),
	ignored("log.remote.copy.lag.ms", configdef.TypeLong, "0", dynamic),
	served(keyRemoteFetchWait, configdef.TypeInt, "500", dynamic, configdef.AtLeast(1),
		"How long a Fetch or ShareFetch without records waits for the remote store or for a slow file server. The read continues after that, for the next Fetch."),
	served(keyRemoteListTimeout, configdef.TypeLong, "30000", dynamic, configdef.AtLeast(1),
		"Timeout of a search by timestamp in a tiered partition, for ListOffsets requests without a timeout of their own."),
	served(keyRemoteCopiers, configdef.TypeInt, "10", dynamic, configdef.AtLeast(1),
		"Number of concurrent uploads to the remote store. A partition has one at a time."),
	served(keyRemoteCopyRate, configdef.TypeLong, "9223372036854775807", dynamic, configdef.AtLeast(1),
		"Rate limit for all uploads of a broker to the remote store."),
	ignored("remote.log.manager.copy.quota.window.num", configdef.TypeInt, "11", static),
	ignored("remote.log.manager.copy.quota.window.size.seconds", configdef.TypeInt, "1", static),
	ignored("remote.log.manager.expiration.thread.pool.size", configdef.TypeInt, "10", dynamic),
	ignored("remote.log.manager.fetch.max.bytes.per.second", configdef.TypeLong, "9223372036854775807", dynamic),
	ignored("remote.log.manager.fetch.quota.window.num", configdef.TypeInt, "11", static),
	ignored("remote.log.manager.fetch.quota.window.size.seconds", configdef.TypeInt, "1", static),
	ignored("remote.log.manager.follower.thread.pool.size", configdef.TypeInt, "2", dynamic),
	ignored("share.coordinator.append.linger.ms", configdef.TypeInt, "-1", static),
	ignored("share.coordinator.cached.buffer.max.bytes", configdef.TypeInt, "1048588", dynamic),
	ignored("share.coordinator.load.buffer.size", configdef.TypeInt, "5242880", static),
	ignored("share.coordinator.snapshot.update.records.per.snapshot", configdef.TypeInt, "500", static),
	ignored("share.coordinator.state.topic.compression.codec", configdef.TypeInt, "0", static),
	ignored("share.coordinator.state.topic.min.isr", configdef.TypeShort, "2", static),
	ignored("share.coordinator.state.topic.num.partitions", configdef.TypeInt, "50", static),
	ignored("share.coordinator.state.topic.replication.factor", configdef.TypeShort, "3", static),
	ignored("share.coordinator.state.topic.segment.bytes", configdef.TypeInt, "104857600", static),
	ignored("share.coordinator.threads", configdef.TypeInt, "1", static),
	ignored("share.coordinator.write.timeout.ms", configdef.TypeInt, "5000", static),
	ignored("share.fetch.purgatory.purge.interval.requests", configdef.TypeInt, "1000", static),
	ignored("transaction.two.phase.commit.enable", configdef.TypeBoolean, "false", static),
}

func gzipLevel(_ string, v configdef.Value) (string, string) {
	if level := v.Int64(); level == -1 || level >= 1 && level <= 9 {
		return "", ""
	}
	return v.Text(), "Value must be between 1 and 9 or equal to -1"
}

// notCordoned reports a cordon at startup, because the operator would otherwise assume that the
// directory is being drained.
func notCordoned(_ string, v configdef.Value) (string, string) {
	if v.Text() == "" {
		return "", ""
	}
	return v.Text(), "Brokers share their volumes; mark a volume with :cordoned in " + keyVolumes + " on all brokers"
}
