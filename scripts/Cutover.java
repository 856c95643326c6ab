import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Completes a migration with MirrorMaker 2, as docs/migrate/from-kafka.md describes it. It uses
 * Apache Kafka's own client, so it connects with every properties file that MirrorMaker accepts.
 * It never changes the old cluster.
 */
public class Cutover {
    static final String USAGE = """
        Usage: java -cp "$KAFKA_HOME/libs/*" Cutover.java check|copy OLD.properties NEW.properties [SKIP]
          check  lists the topics, settings, records and group positions that the new cluster lacks
          copy   adds the old cluster's ACLs, quotas and timestamp settings to the new cluster
          SKIP   a regular expression for the topics and groups that stay behind""";

    /** MirrorMaker's progress, on the new cluster. The name contains the old cluster's alias. */
    static final String PROGRESS_TOPIC = "mm2-offsets.old.internal";
    static final String NEVER_MIRRORED =
        "__.*|heartbeats|mm2-.*\\.internal|.*\\.checkpoints\\.internal|console-consumer-.*";
    /** Settings that lose or refuse records when the clusters' defaults differ. */
    static final List<String> COMPARED =
        List.of("cleanup.policy", "retention.ms", "retention.bytes", "max.message.bytes");
    static final Duration READ_TIMEOUT = Duration.ofMinutes(5);

    final Cluster source;
    final Cluster target;
    final Pattern skipped;
    final SortedSet<String> problems = new TreeSet<>();

    Cutover(Cluster source, Cluster target, Pattern skipped) {
        this.source = source;
        this.target = target;
        this.skipped = skipped;
    }

    public static void main(String[] args) throws Exception {
        if (args.length < 3 || args.length > 4 || !List.of("check", "copy").contains(args[0])) {
            System.err.println(USAGE);
            System.exit(2);
        }
        var skipped = Pattern.compile(NEVER_MIRRORED + (args.length == 4 ? "|" + args[3] : ""));
        try (var source = new Cluster(args[1]); var target = new Cluster(args[2])) {
            var cutover = new Cutover(source, target, skipped);
            if (args[0].equals("copy")) {
                System.out.printf("copied ACLs: %d, quotas: %d, timestamp settings: %d%n",
                    cutover.copyAcls(), cutover.copyQuotas(), cutover.copyTimestampSettings());
                return;
            }
            cutover.check();
            cutover.problems.forEach(System.out::println);
            if (!cutover.problems.isEmpty()) {
                System.exit(1);
            }
            System.out.println("ready for the cutover");
        }
    }

    Set<String> topics() throws Exception {
        var names = new TreeSet<>(source.admin.listTopics().names().get());
        names.removeIf(skipped.asMatchPredicate());
        return names;
    }

    void check() throws Exception {
        var topics = topics();
        var partitions = source.partitions(topics);
        topics.retainAll(target.admin.listTopics().names().get());
        var mirrored = target.partitions(topics);
        partitions.stream().filter(partition -> !mirrored.contains(partition))
            .forEach(partition -> problems.add("partition " + partition + ": missing"));
        partitions.retainAll(mirrored);
        checkSettings(topics);
        checkRecords(partitions);
        // Read after the records were checked, so that these ends are final.
        var ends = target.consumer.endOffsets(partitions);
        for (var group : source.admin.listConsumerGroups().all().get()) {
            if (!skipped.matcher(group.groupId()).matches()) {
                checkGroup(group.groupId(), ends);
            }
        }
    }

    void checkSettings(Set<String> topics) throws Exception {
        var actual = target.settings(topics);
        source.settings(topics).forEach((topic, settings) -> {
            for (var key : COMPARED) {
                var want = settings.get(key).value();
                var got = actual.get(topic).get(key).value();
                if (!want.equals(got)) {
                    problems.add("topic %s: %s is %s, not %s".formatted(topic.name(), key, got, want));
                }
            }
        });
    }

    void checkRecords(Set<TopicPartition> partitions) throws Exception {
        var progress = progress();
        var next = new HashMap<TopicPartition, Long>();
        var latest = new HashMap<TopicPartition, OffsetSpec>();
        for (var partition : partitions) {
            next.put(partition, progress.getOrDefault(partition, 0L));
            latest.put(partition, OffsetSpec.latest());
        }
        var stable = source.consumer.endOffsets(partitions);
        source.admin.listOffsets(latest).all().get().forEach((partition, end) -> {
            if (end.offset() > stable.get(partition)) {
                problems.add("partition " + partition + ": a producer or a transaction is active");
            }
        });
        source.withRecordsFrom(next)
            .forEach(partition -> problems.add("partition " + partition + ": records are missing"));
    }

    /** The offset in the old cluster at which MirrorMaker continues each partition. */
    Map<TopicPartition, Long> progress() throws Exception {
        var next = new HashMap<TopicPartition, Long>();
        if (!target.admin.listTopics().names().get().contains(PROGRESS_TOPIC)) {
            return next;
        }
        var json = new ObjectMapper();
        var start = target.consumer.beginningOffsets(target.partitions(Set.of(PROGRESS_TOPIC)));
        target.read(start, record -> {
            JsonNode key = json.readTree(record.key());
            if (key.path(0).asText().equals("MirrorSourceConnector")) {
                var partition = new TopicPartition(
                    key.path(1).path("topic").asText(), key.path(1).path("partition").asInt());
                next.put(partition,
                    record.value() == null ? 0 : json.readTree(record.value()).path("offset").asLong() + 1);
            }
            return true;
        });
        return next;
    }

    void checkGroup(String group, Map<TopicPartition, Long> ends) throws Exception {
        if (!source.admin.describeConsumerGroups(Set.of(group)).all().get().get(group).members().isEmpty()) {
            problems.add("group " + group + ": still has members");
        }
        var positions = source.positions(group);
        // MirrorMaker translates no position in a partition without records.
        positions.keySet().removeIf(partition -> ends.getOrDefault(partition, 0L) == 0);
        var lagging = source.withRecordsFrom(positions);
        var translated = target.positions(group);
        for (var partition : positions.keySet()) {
            Long position = translated.get(partition);
            if (position == null) {
                problems.add("group " + group + ": no position in " + partition);
            } else if (!lagging.contains(partition) && position < ends.get(partition)) {
                problems.add("group " + group + ": outdated position in " + partition);
            }
        }
    }

    int copyAcls() throws Exception {
        Collection<AclBinding> acls;
        try {
            acls = source.admin.describeAcls(AclBindingFilter.ANY).values().get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SecurityDisabledException) {
                return 0;
            }
            throw e;
        }
        // DENY first: a run that fails halfway must not allow more than the old cluster does.
        for (var permission : List.of(AclPermissionType.DENY, AclPermissionType.ALLOW)) {
            var batch = acls.stream().filter(acl -> acl.entry().permissionType() == permission).toList();
            if (!batch.isEmpty()) {
                target.admin.createAcls(batch).all().get();
            }
        }
        return acls.size();
    }

    int copyQuotas() throws Exception {
        var changes = new ArrayList<ClientQuotaAlteration>();
        source.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().forEach((entity, values) ->
            values.forEach((key, value) ->
                changes.add(new ClientQuotaAlteration(entity, List.of(new ClientQuotaAlteration.Op(key, value))))));
        for (var change : changes) {
            target.admin.alterClientQuotas(List.of(change)).all().get();
        }
        return changes.size();
    }

    /** While MirrorMaker runs, these settings would replace or refuse the records' timestamps. */
    int copyTimestampSettings() throws Exception {
        var changes = new HashMap<ConfigResource, Collection<AlterConfigOp>>();
        source.settings(topics()).forEach((topic, settings) -> settings.entries().stream()
            .filter(entry -> entry.name().startsWith("message.timestamp."))
            .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
            .forEach(entry -> changes.computeIfAbsent(topic, key -> new ArrayList<>())
                .add(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))));
        target.admin.incrementalAlterConfigs(changes).all().get();
        return changes.values().stream().mapToInt(Collection::size).sum();
    }

    interface RecordVisitor {
        /** Returns whether to read on in the record's partition. */
        boolean visit(ConsumerRecord<byte[], byte[]> record) throws IOException;
    }

    /** The clients of one cluster. The consumer sees committed records only, and joins no group. */
    static class Cluster implements AutoCloseable {
        final Admin admin;
        final Consumer<byte[], byte[]> consumer;

        Cluster(String file) throws IOException {
            var properties = Utils.loadProps(file);
            admin = Admin.create(properties);
            properties.remove("group.id");
            properties.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest",
                "enable.auto.commit", "false", "allow.auto.create.topics", "false"));
            consumer = new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }

        Set<TopicPartition> partitions(Set<String> topics) throws Exception {
            var all = new HashSet<TopicPartition>();
            admin.describeTopics(topics).allTopicNames().get().forEach((name, topic) ->
                topic.partitions().forEach(info -> all.add(new TopicPartition(name, info.partition()))));
            return all;
        }

        Map<ConfigResource, Config> settings(Set<String> topics) throws Exception {
            var resources = topics.stream().map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name));
            return admin.describeConfigs(resources.toList()).all().get();
        }

        Map<TopicPartition, Long> positions(String group) throws Exception {
            var positions = new HashMap<TopicPartition, Long>();
            admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().forEach((partition, at) -> {
                if (at != null) {
                    positions.put(partition, at.offset());
                }
            });
            return positions;
        }

        /** Offsets alone cannot tell: transaction markers and aborted records occupy some too. */
        Set<TopicPartition> withRecordsFrom(Map<TopicPartition, Long> offsets) throws IOException {
            var found = new HashSet<TopicPartition>();
            read(offsets, record -> {
                found.add(new TopicPartition(record.topic(), record.partition()));
                return false;
            });
            return found;
        }

        /** Reads each partition from its offset to its present end. */
        void read(Map<TopicPartition, Long> offsets, RecordVisitor visitor) throws IOException {
            var ends = consumer.endOffsets(offsets.keySet());
            var unread = new HashSet<>(offsets.keySet());
            unread.removeIf(partition -> offsets.get(partition) >= ends.get(partition));
            consumer.assign(Set.copyOf(unread));
            unread.forEach(partition -> consumer.seek(partition, offsets.get(partition)));
            var deadline = Instant.now().plus(READ_TIMEOUT);
            while (!unread.isEmpty()) {
                if (Instant.now().isAfter(deadline)) {
                    throw new IOException("timed out reading " + unread);
                }
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    if (!visitor.visit(record)) {
                        unread.remove(new TopicPartition(record.topic(), record.partition()));
                    }
                }
                unread.removeIf(partition -> consumer.position(partition) >= ends.get(partition));
                consumer.assign(Set.copyOf(unread));
            }
        }

        @Override
        public void close() {
            consumer.close();
            admin.close();
        }
    }
}
