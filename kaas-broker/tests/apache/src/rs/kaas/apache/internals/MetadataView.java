package rs.kaas.apache.internals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;
import rs.kaas.apache.cluster.Broker;
import rs.kaas.apache.cluster.Invocation;

/** Stands in for a broker's MetadataCache, with its response to Metadata. */
record MetadataView(Broker broker) {
    /** In Kafka, a stopped broker's cache can still be read. Another broker answers for it. */
    private Broker source() {
        return broker.isRunning() ? broker : broker.cluster().anyBroker();
    }

    private Optional<MetadataResponseTopic> topic(String name) {
        MetadataResponseTopic topic = source().metadata().data().topics().find(name);
        if (topic == null && Topic.isInternal(name)) {
            throw Invocation.missing("the topic " + name);
        }
        return Optional.ofNullable(topic);
    }

    Optional<MetadataResponsePartition> partition(String topic, int index) {
        return topic(topic).flatMap(found -> found.partitions().stream().filter(each -> each.partitionIndex() == index).findAny());
    }

    boolean contains(String topic) {
        return topic(topic).isPresent();
    }

    boolean contains(TopicPartition partition) {
        return partition(partition.topic(), partition.partition()).isPresent();
    }

    Optional<Integer> numPartitions(String topic) {
        return topic(topic).map(found -> found.partitions().size());
    }

    Uuid getTopicId(String topic) {
        return topic(topic).map(MetadataResponseTopic::topicId).orElse(Uuid.ZERO_UUID);
    }

    Map<String, Uuid> topicNamesToIds() {
        return source().metadata().data().topics().stream()
            .collect(Collectors.toMap(MetadataResponseTopic::name, MetadataResponseTopic::topicId));
    }

    Properties topicConfig(String topic) {
        return Utils.mkProperties(source().describe(ConfigResource.Type.TOPIC, topic, ConfigSource.TOPIC_CONFIG::equals));
    }

    Optional<LeaderAndIsr> getLeaderAndIsr(String topic, int index) {
        return partition(topic, index)
            .map(found -> new LeaderAndIsr(found.leaderId(), found.leaderEpoch(), found.isrNodes(), LeaderRecoveryState.RECOVERED, 0));
    }

    Optional<Node> getPartitionLeaderEndpoint(String topic, int index, ListenerName listener) {
        return partition(topic, index).map(found -> getAliveBrokerNode(found.leaderId(), listener).orElse(Node.noNode()));
    }

    boolean hasAliveBroker(int id) {
        return source().metadata().brokersById().containsKey(id);
    }

    Optional<Node> getAliveBrokerNode(int id, ListenerName listener) {
        return getAliveBrokerNodes(listener).stream().filter(node -> node.id() == id).findAny();
    }

    List<Node> getAliveBrokerNodes(ListenerName listener) {
        Map<Integer, Node> alive = source().metadata().brokersById();
        return broker.cluster().running().stream()
            .filter(each -> alive.containsKey(each.id()))
            .map(each -> new Node(each.id(), "localhost", each.settings().port(listener.value()), alive.get(each.id()).rack()))
            .toList();
    }
}
