package doctor

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// check is a row of the production checklist.
type check struct {
	// name is what --accept takes, so a released one must stay.
	name string
	// goal is the row's text in docs/operate/production.md, and page a path below docs.
	goal, page   string
	risk, remedy string
	run          rule
}

// checks is the table from which `make generate` writes the checklist's page.
func checks() []check {
	return slices.Concat(storageChecks(), topicChecks(), producerChecks(), securityChecks(), operationChecks(), machineChecks())
}

const sharedFileSystemRemedy = "Limit each directory with a quota on the file server, or move one to another file system. " +
	"On Kubernetes, both claims are on one file system: use a StorageClass that enforces their sizes, " +
	"or another one in storage.controlPlane.className."

func storageChecks() []check {
	return []check{{
		name: "file-system", goal: "The file systems and mount options are supported.", page: "operate/file-systems.md#platforms",
		risk:   "Acknowledged records can be lost, or a failover can take minutes.",
		remedy: "Put the data and cluster directories on a supported file system, with the mount options that it needs.",
		run:    withStorageNotes(eachBroker(fileSystems)).unless(unknownMounts),
	}, {
		name: "unsafe-storage", goal: "No broker allows unsafe storage.", page: "operate/file-systems.md#platforms",
		risk:   "A volume that fails its safety tests stays in use, and can lose acknowledged records.",
		remedy: "Remove kaas.storage.allow.unsafe, and restart the brokers.",
		run:    when(func(b *adminapi.Checkup) bool { return b.AllowUnsafe }, "kaas.storage.allow.unsafe is true"),
	}, {
		name: "space", goal: "No volume is almost full.", page: "operate/sizing.md#space",
		risk:   "A full volume refuses records.",
		remedy: "Enlarge the volume, shorten the retention, or delete topics and snapshots.",
		run:    rule(space).unless(unknownSpace),
	}, {
		name: "cluster-volume", goal: "The cluster directory has its own volume.", page: "operate/cluster.md#move-the-cluster-directory",
		risk: "A full data volume can stop the active controller.",
		remedy: "Move it to another file system with kaas move-cluster-dir, and set --cluster-dir. " +
			"In the chart, set storage.controlPlane.enabled at the first install.",
		run: clusterVolume,
	}}
}

func topicChecks() []check {
	return []check{{
		name: "flush", goal: "Topics sync before they acknowledge.", page: "concepts/guarantees.md#clients-and-settings",
		risk:   "A crash or a failover can lose the last second of acknowledged records.",
		remedy: "Remove log.flush.interval.messages from the brokers, and flush.messages from the topics.",
		run:    topics(func(b *adminapi.Checkup) adminapi.TopicSet { return b.Unsynced }, "flush.messages is above 1"),
	}, {
		name: "auto-create", goal: "A misspelled name creates no topic.", page: "reference/settings.md#broker-settings",
		risk:   "A producer with a misspelled topic writes records that nobody reads.",
		remedy: "Set auto.create.topics.enable=false, and restart the brokers. In the chart, set broker.autoCreateTopics.enabled=false.",
		run:    when(func(b *adminapi.Checkup) bool { return b.AutoCreate }, "auto.create.topics.enable is true"),
	}, {
		name: "soft-delete", goal: "Deleted topics can be restored.", page: "operate/command-line.md#delete-and-restore",
		risk:   "A topic that a client deletes by mistake is gone at once.",
		remedy: "Set kaas.topic.soft.delete.ms, for example to 1d, and restart the brokers.",
		run:    when(func(b *adminapi.Checkup) bool { return b.SoftDelete == 0 }, "kaas.topic.soft.delete.ms is 0"),
	}}
}

func producerChecks() []check {
	const lasts = " The finding ends 15 minutes later."
	return []check{{
		name: "acks", goal: "Producers wait for the sync.", page: "concepts/guarantees.md#clients-and-settings",
		risk:   "A crash or a failover can lose records that these producers count as written.",
		remedy: "Set acks=all in these producers." + lasts,
		run:    producers(adminapi.NoAcks, func(adminapi.Producer) string { return "acks is 0" }),
	}, {
		name: "idempotence", goal: "Retries cause no duplicates.", page: "concepts/guarantees.md#clients-and-settings",
		risk:   "A retry, as during a failover, can duplicate or reorder records.",
		remedy: "Set enable.idempotence=true and acks=all in these producers." + lasts,
		run:    producers(adminapi.NotIdempotent, func(adminapi.Producer) string { return "it is not idempotent" }),
	}, {
		name: "batch-size", goal: "Small batches slow no producer.", page: "operate/production.md#slow-producers",
		risk:   "A producer has only five batches in flight for a partition, so their size and the time of a sync limit its throughput.",
		remedy: "Raise batch.size in these producers. Their buffer.memory should hold a batch for each partition that they write to." + lasts,
		run:    producers(adminapi.SmallBatches, batchAdvice),
	}, {
		name: "quotas", goal: "If several clients write, each has a quota.", page: "security/quotas.md",
		risk:   "One client can use up the storage's throughput, and slow all others.",
		remedy: "Set a default above your clients' usual rates, such as: kaas quotas set --default user producer_byte_rate=50MB consumer_byte_rate=100MB",
		run:    withProducers(quotas),
	}}
}

func securityChecks() []check {
	return []check{{
		name: "encryption", goal: "Listeners use TLS.", page: "security/authentication.md",
		risk:   "Anyone on the network can read and change records in transit.",
		remedy: "Use SASL_SSL or SSL. In the chart, set tls on each listener.",
		run:    eachBroker(encryption),
	}, {
		name: "authentication", goal: "Listeners authenticate clients.", page: "security/authentication.md",
		risk:   "Anyone who reaches the port is admitted, as User:ANONYMOUS.",
		remedy: "Use SASL_SSL, or SSL with ssl.client.auth=required. In the chart, set authentication on each listener.",
		run:    eachBroker(authentication),
	}, {
		name: "acls", goal: "ACLs are enforced, and none opens all topics, all groups or the cluster to everyone.", page: "security/acls.md",
		risk: "Clients can read, write and delete topics that are not theirs.",
		remedy: "Set authorizer.class.name; in the chart, authorization.type=simple. " +
			"Remove allow.everyone.if.no.acl.found, and User:ANONYMOUS from super.users. Replace ACLs for everyone with ACLs for each user.",
		run: eachBroker(acls),
	}, {
		name: "key-files", goal: "Keys on the volume are private.", page: "security/authentication.md#if-a-backup-leaks",
		risk:   "Whoever can read the peer key is an administrator.",
		remedy: "Run chmod -R o-rwx on the cluster directory, and replace the keys with kaas rotate-keys. In the chart, see storage.rotateKeys.",
		run:    keyFiles,
	}, {
		name: "audit-log", goal: "Brokers write an audit log.", page: "security/audit.md",
		risk:   "Changes, denials and failed authentications leave no trace.",
		remedy: "Start the brokers with the log level info.",
		run: when(func(b *adminapi.Checkup) bool { return b.LogLevel == "warn" || b.LogLevel == "error" },
			"the log level is above info"),
	}}
}

func operationChecks() []check {
	const week = 7 * 24 * time.Hour
	return []check{{
		name: "backup", goal: "A backup is under 26 hours old.", page: "operate/backup.md",
		risk:   "kaas keeps one copy, so a lost volume or a mistake loses all records since the last backup.",
		remedy: "Run kaas backups create now, and on a schedule. In the chart, set backup.schedule, and start the CronJob once.",
		run:    backup,
	}, {
		name: "remote-delete-delay", goal: "Deleted remote objects stay over a week.", page: "operate/tiered-storage.md#keep-deleted-objects-for-backups",
		risk:   "A backup cannot restore tiered records whose objects have been deleted.",
		remedy: "Set kaas.remote.delete.delay.ms to the age of your oldest backup plus a week.",
		run: when(func(b *adminapi.Checkup) bool { return b.Tiered && b.RemoteDeleteDelay <= week },
			"kaas.remote.delete.delay.ms is a week or less"),
	}, {
		name: "metrics", goal: "Metrics are scraped or pushed.", page: "operate/monitoring.md#prometheus",
		risk: "No alert can fire for these brokers.",
		remedy: "Set --health-addr 0.0.0.0:8080, and have Prometheus scrape it. " +
			"With the chart, check that Prometheus selects the PodMonitor of observability.podMonitor, and that networkPolicy.metricsPeers admits it.",
		run: withScrapes(eachBroker(scrapes)),
	}, {
		name: "problems", goal: "There are no problems or differing settings.", page: "runbook.md#problems",
		risk:   "Clients may be failing now, or after the next fault.",
		remedy: "Follow the runbook until kaas status prints \"No problems.\"",
		run:    noProblems,
	}, {
		name: "addresses", goal: "Other machines can use the advertised addresses.", page: "operate/single-broker.md#listeners",
		risk:   "Clients on other machines cannot reach the broker.",
		remedy: "Listen on the network, and set advertised.listeners to an address that clients reach.",
		run:    eachBroker(addresses),
	}}
}

func machineChecks() []check {
	return []check{{
		name: "brokers", goal: "Brokers run on several machines, one on each.", page: "operate/sizing.md#brokers",
		risk:   "The loss of one machine stops the cluster, or several of its brokers.",
		remedy: "Run at least two brokers, each on its own machine. In the chart, see broker.replicaCount and broker.affinity.",
		run:    machines,
	}, {
		name: "memory", goal: "Brokers use under 80 % of their memory.", page: "operate/sizing.md#brokers",
		risk:   "The broker spends its time on garbage collection, or is killed.",
		remedy: "Give it more memory. In the chart, raise broker.resources.limits.memory.",
		run:    eachBroker(memory).unless(unknownMemory),
	}, {
		name: "cpu-limit", goal: "A CPU limit is at least 200 millicores.", page: "operate/sizing.md#brokers",
		risk:   "Below that, a burst of thousands of clients can make a broker miss heartbeats.",
		remedy: "Raise the limit. In the chart, raise broker.resources.limits.cpu.",
		run:    when(hasTinyCPULimit, "its CPU limit is lower"),
	}, {
		name: "open-files", goal: "Each broker may open all partitions.", page: "reference/limits.md#open-files",
		risk:   "After a failover, the broker lacks files for partitions or connections.",
		remedy: "Raise ulimit -n, or systemd's LimitNOFILE.",
		run:    eachBroker(openFiles).unless(unknownFileLimit),
	}, {
		name: "clocks", goal: "The clocks agree.", page: "operate/fitness.md",
		risk:   "The brokers probe at different times, so a stall of the file server can be blamed on one of them.",
		remedy: "Synchronize the machines' clocks with NTP.",
		run:    clocks,
	}}
}

func hasTinyCPULimit(b *adminapi.Checkup) bool {
	const leastCores = 0.2
	return b.Machine.CPULimit > 0 && b.Machine.CPULimit < leastCores
}
