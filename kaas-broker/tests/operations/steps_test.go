package operations

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// step is a kind of line.
type step struct {
	feature string // that a seed must enable; empty for all seeds
	weight  int
	// usage has the verb, and each flag that its lines can have.
	usage string
	// repeatable steps are interrupted by faults.
	repeatable bool
	draw       func(*generator) string
}

func (s step) flagNames() []string { return strings.Split(s.usage, " --")[1:] }

const once, repeatable = false, true

var line = fmt.Sprintf

// always is for a line without any choice.
func always(text string) func(*generator) string { return func(*generator) string { return text } }

// topicSettings has the choices of each feature. Those of all seeds have no effect that the model knows,
// but copies must keep them.
var topicSettings = map[string][]string{
	"": {
		"segment.bytes=130", "segment.bytes=130", "segment.ms=2000", "compression.type=gzip", "compression.type=zstd compression.zstd.level=1",
		"compression.gzip.level=1 compression.lz4.level=1", "max.message.bytes=100000 min.insync.replicas=2", "flush.ms=100 index.interval.bytes=0",
		"message.timestamp.type=LogAppendTime kaas.record.validation=all", "message.timestamp.after.max.ms=600000 message.timestamp.before.max.ms=600000",
		"message.downconversion.enable=false message.timestamp.difference.max.ms=600000",
		"file.delete.delay.ms=1 preallocate=true segment.index.bytes=4096 segment.jitter.ms=1 unclean.leader.election.enable=true",
		"follower.replication.throttled.replicas=* leader.replication.throttled.replicas=* message.format.version=3.0-IV1",
		"errors.deadletterqueue.group.enable=true remote.copy.lag.bytes=-1 remote.copy.lag.ms=0", "internal.segment.bytes=4096",
	},
	"retention": {"retention.ms=5000", "retention.ms=40000 segment.bytes=130", "retention.ms=172800000", "retention.bytes=200 segment.bytes=130"},
	"compaction": {
		"cleanup.policy=compact segment.bytes=130 min.cleanable.dirty.ratio=0.0", "cleanup.policy=compact,delete segment.bytes=130 min.cleanable.dirty.ratio=0.0",
		"cleanup.policy=compact segment.bytes=130 min.cleanable.dirty.ratio=0.0 delete.retention.ms=5000", "cleanup.policy=delete",
		"cleanup.policy=compact min.compaction.lag.ms=10000 max.compaction.lag.ms=20000",
	},
	"tiering": {
		"remote.storage.enable=true", "remote.storage.enable=true local.retention.ms=1000", "remote.storage.enable=true local.retention.bytes=0 segment.bytes=130",
		"remote.storage.enable=true local.retention.ms=1000 segment.bytes=130", "remote.storage.enable=false remote.log.delete.on.disable=true",
		"remote.log.copy.disable=true local.retention.ms=-2 local.retention.bytes=-2",
	},
	"moves": {"kaas.volumes=bulk", "kaas.volumes=fast", "kaas.volumes=default"},
}

func configure(feature string) step {
	return step{feature, 5, "kaas topics alter --config --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas topics alter %s%s", g.topic(), asFlags(g.config(feature)))
	}}
}

func takeSnapshot(feature string) step {
	return step{feature, 3, "kaas snapshots create --keep --replace --dry-run", repeatable, func(g *generator) string {
		return line("%s: kaas snapshots create %s%s%s", g.user(), g.pick(snapshotNames...), g.pick("", " --keep=30d", " --keep=30d", " --keep=40s"), g.maybe(2, " --replace"))
	}}
}

func copySnapshot(feature string) step {
	return step{feature, 2, "copy", once, func(g *generator) string { return "env: copy " + g.snapshot() }}
}

func backUp(feature string) step {
	return step{feature, 1, "kaas backups create --share --keep-daily --keep-within", once, func(g *generator) string {
		return "admin: kaas backups create" + g.maybe(2, " --share=50%") + g.pick("", " --keep-daily=1", " --keep-within=1h", " --keep-daily=1 --keep-within=0")
	}}
}

var steps = slices.Concat(topicSteps, clientSteps, streamsSteps, deadLetterSteps, copySteps, mirrorSteps, pushSteps, accessSteps, clusterSteps)

var topicSteps = []step{
	{"", 4, "kaas topics create --partitions --replication-factor --config --if-not-exists --dry-run", repeatable, func(g *generator) string {
		return line("%s: kaas topics create %s%s%s%s", g.user(), g.anyTopic(), g.pick("", " --partitions=2", " --replication-factor=2"), g.configFlags(), g.maybe(8, " --if-not-exists"))
	}},
	{"", 1, "create", once, func(g *generator) string { return "admin: create " + g.anyTopic() }},
	{"", 2, "kaas topics delete --if-exists --dry-run", repeatable, func(g *generator) string {
		return line("%s: kaas topics delete %s%s", g.user(), g.topic(), g.maybe(6, " --if-exists"))
	}},
	{"", 1, "kaas topics alter --partitions --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas topics alter %s --partitions=%d", g.topic(), 2+g.IntN(2))
	}},
	{"", 2, "kaas topics alter --delete-config --dry-run", repeatable, func(g *generator) string {
		topic, key := g.setKey()
		return line("admin: kaas topics alter %s --delete-config=%s", topic, g.pick(key, "kaas.cleanup.paused"))
	}},
	{"", 1, "kaas config set --topic --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas config set --topic=%s %s", g.topic(), g.pick(strings.Join(g.anyConfig(), " "), "kaas.cleanup.paused=true"))
	}},
	{"", 1, "kaas config unset --topic --dry-run", repeatable, func(g *generator) string {
		topic, key := g.setKey()
		return line("admin: kaas config unset --topic=%s %s", topic, key)
	}},
	{"", 1, "kaas apply --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas apply %s %d %s", g.anyTopic(), 2+g.IntN(2), strings.Join(g.anyConfig(), " "))
	}},
	{"", 1, "replace-config", repeatable, func(g *generator) string {
		return line("admin: replace-config %s %s", g.topic(), strings.Join(g.anyConfig(), " "))
	}},
	configure("retention"), configure("compaction"), configure("tiering"), configure("moves"),
	{"trim", 4, "kaas topics delete-records --before --partition --dry-run", repeatable, func(g *generator) string {
		topic, partition, _ := strings.Cut(g.partition(), " ")
		return line("%s: kaas topics delete-records %s %s", g.user(), topic, g.pick("--before=end", line("--before=%d --partition=%s", 1+g.IntN(3), partition)))
	}},
	{"soft-deletion", 3, "kaas topics delete --dry-run", repeatable, func(g *generator) string { return "admin: kaas topics delete " + g.topic() }},
	{"soft-deletion", 5, "kaas topics restore --id --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas topics restore %s%s", g.anyTopic(), g.pick("", "", " --id=@0", " --id=@1"))
	}},
}

var clientSteps = []step{
	{"", 16, "produce", repeatable, func(g *generator) string { return line("%s: produce %s %s", g.user(), g.partition(), g.record()) }},
	{"", 1, "kaas produce --topic --partition --key --tombstone", once, func(g *generator) string {
		topic, partition, _ := strings.Cut(g.partition(), " ")
		return line("admin: kaas produce --topic=%s --partition=%s --key=%s", topic, partition, strings.Replace(g.record(), " "+model.Tombstone, " --tombstone", 1))
	}},
	{"", 1, "kaas consume --topic --until-end --isolation-level", once, func(g *generator) string {
		return line("admin: kaas consume --topic=%s --until-end%s", g.topic(), g.maybe(2, " --isolation-level=read_uncommitted"))
	}},
	{"", 1, "inspect", once, func(g *generator) string { return "admin: inspect " + g.partition() }},
	{"transactions", 9, "send --second-protocol", repeatable, func(g *generator) string {
		return line("%s: send %s %s %s%s", g.user(), g.pick(g.transaction(), g.pick(transactionalIDs...)), g.partition(), g.record(), g.maybe(2, " --second-protocol"))
	}},
	{"transactions", 2, "stage", repeatable, func(g *generator) string {
		return line("admin: stage %s %s %s %d", g.transaction(), g.group(), g.partition(), g.IntN(4))
	}},
	{"transactions", 3, "end", repeatable, func(g *generator) string {
		return line("%s: end %s %s", g.user(), g.transaction(), g.pick("commit", "commit", "abort"))
	}},
	{"transactions", 1, "kaas transactions abort --dry-run", repeatable, func(g *generator) string { return "admin: kaas transactions abort " + g.transaction() }},
	{"groups", 6, "commit", repeatable, func(g *generator) string {
		return line("%s: commit %s %s %d", g.user(), g.group(), g.partition(), g.IntN(4))
	}},
	{"groups", 2, "join", once, func(g *generator) string {
		return line("admin: join %s %s %s %s", g.group(), g.topic(), g.pick("classic", "consumer"), g.pick(clientIDs...))
	}},
	{"groups", 2, "leave", once, func(g *generator) string { return "admin: leave " + g.knownGroup() }},
	{"groups", 1, "kaas groups reset-offsets --topic --to --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas groups reset-offsets %s --topic=%s --to=%s", g.group(), g.pick(g.topic(), strings.Replace(g.partition(), " ", ":", 1)), g.pick("earliest", "latest", "1"))
	}},
	{"groups", 1, "delete-offsets", once, func(g *generator) string { return line("admin: delete-offsets %s %s", g.knownGroup(), g.topic()) }},
	{"groups", 1, "kaas groups delete --dry-run", repeatable, func(g *generator) string { return "admin: kaas groups delete " + g.knownGroup() }},
	{"groups", 1, "kaas config set --group --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas config set --group=%s consumer.heartbeat.interval.ms=6000", g.group())
	}},
	{"groups", 1, "kaas config unset --group --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas config unset --group=%s consumer.heartbeat.interval.ms", g.group())
	}},
	{"share-groups", 4, "kaas groups reset-offsets --share --topic --to --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas groups reset-offsets %s --share --topic=%s --to=%s", g.shareGroup(), g.topic(), g.pick("earliest", "earliest", "latest", "1"))
	}},
	{"share-groups", 6, "acknowledge", once, func(g *generator) string {
		return line("%s: acknowledge %s %s %d", g.user(), g.shareGroup(), g.partition(), 1+g.IntN(3))
	}},
	{"share-groups", 1, "join", once, func(g *generator) string {
		return line("admin: join %s %s share %s", g.shareGroup(), g.topic(), g.pick(clientIDs...))
	}},
	{"share-groups", 2, "leave", once, func(g *generator) string { return "admin: leave " + g.shareGroup() }},
	{"share-groups", 1, "delete-offsets", once, func(g *generator) string { return line("admin: delete-offsets %s %s", g.shareGroup(), g.topic()) }},
	{"share-groups", 1, "kaas groups delete --dry-run", repeatable, func(g *generator) string { return "admin: kaas groups delete " + g.shareGroup() }},
}

var copySteps = []step{
	takeSnapshot("clones"), takeSnapshot("restores"), takeSnapshot("imports"), copySnapshot("restores"), copySnapshot("imports"),
	backUp("restores"), backUp("imports"),
	{"restores", 1, "kaas backups adopt --force --dry-run", repeatable, func(g *generator) string {
		return "admin: kaas backups adopt" + g.maybe(3, " --force")
	}},
	{"imports", 7, "kaas topics restore --from --groups --remote-storage --allow-gaps --dry-run", repeatable, func(g *generator) string {
		text := line("admin: kaas topics restore %s%s --from=%s%s", g.anyTopic(), g.maybe(2, "="+g.anyTopic()), g.copyOfCluster(), g.maybe(2, " --groups"))
		if g.here().Remote {
			text += g.pick("", " --remote-storage="+remoteURL, " --remote-storage="+remoteURL, " --remote-storage="+remoteURL+" --allow-gaps")
		}
		return text
	}},
	{"imports", 2, "kaas topics delete --dry-run", repeatable, func(g *generator) string { return "admin: kaas topics delete " + g.topic() }},
	{"clones", 6, "kaas topics clone --snapshot --groups --dry-run", repeatable, func(g *generator) string {
		return line("%s: kaas topics clone %s %s%s%s", g.user(), g.topic(), g.anyTopic(), g.maybe(2, " --snapshot="+g.snapshot()), g.maybe(2, " --groups"))
	}},
	{"clones", 1, "kaas snapshots delete --backed-up --if-exists --dry-run", repeatable, func(g *generator) string {
		return line("%s: kaas snapshots delete %s%s", g.user(), g.snapshot(), g.pick("", " --backed-up", " --if-exists"))
	}},
	{"restores", 3, "kaas snapshots restore --skip-records --adopt-remote", repeatable, func(g *generator) string {
		return line("%s: kaas snapshots restore %s%s%s", g.pick(model.Offline, model.Offline, model.Admin), g.copyOfCluster(), g.maybe(4, " --skip-records"), g.remoteFlag())
	}},
	{"restores", 1, "kaas snapshots restore --cluster-dir-only", repeatable, func(g *generator) string {
		return line("offline: kaas snapshots restore %s --cluster-dir-only", g.copyOfCluster())
	}},
	{"restores", 1, "kaas snapshots verify --records --share", once, func(g *generator) string {
		return line("admin: kaas snapshots verify %s%s", g.copyOfCluster(), g.pick("", " --records", " --share=50%"))
	}},
}

func ofMirror(verb string) step {
	return step{"mirror", 1, "kaas mirror " + verb + " --dry-run", repeatable, always(line("admin: kaas mirror %s %s", verb, mirrorName))}
}

var mirrorSteps = []step{
	{"mirror", 3, "kaas topics create --partitions", once, func(g *generator) string {
		return line("source: kaas topics create %s%s%s", g.anyTopic(), g.maybe(2, " --partitions=2"), g.maybe(3, " --config=segment.bytes=130"))
	}},
	{"mirror", 1, "kaas topics alter --partitions", once, func(g *generator) string { return line("source: kaas topics alter %s --partitions=3", g.anyTopic()) }},
	{"mirror", 5, "produce", once, func(g *generator) string {
		return line("source: produce %s %s", g.partitionIn(g.world.model.Source), g.record())
	}},
	{"mirror", 1, "send", once, func(g *generator) string {
		return line("source: send slow %s %s", g.partitionIn(g.world.model.Source), g.record())
	}},
	{"mirror", 2, "end", once, func(g *generator) string { return "source: end slow " + g.pick("commit", "abort") }},
	{"mirror", 1, "commit", once, func(g *generator) string {
		return line("source: commit moving %s 0", g.partitionIn(g.world.model.Source))
	}},
	{"mirror", 6, "kaas mirror create --source-config --topics --follow-acls --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas mirror create %s --source-config=source%s%s", mirrorName, g.maybe(3, " --topics=[vx].*"), g.maybe(3, " --follow-acls"))
	}},
	{"mirror", 1, "kaas mirror alter --topics --follow-acls --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas mirror alter %s %s", mirrorName, g.pick("--topics=.*", "--topics=or.*", "--follow-acls", "--follow-acls=false"))
	}},
	{"mirror", 1, "kaas acls create --allow --deny", once, func(g *generator) string {
		return line("source: kaas acls create %s --%s='read topic orders'", model.SourceUser, g.pick("allow", "deny"))
	}},
	{"mirror", 1, "kaas acls delete --allow --deny", once, func(g *generator) string {
		return line("source: kaas acls delete %s --%s='read topic orders'", model.SourceUser, g.pick("allow", "deny"))
	}},
	{"mirror", 3, "kaas mirror rehearse --prefix --remove --dry-run", once, func(g *generator) string {
		return line("admin: kaas mirror rehearse %s --prefix=try-%s", mirrorName, g.maybe(2, " --remove"))
	}},
	{"mirror", 3, "kaas mirror promote --all --force --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas mirror promote %s %s%s", mirrorName, g.pick("--all", g.topic(), g.topic()), g.maybe(2, " --force"))
	}},
	{"mirror", 1, "kaas mirror resync --dry-run", once, func(g *generator) string { return line("admin: kaas mirror resync %s %s", mirrorName, g.topic()) }},
	ofMirror("pause"), ofMirror("resume"), ofMirror("resume"), ofMirror("delete"),
}

func (g *generator) acl() string {
	if g.IntN(4) == 0 {
		return g.pick("'alter cluster'", "'read group billing'", "'write transactional-id slow'")
	}
	return line("'%s topic %s'", g.pick("read", "write", "create", "delete", "describe", "all"), g.pick(g.anyTopic(), g.anyTopic(), "or*"))
}

var accessSteps = []step{
	{"acls", 3, "kaas acls create --allow --deny --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas acls create %s --%s=%s", g.pick(model.Users...), g.pick("allow", "deny"), g.acl())
	}},
	{"acls", 3, "kaas acls delete --allow --deny --all --dry-run", repeatable, func(g *generator) string {
		return "admin: kaas acls delete " + g.pick("ada --deny="+g.acl(), "bob --deny="+g.acl(), "bob --allow='write topic or*'", "dan --all")
	}},
	{"acls", 1, "kaas users add --password-file --allow --dry-run", once, func(g *generator) string {
		return "admin: kaas users add dan --password-file=first-password" + g.maybe(2, " --allow='read topic orders'")
	}},
	{"acls", 1, "kaas users password --password-file --dry-run", repeatable, always("admin: kaas users password dan --password-file=second-password")},
	{"acls", 1, "kaas users remove --dry-run", repeatable, always("admin: kaas users remove dan")},
	{"acls", 1, "authenticate", once, func(g *generator) string {
		return "admin: authenticate dan " + g.pick("first-password", "second-password")
	}},
	{"acls", 1, "kaas quotas set --user --dry-run", repeatable, always("admin: kaas quotas set --user=ada producer_byte_rate=1000000")},
	{"acls", 1, "kaas quotas delete --user --dry-run", repeatable, always("admin: kaas quotas delete --user=ada producer_byte_rate")},
}

var clusterSteps = []step{
	{"", 3, "wait", once, func(g *generator) string { return "env: wait " + g.pick("5s", "15s", "45s", "70s") }},
	{"", 2, "restart", once, func(g *generator) string {
		return line("env: restart %d %s", g.node(), g.pick("stop", "kill", "power-off"))
	}},
	{"", 3, "kaas status", once, func(g *generator) string {
		return "admin: " + g.pick(slices.DeleteFunc(g.queries(), func(query string) bool { return strings.Contains(query, "mirror") && !g.features["mirror"] })...)
	}},
	{"", 1, "kaas config set --dry-run", repeatable, func(g *generator) string {
		i := g.IntN(2)
		return line("admin: kaas config set %s=%d %s=%s", brokerSetting, 2_000_000+i, faultSetting, []string{"standby", "report"}[i])
	}},
	{"days", 2, "days", once, func(g *generator) string { return "env: days " + g.pick("1", "1", "3", "8") }},
	{"days", 1, "stop", once, func(g *generator) string { return "env: stop " + g.pick("2h", "8d") }},
	{"moves", 4, "kaas volumes move --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas volumes move %s %s", g.pick(g.topic(), strings.Replace(g.partition(), " ", ":", 1)), g.pick("default", "bulk", "fast"))
	}},
	{"moves", 1, "kaas volumes drain --to --dry-run", repeatable, func(g *generator) string {
		return line("admin: kaas volumes drain %s --to=%s", g.pick("bulk", "fast"), g.pick("default", "bulk"))
	}},
	{"brokers", 3, "reassign", once, func(g *generator) string { return line("admin: reassign %s %d", g.partition(), g.node()) }},
	{"brokers", 2, "replicate", once, func(g *generator) string { return line("admin: replicate %s %d", g.topic(), g.node()) }},
	{"brokers", 1, "kaas brokers drain --dry-run", once, func(g *generator) string { return line("admin: kaas brokers drain %d", g.node()) }},
	{"brokers", 1, "kaas brokers undrain --dry-run", once, func(g *generator) string { return line("admin: kaas brokers undrain %d", g.node()) }},
	{"brokers", 1, "kaas brokers unregister", once, func(g *generator) string { return line("admin: kaas brokers unregister %d", g.node()) }},
	{"level", 5, "kaas format-level set --dry-run", repeatable, func(g *generator) string {
		return line("%s: kaas format-level set %s", g.user(), g.pick("5", "5", "5", "4"))
	}},
	{"repairs", 1, "kaas repair-partition --dry-run", repeatable, func(g *generator) string { return "admin: kaas repair-partition " + g.partition() }},
	{"repairs", 2, "damage", once, func(g *generator) string { return line("admin: damage %s %d", g.partition(), g.IntN(4)) }},
	{"repairs", 3, "kaas repair-volumes --rebuild-assignment --rebuild-cluster-dir --adopt-remote", repeatable, func(g *generator) string {
		return g.pick("offline", "offline", "admin") + ": kaas repair-volumes" + g.pick(g.remoteFlag(), g.remoteFlag(), " --rebuild-assignment", " --rebuild-cluster-dir")
	}},
	{"repairs", 1, "kaas repair-volumes --lost-volume", repeatable, always("offline: kaas repair-volumes --lost-volume=bulk")},
	{"repairs", 1, "kaas rotate-keys --dry-run", repeatable, func(g *generator) string { return g.pick("offline", "admin") + ": kaas rotate-keys" }},
	{"repairs", 1, "kaas free-space --delete-topic --delete-snapshot --force --dry-run", once, func(g *generator) string {
		return "admin: kaas free-space " + g.pick("--delete-snapshot="+g.snapshot(), "--delete-topic="+g.topic()+g.pick("", "@0", " --force"))
	}},
}

// queries are the commands that change nothing.
func (g *generator) queries() []string {
	return queries(g.topic(), g.knownGroup(), g.transaction())
}

func queries(topic, group, transaction string) []string {
	return []string{
		"kaas status", "kaas topics list", "kaas topics list --deleted", "kaas topics describe " + topic, "kaas config describe --topic=" + topic,
		"kaas groups list", "kaas groups describe " + group, "kaas transactions list --open", "kaas transactions describe " + transaction,
		"kaas snapshots list --sizes", "kaas acls list", "kaas users list", "kaas quotas list", "kaas brokers list", "kaas volumes list",
		"kaas format-level describe", "kaas mirror list", "kaas mirror describe " + mirrorName, "kaas mirror check " + mirrorName,
		"kaas mirror copy-acls --source-config=source", "kaas doctor --accept=" + acceptedFindings(), "kaas doctor --report=-",
		"kaas clients list --group-by=user",
	}
}

func allFeatures() []string {
	features := map[string]bool{}
	for _, s := range steps {
		features[s.feature] = true
	}
	return keys(features)[1:]
}

// featuresOf returns the features that a line uses on the topics that it touches.
func featuresOf(l model.Line) (features []string) {
	verbs := map[string]string{
		"kaas topics delete-records": "trim", "kaas topics restore": "soft-deletion", "send": "transactions", "end": "transactions", "commit": "groups", "streams": "groups",
		"acknowledge": "share-groups", "reject": "share-groups", "kaas topics clone": "clones", "kaas snapshots restore": "restores", "kaas mirror promote": "mirror",
		"kaas acls create": "acls", "days": "days", "stop": "days", "kaas volumes move": "moves", "reassign": "brokers", "kaas brokers drain": "brokers",
		"kaas format-level set": "level", "kaas repair-volumes": "repairs", "kaas repair-partition": "repairs", "damage": "repairs",
	}
	if l.Has("from") {
		return []string{"imports"}
	} else if feature := verbs[l.Verb]; feature != "" {
		return []string{feature}
	}
	for pair, feature := range map[string]string{"retention.": "retention", "cleanup.policy=compact": "compaction", "remote.storage.enable=true": "tiering"} {
		if slices.ContainsFunc(slices.Concat(l.Values("config"), l.Args), func(text string) bool { return strings.HasPrefix(text, pair) }) {
			features = append(features, feature)
		}
	}
	return features
}
