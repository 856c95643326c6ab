package rs.kaas.apache.internals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import kafka.network.SocketServer;
import kafka.server.BrokerServer;
import kafka.server.KafkaApis;
import kafka.server.KafkaConfig;
import kafka.server.ReplicaManager;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.BrokerLifecycleManager;
import org.apache.kafka.server.authorizer.Authorizer;
import rs.kaas.apache.cluster.Broker;
import scala.Option;

/** Stands in for BrokerServer, and for those of its parts that tests ask only a question or two. */
public final class BrokerView {
    private final Broker broker;
    private final Map<Map<String, String>, KafkaConfig> parsed = new ConcurrentHashMap<>();

    private BrokerView(Broker broker) {
        this.broker = broker;
    }

    public static BrokerServer of(Broker broker) {
        return StandIn.of(BrokerServer.class, new BrokerView(broker));
    }

    void startup() {
        broker.cluster().start(List.of(broker));
    }

    void shutdown() {
        broker.stop();
    }

    void shutdown(Duration timeout) {
        broker.stop();
    }

    /** Returns at once, because shutdown has waited. */
    void awaitShutdown() {}

    boolean isShutdown() {
        return !broker.isRunning();
    }

    /** A Kafka broker that has stopped stays in the state SHUTTING_DOWN. */
    BrokerState brokerState() {
        return broker.isRunning() ? BrokerState.RUNNING : BrokerState.SHUTTING_DOWN;
    }

    int brokerId() {
        return broker.id();
    }

    String clusterId() {
        return broker.cluster().id();
    }

    int boundPort(ListenerName listener) {
        return broker.settings().port(listener.value());
    }

    /** Returns the static settings, overridden by the dynamic ones that kaas reports. */
    KafkaConfig config() {
        Map<String, String> settings = broker.settings().forKafkaConfig();
        if (broker.isRunning()) {
            settings.putAll(broker.describe(ConfigResource.Type.BROKER, Integer.toString(broker.id()),
                source -> source == ConfigSource.DYNAMIC_BROKER_CONFIG || source == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG));
        }
        return parsed.computeIfAbsent(settings, values -> new KafkaConfig(values, false));
    }

    Optional<GroupConfig> groupConfig(String group) {
        Map<String, String> own = broker.describe(ConfigResource.Type.GROUP, group, ConfigSource.GROUP_CONFIG::equals);
        return own.isEmpty() ? Optional.empty() : Optional.of(new GroupConfig(own));
    }

    boolean isConsumerGroupProtocolEnabled() {
        return true;
    }

    Option<Plugin<Authorizer>> authorizerPlugin() {
        return AuthorizerView.of(broker);
    }

    SocketServer socketServer() {
        return StandIn.of(SocketServer.class, this);
    }

    KafkaApis dataPlaneRequestProcessor() {
        return StandIn.of(KafkaApis.class, this);
    }

    GroupCoordinator groupCoordinator() {
        return StandIn.of(GroupCoordinator.class, this);
    }

    KRaftMetadataCache metadataCache() {
        return StandIn.of(KRaftMetadataCache.class, new MetadataView(broker));
    }

    ReplicaManager replicaManager() {
        return StandIn.of(ReplicaManager.class, new ReplicasView(broker));
    }

    ReplicasView logManager() {
        return new ReplicasView(broker);
    }

    BrokerLifecycleManager lifecycleManager() {
        return StandIn.of(BrokerLifecycleManager.class, this);
    }

    /** A broker is unfenced when startup returns. */
    CompletableFuture<Void> initialUnfenceFuture() {
        return CompletableFuture.completedFuture(null);
    }

    Properties groupMetadataTopicConfigs() {
        return new Properties();
    }
}
