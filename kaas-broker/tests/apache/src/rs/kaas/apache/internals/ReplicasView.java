package rs.kaas.apache.internals;

import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionLogConfig;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import rs.kaas.apache.cluster.Broker;
import scala.Option;

/** Stands in for ReplicaManager and LogManager. A broker has the partitions that list it as a replica. */
record ReplicasView(Broker broker) {
    private <T> Option<T> replica(TopicPartition partition, Class<T> type) {
        boolean present = broker.isRunning() && new MetadataView(broker).partition(partition.topic(), partition.partition())
            .filter(found -> found.replicaNodes().contains(broker.id())).isPresent();
        return present ? Option.apply(StandIn.of(type, new PartitionView(broker, partition))) : Option.empty();
    }

    Option<Partition> onlinePartition(TopicPartition partition) {
        return replica(partition, Partition.class);
    }

    Option<UnifiedLog> localLog(TopicPartition partition) {
        return replica(partition, UnifiedLog.class);
    }

    UnifiedLog localLogOrException(TopicPartition partition) {
        return localLog(partition).get();
    }

    Option<UnifiedLog> getLog(TopicPartition partition) {
        return localLog(partition);
    }

    Option<UnifiedLog> getLog(TopicPartition partition, boolean future) {
        return future ? Option.empty() : localLog(partition);
    }

    ReplicasView logManager() {
        return this;
    }

    MetadataCache metadataCache() {
        return StandIn.of(KRaftMetadataCache.class, new MetadataView(broker));
    }

    ProducerStateManagerConfig producerStateManagerConfig() {
        var settings = new TransactionLogConfig(BrokerView.of(broker).config());
        return new ProducerStateManagerConfig(settings.producerIdExpirationMs(), settings.transactionPartitionVerificationEnable());
    }
}
