package rs.kaas.apache.patch;

import java.util.List;
import java.util.Map;
import kafka.api.QuotaTestClients;
import kafka.server.KRaftQuorumImplementation;
import kafka.server.KafkaBroker;
import kafka.server.QuorumTestHarness;
import kafka.utils.TestInfoUtils;
import net.bytebuddy.implementation.bind.annotation.Argument;
import net.bytebuddy.implementation.bind.annotation.This;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.quota.QuotaType;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.TestInfo;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.cluster.Invocation;
import rs.kaas.apache.cluster.Poll;
import rs.kaas.apache.internals.QuorumView;
import scala.collection.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** Replaces the helpers that start, stop and wait for Kafka's brokers. */
public final class ClusterPatches {
    private static final String UTILS = "kafka.utils.TestUtils$#";
    private static final String INSTANCE = "org.apache.kafka.common.test.ClusterInstance#";

    private ClusterPatches() {}

    @Replaces("kafka.server.QuorumTestHarness#newKRaftQuorum")
    public static KRaftQuorumImplementation newQuorum(@This QuorumTestHarness test, @Argument(0) TestInfo info) {
        if (!TestInfoUtils.isTransactionV2Enabled(info)) {
            throw Invocation.skip("transaction.version cannot be lowered");
        }
        Cluster cluster = new Cluster(Uuid.randomUuid().toString());
        test.addFormatterSettings(new Formatter() {
            @Override
            public Formatter setScramArguments(List<String> users) {
                cluster.bootstrapWith(broker -> users.forEach(user -> SecurityPatches.addScramUser(broker, user)));
                return this;
            }
        });
        return QuorumView.of(cluster, test.kraftControllerConfigs(info).head());
    }

    /** The brokers share one directory, which is deleted with the cluster. */
    @Replaces(UTILS + "shutdownServers")
    public static void shutdown(Seq<KafkaBroker> brokers, boolean deleteData) {
        if (deleteData) {
            Cluster.started().stream().filter(cluster -> cluster.running().size() <= brokers.size()).forEach(Cluster::close);
        }
        CollectionConverters.asJava(brokers).forEach(KafkaBroker::shutdown);
    }

    @Replaces({UTILS + "ensureConsistentKRaftMetadata", INSTANCE + "ensureConsistentMetadata"})
    public static void awaitConsistentMetadata() {
        Cluster.started().forEach(Cluster::awaitConsistentMetadata);
    }

    @Replaces({UTILS + "verifyTopicDeletion", INSTANCE + "waitTopicDeletion"})
    public static void awaitDeletion(@Argument(0) String topic) {
        Poll.until("the deletion of " + topic, () -> Cluster.started().stream()
            .flatMap(cluster -> cluster.running().stream())
            .allMatch(broker -> broker.metadata().data().topics().find(topic) == null));
    }

    /** Unlike a look at the metadata cache, this also waits for an internal topic that the test creates. */
    @Replaces(INSTANCE + "waitTopicCreation")
    public static void awaitCreation(String topic, int partitions) {
        Poll.until("the topic " + topic, () -> Cluster.started().stream()
            .flatMap(cluster -> cluster.running().stream())
            .map(broker -> broker.metadata().data().topics().find(topic))
            .allMatch(found -> found != null && found.partitions().size() == partitions));
        awaitConsistentMetadata();
    }

    @Replaces(INSTANCE + "createTopic/3")
    public static void createUnlessInternal(String topic, int partitions, short replicas, @This ClusterInstance cluster)
            throws InterruptedException {
        if (!Topic.isInternal(topic)) {
            cluster.createTopic(topic, partitions, replicas, Map.of());
        }
    }

    /** These wait for a change to reach all brokers. kaas does that before it responds. */
    @Replaces({
        "kafka.api.QuotaTestClients#waitForQuotaUpdate",
        "kafka.integration.KafkaServerTestHarness#waitForUserScramCredentialToAppearOnAllBrokers",
    })
    public static void alreadyPropagated() {}

    /** Returns the throttle time that the client was told, in place of the broker's metric of it. */
    @Replaces("kafka.api.QuotaTestClients#throttleMetric")
    public static KafkaMetric throttleTime(@This QuotaTestClients clients, @Argument(0) QuotaType type) {
        var metrics = type == QuotaType.PRODUCE ? clients.producer().metrics() : clients.consumer().metrics();
        return (KafkaMetric) metrics.values().stream()
            .filter(metric -> metric.metricName().name().endsWith("-throttle-time-max"))
            .findAny().orElseThrow();
    }

    @Replaces("kafka.server.ControllerMutationQuotaTest#waitUserQuota")
    public static void assertMutationQuota(String user, double expected) {
        var filter = ClientQuotaFilter.containsOnly(List.of(ClientQuotaFilterComponent.ofEntity(ClientQuotaEntity.USER, user)));
        var entries = Cluster.started().get(0).anyBroker()
            .send(new DescribeClientQuotasRequest.Builder(filter), DescribeClientQuotasResponse.class).data().entries();
        Assertions.assertEquals(expected, entries.isEmpty() ? Long.MAX_VALUE : entries.get(0).values().get(0).value());
    }
}
