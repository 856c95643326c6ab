package config

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// Names of the keys for ACLs. Kafka's authorizer reads two of them itself.
const (
	keyAuthorizer   = "authorizer.class.name"
	keySuperUsers   = "super.users"
	keyAllowUnruled = "allow.everyone.if.no.acl.found"
)

// Names of the keys for dead-letter topics, which Kafka does not document.
const (
	keyLetterPrefix   = "errors.deadletterqueue.topic.name.prefix"
	keyLetterCreation = "errors.deadletterqueue.auto.create.topics.enable"
)

// Names of the keys that Kafka does not have.
const (
	keyDataDir         = "kaas.data.dir"
	keyVolumes         = "kaas.log.dirs"
	keyClusterDir      = "kaas.cluster.dir"
	keyClusterID       = "kaas.cluster.id"
	keyAdvertisedID    = "kaas.advertised.cluster.id"
	keyNodeID          = "kaas.cluster.node.id"
	keyPeerListener    = "kaas.peer.listener"
	keyLeaderRacks     = "kaas.leader.racks"
	keyAddressSettle   = "kaas.address.settle.ms"
	keyMinLoad         = "kaas.balance.min.bytes.per.second"
	keyFaultHistory    = "kaas.fault.history.action"
	keyNotices         = "kaas.failover.notices"
	keyHealthAddr      = "kaas.health.addr"
	keyHealthRemote    = "kaas.health.remote.access"
	keyStatusPage      = "kaas.status.page.enable"
	keyMaxOffsetSeries = "kaas.metrics.max.group.offsets"
	keyDebugProfiles   = "kaas.debug.pprof"
	keyAuditPurges     = "kaas.audit.streams.purges.enable"
	keyLogLevel        = "kaas.log.level"
	keyLogFormat       = "kaas.log.format"
	keyShutdownTimeout = "kaas.shutdown.timeout.ms"
	keySameRack        = "kaas.replicas.same.rack"
	keyFsyncDeadline   = "kaas.fsync.max.latency.ms"
	keyLeftovers       = "kaas.leftover.retention.ms"
	keyCommitQueue     = "kaas.commit.queue.ms"
	keyReserveBytes    = "kaas.storage.reserve.bytes"
	keyMinFreeBytes    = "kaas.storage.min.free.bytes"
	keyMinFreePercent  = "kaas.storage.min.free.percent"
	keyPartitionFiles  = "kaas.open.files.per.partition"
	keyClaimCheck      = "kaas.storage.claim.check"
	keyLinks           = "kaas.storage.links"
	keyAllowUnsafe     = "kaas.storage.allow.unsafe"
	keyGroupAccess     = "kaas.storage.group.access"
	keyMoveBytes       = "kaas.volume.move.bytes.per.second"
	keyFormatLevel     = "kaas.format.level"
	keyJournal         = "kaas.journal.enable"
	keyJournalBuffer   = "kaas.journal.buffer.bytes"
	keyCommitInterval  = "kaas.commit.interval.ms"
	keyTailCacheBytes  = "kaas.tail.cache.bytes"
	keySoftDelete      = "kaas.topic.soft.delete.ms"
	keyOffsetsTopic    = "kaas.offsets.topic.enable"
	keyValidation      = "kaas.record.validation"
	keyMirrorNetworks  = "kaas.mirror.allowed.networks"
	keyUnprotect       = "kaas.remove.protections"
	keyMemoryBytes     = "kaas.memory.max.bytes"
	keyCertificateFile = "kaas.ssl.certificate.file"
	keyPrivateKeyFile  = "kaas.ssl.key.file"
	keyClientCAFile    = "kaas.ssl.client.ca.file"
	keyReadable        = "kaas.sasl.plaintext.mechanisms"
	keyPlaintextKeys   = "kaas.sasl.oauthbearer.plaintext.keys"
	keyPrefixes        = "kaas.sasl.oauthbearer.principal.prefixes"
)

// ownKeys are the keys that are not documented broker keys of Kafka. See Values.Describe.
var ownKeys = append([]Key{
	served(keySuperUsers, configdef.TypeString, "", static, nil,
		"Principals that may do everything regardless of ACLs, separated by semicolons: User:ada;Group:ops."),
	served(keyAllowUnruled, configdef.TypeBoolean, "false", static, nil,
		"Allows anyone to use a resource that has no ACL. Without an ACL on the cluster, anyone may then delete any topic."),
	providerKey("config.providers"),
	served(keyDataDir, configdef.TypeString, null, static, nil,
		"The data directory. Without one, everything stays in memory."),
	served(keyVolumes, configdef.TypeString, null, static, nil,
		"Further volumes for topics, as NAME=PATH separated by commas. A path may be followed by labels (:class=premium), by :reserved (only for topics that ask for it) and by :cordoned (no new partitions). An entry default:... sets these for the data directory."),
	served(keyClusterDir, configdef.TypeString, null, static, nil,
		"Directory for cluster metadata, offsets and transactions, which may be a volume of its own. The default is __cluster in the data directory."),
	served(keyClusterID, configdef.TypeString, null, static, checkClusterID,
		"Id that a new cluster gets and an existing one must have: up to 128 letters, digits, '-', '_' and '.'. The default is random."),
	served(keyAdvertisedID, configdef.TypeString, null, static, checkClusterID,
		"Cluster id that Kafka clients see instead of the stored one. It lets a cluster mirror topics from a restored copy of itself."),
	served(keyNodeID, configdef.TypeInt, "-1", static, nil,
		"Node id, from 0. Setting it makes the broker join the cluster of all brokers that share the data directory. Without it, the broker runs alone."),
	served(keyPeerListener, configdef.TypeString, null, static, nil,
		"Address on which the other brokers reach this one, as HOST:PORT or PORT. The default is port 9094 on the host of the first listener. The port is open on all addresses, unless the host is loopback."),
	served(keyLeaderRacks, configdef.TypeList, null, static, nil,
		"Racks whose brokers lead partitions, separated by commas. A broker of another rack is a standby, and leads only if no other broker can. The default is all racks."),
	served(keyAddressSettle, configdef.TypeInt, "0", static, configdef.AtLeast(0),
		"Time for which a restarted broker is a standby that Metadata omits, unless no other broker can lead. If restarts change the brokers' IP addresses, set it above the time for which their names are cached. The Helm chart sets 35000."),
	served(keyMinLoad, configdef.TypeLong, "5242880", static, configdef.AtLeast(-1),
		"Load above which a broker gives partitions to less loaded brokers: bytes produced and fetched, plus 64 KiB for each append and fetch. -1 balances by partition count only."),
	served(keyFaultHistory, configdef.TypeString, "standby", dynamic, configdef.OneOf("standby", "report"),
		"What the active controller does about a broker that is slow, has a broken link, or has paused or failed repeatedly. With standby, it moves the broker's partitions. With report, the problem is only listed. Brokers that are dead or cannot write fail over with both values."),
	served(keyNotices, configdef.TypeBoolean, "true", static, nil,
		"After another broker has failed, sends consumers of Java, librdkafka and franz-go one retriable error, so that they find the new leaders without waiting for a timeout."),
	served(keyHealthAddr, configdef.TypeString, "127.0.0.1:8080", static, nil,
		"Address of /healthz, /readyz, /metrics and the status page, as HOST:PORT or PORT. The value off disables them."),
	served(keyHealthRemote, configdef.TypeString, "all", static, configdef.OneOf("all", "metrics", "probes"),
		"What the health address serves to clients that do not connect over loopback. With probes, they get only the status codes of /healthz and /readyz. With metrics, they also get /metrics. The Helm chart sets one of these two."),
	served(keyStatusPage, configdef.TypeBoolean, "true", static, nil,
		"Serves a read-only status page at / on the health address. Without authentication, it shows the names of topics and groups, the settings of topics and the members of groups."),
	served(keyMaxOffsetSeries, configdef.TypeInt, "20000", static, configdef.AtLeast(0),
		"Number of committed offsets, and of partitions without one, that this broker exports as metrics, for consumer lag. Active groups come first, and a group that does not fit is left out whole. The value 0 exports none."),
	served(keyDebugProfiles, configdef.TypeBoolean, "false", static, nil,
		"Serves CPU and memory profiles under /debug/pprof/ on the health address."),
	served(keyAuditPurges, configdef.TypeBoolean, "true", static, nil,
		"Writes an audit line each time a Kafka Streams application purges a repartition topic. Failed purges and other deletions of records are always logged."),
	served(keyLogLevel, configdef.TypeString, "info", static, configdef.OneOf("trace", "debug", "info", "warn", "error"),
		"Lowest level of messages that are logged."),
	served(keyLogFormat, configdef.TypeString, "auto", static, configdef.OneOf("auto", "text", "json"),
		"Format of the log. The value auto means text on a terminal and JSON elsewhere."),
	served(keyShutdownTimeout, configdef.TypeInt, "80000", static, configdef.AtLeast(1000),
		"Longest time of a graceful shutdown. A broker of a cluster hands its partitions to the others until 10 s before it, and for at least half of it. The last serving broker may use three quarters of that time to wait for a starting successor. Keep it below the time after which the process is killed."),
	served(keySameRack, configdef.TypeBoolean, "false", static, nil,
		"Lists only brokers of the leader's rack as a partition's replicas, and gives the uniform assignor the leaders' racks, so that groups with client.rack read in their own rack (KIP-881). A list can then be shorter than min.insync.replicas. Set it on all brokers."),
	served(keyFsyncDeadline, configdef.TypeLong, "30000", static, configdef.AtLeast(0),
		"Timeout of a file operation. After it, the operation counts as failed and its partition is taken over again. 0 disables the timeout."),
	served(keyLeftovers, configdef.TypeLong, "3600000", static, configdef.AtLeast(30000),
		"How long the active controller waits for late writes before it removes abandoned temporary files, and the metadata and remote objects of a deleted topic. What a frozen broker writes to that topic later is never removed."),
	served(keyReserveBytes, configdef.TypeLong, "16777216", static, configdef.AtLeast(0),
		"Size of a reserve file that is deleted when a volume is full, so that the broker can still restart. On a file server, a reserve of 4 MiB or more grows by kaas.journal.buffer.bytes for each broker."),
	served(keyMinFreeBytes, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"Free space on a volume below which producers are refused. Consumers keep working and commit offsets, and transactions can end. kaas always leaves the space that it needs itself."),
	served(keyMinFreePercent, configdef.TypeInt, "0", static, configdef.Between(0, 90),
		"Like kaas.storage.min.free.bytes, as a percentage of the volume. The larger limit applies."),
	served(keyPartitionFiles, configdef.TypeInt, "7", static, configdef.Between(1, 100),
		"Open files to plan for each partition. Topics that would exceed ulimit -n are refused. With less than the default, partitions go offline if too many are in use at once."),
	served(keyClaimCheck, configdef.TypeString, "auto", static, configdef.OneOf("auto", "statx", "setattr", "setxattr"),
		"System call with which a leader checks its claim (fencing token). The value auto chooses by each volume's mount. A weaker check than a volume needs is refused unless kaas.storage.allow.unsafe is set."),
	served(keyLinks, configdef.TypeString, "auto", static, configdef.OneOf("auto", "charged", "free"),
		"Whether the volumes' quotas count each hard link as a copy, as JuiceFS's directory quotas do. If they are charged, a snapshot, clone or restore is refused unless its links fit. The value auto measures FUSE volumes once a day, and takes others for free."),
	served(keyAllowUnsafe, configdef.TypeBoolean, "false", static, nil,
		"Allows volumes that do not fence a replaced leader, such as SMB, SeaweedFS and object stores. Acknowledged records can be lost."),
	served(keyGroupAccess, configdef.TypeBoolean, "false", static, nil,
		"Lets the files' group read and write the data and read the keys, so that another user in that group can run the broker. The Helm chart sets it."),
	served(keyMoveBytes, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"Copy rate limit for each partition that moves to another volume. 0 means no limit. Two partitions move to a volume at a time."),
	served(keyFormatLevel, configdef.TypeInt, "0", static, onlyFormatLevel,
		"Has no effect, because brokers run only at format level 5. Any value but 0 and 5 stops the start."),
	served(keyJournal, configdef.TypeBoolean, "true", static, nil,
		"Commits small appends to many partitions with one write to a journal."),
	served(keyJournalBuffer, configdef.TypeLong, "33554432", static, configdef.AtLeast(0),
		"Memory in which journaled records wait for up to a minute before they go to their segments on a file server. It shortens the failover after a broker is killed. 0 disables the buffer."),
	served(keyCommitQueue, configdef.TypeInt, "250", dynamic, configdef.Between(0, 60000),
		"How long a file server may need for a broker's large commits in flight. Further ones wait in the broker, so that heartbeats and small commits pass them. Raise it if an fsync takes longer even with little traffic. 0 disables the limit."),
	served(keyCommitInterval, configdef.TypeInt, "0", static, configdef.Between(0, 1000),
		"Minimum time between two commits of small appends. It adds up to that much latency, and saves calls to the file server."),
	served(keyTailCacheBytes, configdef.TypeLong, "33554432", static, configdef.AtLeast(0),
		"Memory for recent batches, from which consumers at the end of a partition are served without a file call. 0 disables the cache."),
	served(keyMemoryBytes, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"Memory for records when there is no data directory. 0 means a quarter of the machine's memory, at most 1 GiB."),
	served(keyRemoteURL, configdef.TypeString, null, static, nil,
		"Remote store for tiered storage, the same on all brokers: s3://BUCKET/PREFIX with the optional parameters region, endpoint, path_style, instance_role, encryption, kms_key_id and storage_class, or file:///DIRECTORY."),
	served(keyRemoteCache, configdef.TypeLong, "134217728", static, configdef.AtLeast(1<<20),
		"Memory for records, indexes and listings that were read from the remote store."),
	served(keyRemoteCopyAge, configdef.TypeLong, "3600000", static, configdef.AtLeast(-1),
		"Longest time that a record of a tiered topic waits for the start of its upload. -1 means no limit."),
	served(keyRemoteDeleteDelay, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"How long the objects of deleted records and topics stay in the remote store, so that a backup can still use them. Erasure takes that long. 0 also deletes the objects that an earlier delay has kept. Set it on all brokers."),
	served(keyLetterPrefix, configdef.TypeString, "dlq.", dynamic, nil,
		"Prefix that the name of a dead-letter topic must have. Empty allows any name. For a team's share groups, the team's prefix replaces it."),
	served(keyLetterCreation, configdef.TypeBoolean, "false", dynamic, nil,
		"Creates a share group's missing dead-letter topic when the first record is written to it."),
	served(keyOffsetsTopic, configdef.TypeBoolean, "false", static, nil,
		"Keeps a copy of all committed offsets in the topic __consumer_offsets, for tools that read it. Set it on all brokers."),
	served(keySoftDelete, configdef.TypeLong, "0", static, configdef.AtLeast(0),
		"How long kaas topics restore can bring back a topic that a client has deleted. 0 deletes its records at once. Set it on all brokers."),
	ignored(keyValidation, configdef.TypeString, "auto", dynamic),
	served(keyMirrorNetworks, configdef.TypeList, null, static, nil,
		"Networks that mirrors may connect to, such as 10.0.0.0/8, separated by commas, or none. The default is loopback for a broker that listens only on loopback. For other brokers it is none without an authorizer, and all but loopback and link-local addresses with one."),
	served(keyUnprotect, configdef.TypeList, "", static, configdef.EachOf("tls", "authentication", "acls"),
		"Protections that the cluster gives up on purpose, separated by commas: tls, authentication, acls. Without it, a broker whose settings lack one that the cluster has does not start, unless it listens only on loopback."),
	served(keyCertificateFile, configdef.TypeString, null, static, nil,
		"PEM file with the certificate chain of TLS listeners, instead of ssl.keystore.location."),
	served(keyPrivateKeyFile, configdef.TypeString, null, static, nil,
		"PEM file with the private key of TLS listeners, instead of ssl.keystore.location."),
	served(keyClientCAFile, configdef.TypeString, null, static, nil,
		"PEM file with the CAs that sign client certificates, or a directory of such files named *.crt, instead of ssl.truststore.location."),
	served(keyReadable, configdef.TypeList, "", static, configdef.EachOf(readable...),
		"SASL mechanisms that are allowed without TLS although they expose passwords or tokens to the network."),
	served(keyPlaintextKeys, configdef.TypeBoolean, "false", static, nil,
		"Allows http in sasl.oauthbearer.jwks.endpoint.url. An attacker on the network can then impersonate any user."),
	served(keyPrefixes, configdef.TypeString, "", static, nil,
		"Prefixes of user names, one for each issuer in sasl.oauthbearer.expected.issuer, separated by commas. Required with several issuers."),
}, ownSASLKeys...)

// foreignKeys are undocumented keys that Kafka's components read from the same file, and keys that
// Kafka had before 3.7. They are ignored with a warning.
var foreignKeys = []string{
	"log.initial.task.delay.ms", "producer.id.expiration.check.interval.ms", "server.max.startup.time.ms",
	"unclean.leader.election.interval.ms", "unstable.api.versions.enable", "unstable.feature.versions.enable", "unstable.metadata.versions.enable",
	"internal.metadata.log.segment.bytes", "internal.metadata.max.batch.size.in.bytes", "internal.metadata.delete.delay.millis",
	"port", "host.name", "advertised.host.name", "advertised.port",
}

// foreignPrefixes are the prefixes of further keys that are ignored with a warning.
var foreignPrefixes = []string{
	"zookeeper.", "controller.", "metadata.", "share.coordinator.", "group.share.", "group.streams.", "group.consumer.",
	"group.coordinator.", "remote.", "rsm.config.", "rlmm.config.", "confluent.",
}

func checkClusterID(_ string, v configdef.Value) (offending, reason string) {
	if v.Text() == "" || clusterdir.ValidClusterID(v.Text()) {
		return "", ""
	}
	return v.Text(), "want up to 128 letters, digits, '-', '_' and '.'"
}

func onlyFormatLevel(_ string, v configdef.Value) (offending, reason string) {
	if level := v.Int64(); level == 0 || level == int64(formats.Level) {
		return "", ""
	}
	return v.Text(), fmt.Sprintf("This release runs only at format level %d; remove the setting, and see docs/operate/upgrade.md", formats.Level)
}
