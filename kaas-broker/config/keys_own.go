package config

import (
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// Names of the keys about rules, of which Kafka's authorizer reads two by itself.
const (
	keyAuthorizer   = "authorizer.class.name"
	keySuperUsers   = "super.users"
	keyAllowUnruled = "allow.everyone.if.no.acl.found"
)

// Names of the keys that Kafka does not have.
const (
	keyDataDir         = "kaas.data.dir"
	keyVolumes         = "kaas.log.dirs"
	keyClusterDir      = "kaas.cluster.dir"
	keyClusterID       = "kaas.cluster.id"
	keyNodeID          = "kaas.cluster.node.id"
	keyPeerListener    = "kaas.peer.listener"
	keyHealthAddr      = "kaas.health.addr"
	keyDebugProfiles   = "kaas.debug.pprof"
	keyLogLevel        = "kaas.log.level"
	keyLogFormat       = "kaas.log.format"
	keyFsyncDeadline   = "kaas.fsync.max.latency.ms"
	keyReserveBytes    = "kaas.storage.reserve.bytes"
	keyMinFreeBytes    = "kaas.storage.min.free.bytes"
	keyMinFreePercent  = "kaas.storage.min.free.percent"
	keyClaimCheck      = "kaas.storage.claim.check"
	keyAllowUnsafe     = "kaas.storage.allow.unsafe"
	keyGroupAccess     = "kaas.storage.group.access"
	keyMoveBytes       = "kaas.volume.move.bytes.per.second"
	keyFormatLevel     = "kaas.format.level"
	keyJournal         = "kaas.journal.enable"
	keyCommitInterval  = "kaas.commit.interval.ms"
	keyMemoryBytes     = "kaas.memory.max.bytes"
	keyCertificateFile = "kaas.ssl.certificate.file"
	keyPrivateKeyFile  = "kaas.ssl.key.file"
	keyClientCAFile    = "kaas.ssl.client.ca.file"
	keyReadable        = "kaas.sasl.plaintext.mechanisms"
	keyPlaintextKeys   = "kaas.sasl.oauthbearer.plaintext.keys"
	keyPrefixes        = "kaas.sasl.oauthbearer.principal.prefixes"
)

// ownKeys are those that are no documented broker keys of Kafka. DescribeConfigs leaves them out.
var ownKeys = append([]Key{
	served(keySuperUsers, configdef.TypeString, "", static, nil,
		"Principals that may do everything whatever the rules say, separated by semicolons: User:ada;Group:ops."),
	served(keyAllowUnruled, configdef.TypeBoolean, "false", static, nil,
		"Lets everybody use what no rule is about. Without a rule for the cluster, everybody may then delete every topic."),
	providerKey("config.providers"),
	served(keyDataDir, configdef.TypeString, null, static, nil,
		"Directory that holds the topics. Without it everything stays in memory."),
	served(keyVolumes, configdef.TypeString, null, static, nil,
		"Further volumes for topics, as NAME=PATH,...; behind a path, each after a colon, may stand labels (class=premium) and the words reserved (only for topics that ask for it) and cordoned (takes no new partitions). default:... says the same of the data directory."),
	served(keyClusterDir, configdef.TypeString, null, static, nil,
		"Directory for what belongs to no topic; __cluster in the data directory unless set. It may be its own volume."),
	served(keyClusterID, configdef.TypeString, null, static, nil,
		"Id that a new cluster gets and an existing one must have: up to 128 letters, digits, '-', '_' and '.'. Random unless set."),
	served(keyNodeID, configdef.TypeInt, "-1", static, nil,
		"Makes this broker one of a cluster: of all that share the data directory, the one with this number, from 0 up. Unset, it is the only one."),
	served(keyPeerListener, configdef.TypeString, null, static, nil,
		"Where the other brokers of a cluster reach this one, as HOST:PORT or PORT; port 9094 of the first listener's host unless set."),
	served(keyHealthAddr, configdef.TypeString, "127.0.0.1:8080", static, nil,
		"Address of /healthz and /readyz as HOST:PORT or PORT; off turns them off."),
	served(keyDebugProfiles, configdef.TypeBoolean, "false", static, nil,
		"Serves profiles of CPU and memory under /debug/pprof/ of the health address, for go tool pprof."),
	served(keyLogLevel, configdef.TypeString, "info", static, configdef.OneOf("trace", "debug", "info", "warn", "error"),
		"Least important messages that are logged."),
	served(keyLogFormat, configdef.TypeString, "auto", static, configdef.OneOf("auto", "text", "json"),
		"Form of log lines; auto writes text to a terminal and JSON elsewhere."),
	served(keyFsyncDeadline, configdef.TypeLong, "30000", static, configdef.AtLeast(0),
		"Time after which a file operation counts as failed and its partition is taken over anew; 0 waits for ever."),
	served(keyReserveBytes, configdef.TypeLong, "16777216", static, configdef.AtLeast(0),
		"Size of the file that is given up when a volume is full, so that a restart still finds room to work."),
	served(keyMinFreeBytes, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"Free space on each volume at which producers are stopped, while consumers read on. kaas always leaves as much as it needs itself."),
	served(keyMinFreePercent, configdef.TypeInt, "0", static, configdef.Between(0, 90),
		"The same as a share of the volume's size. The larger of the two counts."),
	served(keyClaimCheck, configdef.TypeString, "auto", static, configdef.OneOf("auto", "statx", "setattr", "setxattr"),
		"File calls by which a leader checks its claim; auto chooses them for each volume from its mount. A weaker check than a volume needs is refused unless kaas.storage.allow.unsafe is set."),
	served(keyAllowUnsafe, configdef.TypeBoolean, "false", static, nil,
		"Uses volumes that are known or found not to fence a replaced leader, such as SMB, SeaweedFS and object stores. Acknowledged records can be lost."),
	served(keyGroupAccess, configdef.TypeBoolean, "false", static, nil,
		"Lets the files' group read and write the data, and read the keys, so that another user of that group can run the broker. It is true in the Helm chart's pods."),
	served(keyMoveBytes, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"Bytes per second that are copied of each partition that moves to another volume; 0 sets no bound. Two partitions move to a volume at a time."),
	served(keyFormatLevel, configdef.TypeInt, "0", static, configdef.Between(0, int64(clusterdir.HighestLevel)),
		"Format level that the cluster is raised or lowered to: 1 allows a rollback to releases without the journal, 2 allows the journal. With 0 a new directory begins at the highest level, and kafka-features.sh changes it."),
	served(keyJournal, configdef.TypeBoolean, "true", static, nil,
		"Commits small appends to many partitions with one write to a journal. It needs format level 2."),
	served(keyCommitInterval, configdef.TypeInt, "0", static, configdef.Between(0, 1000),
		"Least time between two commits of small appends. It adds up to that much latency, and saves calls to the file server."),
	served(keyMemoryBytes, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"Memory for records when there is no data directory; 0 takes a quarter of the machine's, at most 1 GiB."),
	served(keyCertificateFile, configdef.TypeString, null, static, nil,
		"PEM file with the certificate chain of TLS listeners, when it is not in ssl.keystore.location."),
	served(keyPrivateKeyFile, configdef.TypeString, null, static, nil,
		"PEM file with the private key of TLS listeners, when it is not in ssl.keystore.location."),
	served(keyClientCAFile, configdef.TypeString, null, static, nil,
		"PEM file with the authorities that sign client certificates, when it is not ssl.truststore.location."),
	served(keyReadable, configdef.TypeList, "", static, configdef.EachOf(readable...),
		"Mechanisms that listeners without TLS may have although everybody on the way can read what clients log in with: PLAIN, OAUTHBEARER."),
	served(keyPlaintextKeys, configdef.TypeBoolean, "false", static, nil,
		"Allows http in sasl.oauthbearer.jwks.endpoint.url, although whoever can change what travels there could then be anybody."),
	served(keyPrefixes, configdef.TypeString, "", static, nil,
		"Beginnings of the names of users, one for each issuer in sasl.oauthbearer.expected.issuer, separated by commas. Several issuers need them."),
}, ownSASLKeys...)

// foreignKeys are names that Kafka's own parts read from the same file although they are no
// documented broker keys of 3.7, or that a later Kafka knows. They are ignored with a warning.
var foreignKeys = []string{
	"compression.gzip.level", "compression.lz4.level",
	"compression.zstd.level", "cordoned.log.dirs", "follower.fetch.last.tiered.offset.enable", "log.dir.failure.timeout.ms",
	"max.request.partition.size.limit", "add.partitions.to.txn.retry.backoff.max.ms",
	"add.partitions.to.txn.retry.backoff.ms", "transaction.two.phase.commit.enable",
	"group.consumer.migration.policy", "log.initial.task.delay.ms", "producer.id.expiration.check.interval.ms", "server.max.startup.time.ms",
	"unclean.leader.election.interval.ms", "unstable.api.versions.enable", "unstable.feature.versions.enable", "unstable.metadata.versions.enable",
	"internal.metadata.log.segment.bytes", "internal.metadata.max.batch.size.in.bytes", "internal.metadata.delete.delay.millis",
	"share.fetch.purgatory.purge.interval.requests", "port", "host.name", "advertised.host.name", "advertised.port",
}

// foreignPrefixes begin names that are ignored with a warning whatever follows.
var foreignPrefixes = []string{
	"zookeeper.", "controller.", "metadata.", "share.coordinator.", "group.share.", "group.streams.", "group.consumer.",
	"group.coordinator.", "remote.", "rsm.config.", "rlmm.config.", "confluent.",
}
