package rs.kaas.apache.internals;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.requests.DescribeProducersRequest;
import org.apache.kafka.common.requests.DescribeProducersResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import rs.kaas.apache.cluster.Broker;
import scala.Option;

/** Stands in for Partition and UnifiedLog. All replicas share one log, so its leader answers. */
record PartitionView(Broker broker, TopicPartition topicPartition) {
    private MetadataResponsePartition metadata() {
        return new MetadataView(broker).partition(topicPartition.topic(), topicPartition.partition()).orElseThrow();
    }

    boolean isLeader() {
        return metadata().leaderId() == broker.id();
    }

    int getLeaderEpoch() {
        return metadata().leaderEpoch();
    }

    Option<Integer> leaderReplicaIdOpt() {
        return Option.apply(metadata().leaderId());
    }

    Option<UnifiedLog> leaderLogIfLocal() {
        return isLeader() ? Option.apply(StandIn.of(UnifiedLog.class, this)) : Option.empty();
    }

    Option<Integer> leaderIdIfLocal() {
        return isLeader() ? Option.apply(broker.id()) : Option.empty();
    }

    ProducerStateManager producerStateManager() {
        return StandIn.of(ProducerStateManager.class, this);
    }

    Map<Long, ProducerStateEntry> activeProducers() {
        var request = new DescribeProducersRequest.Builder(new DescribeProducersRequestData());
        request.addTopic(topicPartition.topic()).partitionIndexes().add(topicPartition.partition());
        var partition = leader().send(request, DescribeProducersResponse.class).data().topics().get(0).partitions().get(0);
        return partition.activeProducers().stream().collect(Collectors.toMap(producer -> producer.producerId(),
            producer -> StandIn.of(ProducerStateEntry.class, new ProducerView(producer.producerId(), (short) producer.producerEpoch()))));
    }

    record ProducerView(long producerId, short producerEpoch) {}

    LogConfig config() {
        return new LogConfig(broker.describe(ConfigResource.Type.TOPIC, topicPartition.topic(), source -> true),
            new MetadataView(broker).topicConfig(topicPartition.topic()).stringPropertyNames());
    }

    long logStartOffset() {
        return offset(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    }

    long logEndOffset() {
        return highWatermark();
    }

    long highWatermark() {
        return offset(ListOffsetsRequest.LATEST_TIMESTAMP);
    }

    private Broker leader() {
        int id = metadata().leaderId();
        return broker.cluster().running().stream().filter(each -> each.id() == id).findAny().orElseThrow();
    }

    private long offset(long timestamp) {
        var partition = new ListOffsetsPartition().setPartitionIndex(topicPartition.partition()).setTimestamp(timestamp);
        var request = ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED)
            .setTargetTimes(List.of(new ListOffsetsTopic().setName(topicPartition.topic()).setPartitions(List.of(partition))));
        return leader().send(request, ListOffsetsResponse.class).topics().get(0).partitions().get(0).offset();
    }
}
