package rs.kaas.apache.patch;

import java.util.List;
import java.util.concurrent.Callable;
import net.bytebuddy.implementation.bind.annotation.Argument;
import net.bytebuddy.implementation.bind.annotation.RuntimeType;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import rs.kaas.apache.cluster.Cluster;

/** Asks FindCoordinator where Kafka's tests look for the leader of an internal topic. */
public final class CoordinatorPatches {
    /** The group of the share consumer's tests that move a coordinator. */
    private static final String SHARE_GROUP = "group1";

    private CoordinatorPatches() {}

    @ReplacesCalls({"kafka.api.BaseConsumerTest", "org.apache.kafka.clients.ClientsTestUtils$BaseConsumerTestcase"})
    public static List<PartitionInfo> partitionsFor(Consumer<?, ?> consumer, String topic) {
        if (!Topic.isInternal(topic)) {
            return consumer.partitionsFor(topic);
        }
        return find(CoordinatorType.GROUP, consumer.groupMetadata().groupId()).stream()
            .map(node -> new PartitionInfo(topic, 0, node, new Node[] {node}, new Node[] {node})).toList();
    }

    /** A share group's coordinator also stores its state. */
    @Replaces("org.apache.kafka.clients.consumer.ShareConsumerTest#topicPartitionLeader")
    public static List<Integer> leader(@Argument(1) String topic, @SuperCall Callable<List<Integer>> describe) throws Exception {
        return Topic.isInternal(topic) ? find(CoordinatorType.GROUP, SHARE_GROUP).stream().map(Node::id).toList() : describe.call();
    }

    @Replaces("kafka.api.PlaintextAdminIntegrationTest#findCoordinatorIdByTransactionId$1")
    public static int transactionCoordinator(@Argument(0) String transactionalId) {
        return find(CoordinatorType.TRANSACTION, transactionalId).get(0).id();
    }

    @Replaces("kafka.utils.TestUtils$#waitForAllPartitionsMetadata")
    @RuntimeType
    public static Object awaitTopic(@Argument(1) String topic, @SuperCall Callable<?> await) throws Exception {
        return topic.equals(Topic.TRANSACTION_STATE_TOPIC_NAME) ? awaitCoordinators() : await.call();
    }

    /** Tests create internal topics to make the coordinators available. */
    @Replaces({"kafka.utils.TestUtils$#createOffsetsTopicWithAdmin", "kafka.server.GroupCoordinatorBaseRequestTest#createTransactionStateTopic"})
    public static scala.collection.immutable.Map<Object, Object> awaitCoordinators() {
        Cluster.started().forEach(Cluster::awaitBalancedCoordinators);
        return scala.collection.immutable.Map$.MODULE$.empty();
    }

    /** Returns the coordinator, or nothing during a failover. */
    private static List<Node> find(CoordinatorType type, String key) {
        var request = new FindCoordinatorRequest.Builder(new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(List.of(key)));
        return Cluster.started().get(0).anyBroker().send(request, FindCoordinatorResponse.class).coordinators().stream()
            .filter(found -> found.errorCode() == 0)
            .map(found -> new Node(found.nodeId(), found.host(), found.port())).toList();
    }
}
