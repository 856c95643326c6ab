package topicconfig

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	gzipLevel            = "compression.gzip.level"
	lz4Level             = "compression.lz4.level"
	zstdLevel            = "compression.zstd.level"
	internalSegmentBytes = "internal.segment.bytes"
)

// DeadLetters is the key that opens a topic to the dead letters of share groups (KIP-1191).
const DeadLetters = "errors.deadletterqueue.group.enable"

// newerKeys are the keys that Kafka has added between 3.7 and 4.4.0.
var newerKeys = []Key{
	likeBrokers(gzipLevel,
		"Level at which the broker compresses with gzip: from 1 (fastest) to 9 (smallest), or -1 for the library's default. A batch that is stored as the producer sent it keeps the producer's level."),
	likeBrokers(lz4Level,
		"Level at which the broker compresses with lz4, from 1 to 17. As in Kafka, 9 selects the fast compressor and any other level the high-compression one. Levels 1 to 8 and 10 give the same result."),
	likeBrokers(zstdLevel,
		"Level at which the broker compresses with zstd, from -131072 to 22. kaas has four speeds: below 3 (fastest), 3 to 5, 6 to 9, and from 10 (slowest). 0 means 3. High levels compress less than in Kafka, and not every batch gets smaller."),
	{Definition: configdef.Definition{
		Name: internalSegmentBytes, Type: configdef.TypeInt, NoDefault: true,
		Doc: "Replaces segment.bytes. Tests for Kafka 4 use it for segments below 1 MiB, which segment.bytes allows in kaas. A value below 14 counts as 14.",
	}},
	key(copyDisable, configdef.TypeBoolean, "false", "", nil,
		"Stops the uploads of a tiered topic. Its remote records stay readable until retention deletes them."),
	key(deleteOnDisable, configdef.TypeBoolean, "false", "", nil,
		"Allows remote.storage.enable to change to false, which deletes all records that are only in the remote store."),
	key(DeadLetters, configdef.TypeBoolean, "false", "", nil,
		"Allows share groups to use the topic as their dead-letter topic. The brokers write to it without ACLs."),
	likeBrokers("max.decompressed.message.bytes",
		"Only the default, which means no limit, is valid: kaas limits the decompressed size of a batch, and not that of a record."),
	key("remote.copy.lag.bytes", configdef.TypeLong, "-1", "log.remote.copy.lag.bytes", configdef.AtLeast(-1),
		"No effect: kaas does not delay uploads to the remote store."),
	key("remote.copy.lag.ms", configdef.TypeLong, "0", "log.remote.copy.lag.ms", configdef.AtLeast(-1),
		"No effect: kaas does not delay uploads to the remote store."),
}

// likeBrokers is a row with the type, the default and the check of the broker key of the same name.
func likeBrokers(name, doc string) Key {
	broker, _ := config.FindRunning(name)
	return key(name, broker.Type, broker.Default, name, broker.Check, doc)
}

func isNewer(name string) bool {
	return slices.ContainsFunc(newerKeys, func(key Key) bool { return key.Name == name })
}

func (r resolver) segmentBytes() int64 {
	if internal, set := r.own[internalSegmentBytes]; set {
		return max(internal.Int64(), minSegmentBytes)
	}
	return r.value("segment.bytes").Int64()
}

func (r resolver) compressionLevels() batch.Levels {
	level := func(name string) int {
		key, _ := Lookup(name)
		if value := r.value(name); value.Text() != key.Default {
			return int(value.Int64())
		}
		return 0
	}
	return batch.Levels{Gzip: level(gzipLevel), Lz4: level(lz4Level), Zstd: level(zstdLevel)}
}
