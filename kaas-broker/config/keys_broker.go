package config

import "github.com/kaas-rs/kaas/kaas-broker/config/configdef"

// brokerKeys are the keys about the broker itself and its topics.
var brokerKeys = []Key{
	ignored("alter.config.policy.class.name", configdef.TypeClass, null, static),
	served("auto.create.topics.enable", configdef.TypeBoolean, "true", static, nil,
		"Whether a topic is created when a client asks for it and it does not exist."),
	ignored("auto.include.jmx.reporter", configdef.TypeBoolean, "true", static),
	counted(ignored("background.threads", configdef.TypeInt, "10", dynamic)),
	served("broker.id", configdef.TypeInt, "0", static, configdef.AtLeast(-1),
		"Id of this broker. It does not form a cluster: kaas.cluster.node.id does."),
	served("broker.rack", configdef.TypeString, null, static, nil,
		"Rack of this broker, which clients see in metadata."),
	ignored("client.quota.callback.class", configdef.TypeClass, null, static),
	ignored("create.topic.policy.class.name", configdef.TypeClass, null, static),
	ignored("delete.records.purgatory.purge.interval.requests", configdef.TypeInt, "1", static),
	served("delete.topic.enable", configdef.TypeBoolean, "true", static, nil,
		"Whether topics can be deleted."),
	served("fetch.max.bytes", configdef.TypeInt, "57671680", static, configdef.AtLeast(1024),
		"Maximum bytes of records in one Fetch response, whatever the consumer asks for."),
	ignored("kafka.metrics.polling.interval.secs", configdef.TypeInt, "10", static),
	ignored("kafka.metrics.reporters", configdef.TypeList, "", static),
	served("max.incremental.fetch.session.cache.slots", configdef.TypeInt, "1000", static, configdef.AtLeast(0),
		"Maximum number of incremental fetch sessions."),
	ignored("metric.reporters", configdef.TypeList, "", dynamic),
	ignored("metrics.num.samples", configdef.TypeInt, "2", static),
	ignored("metrics.recording.level", configdef.TypeString, "INFO", static),
	ignored("metrics.sample.window.ms", configdef.TypeLong, "30000", static),
	served("node.id", configdef.TypeInt, "0", static, configdef.AtLeast(-1),
		"Synonym of broker.id."),
	served("num.partitions", configdef.TypeInt, "1", static, configdef.AtLeast(1),
		"Default number of partitions of a new topic."),
	counted(ignored("num.recovery.threads.per.data.dir", configdef.TypeInt, "1", dynamic)),
	ignored("producer.purgatory.purge.interval.requests", configdef.TypeInt, "1000", static),
	ignored("quota.window.num", configdef.TypeInt, "11", static),
	ignored("quota.window.size.seconds", configdef.TypeInt, "1", static),
}
