package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

const (
	keyRemoteURL         = "kaas.remote.storage.url"
	keyRemoteCache       = "kaas.remote.cache.bytes"
	keyRemoteCopyAge     = "kaas.remote.copy.max.age.ms"
	keyRemoteDeleteDelay = "kaas.remote.delete.delay.ms"
	keyRemoteEnable      = "remote.log.storage.system.enable"
	keyRemoteInterval    = "remote.log.manager.task.interval.ms"
	keyRemoteCopiers     = "remote.log.manager.copier.thread.pool.size"
	keyRemoteCopyRate    = "remote.log.manager.copy.max.bytes.per.second"
	keyRemoteFetchWait   = "remote.fetch.max.wait.ms"
	keyRemoteListTimeout = "remote.list.offsets.request.timeout.ms"
)

// remoteKeys are the keys about tiered storage.
var remoteKeys = []Key{
	served("log.local.retention.bytes", configdef.TypeLong, "-2", dynamic, configdef.AtLeast(-2),
		"Default of local.retention.bytes for topics with tiered storage. -2 means their retention.bytes."),
	served("log.local.retention.ms", configdef.TypeLong, "-2", dynamic, configdef.AtLeast(-2),
		"Default of local.retention.ms for topics with tiered storage. -2 means their retention.ms."),
	ignored("remote.log.index.file.cache.total.size.bytes", configdef.TypeLong, "1073741824", dynamic),
	served(keyRemoteInterval, configdef.TypeLong, "30000", static, configdef.AtLeast(1),
		"Time between two checks for records to upload to the remote store or to delete from it."),
	ignored("remote.log.manager.thread.pool.size", configdef.TypeInt, "10", static),
	ignored("remote.log.metadata.custom.metadata.max.bytes", configdef.TypeInt, "128", static),
	ignored("remote.log.metadata.manager.class.name", configdef.TypeString, "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager", static),
	ignored("remote.log.metadata.manager.class.path", configdef.TypeString, null, static),
	ignored("remote.log.metadata.manager.impl.prefix", configdef.TypeString, "rlmm.config.", static),
	ignored("remote.log.metadata.manager.listener.name", configdef.TypeString, null, static),
	ignored("remote.log.reader.max.pending.tasks", configdef.TypeInt, "100", static),
	ignored("remote.log.reader.threads", configdef.TypeInt, "10", dynamic), // static in Kafka 3.7
	ignored("remote.log.storage.manager.class.name", configdef.TypeString, null, static),
	ignored("remote.log.storage.manager.class.path", configdef.TypeString, null, static),
	ignored("remote.log.storage.manager.impl.prefix", configdef.TypeString, "rsm.config.", static),
	served(keyRemoteEnable, configdef.TypeBoolean, "false", static, nil,
		"Shows whether tiered storage is available. To enable it, set kaas.remote.storage.url."),
}
