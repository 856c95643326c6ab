package org.apache.kafka.common.test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.MetadataVersion;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.cluster.Invocation;
import rs.kaas.apache.cluster.Settings;
import rs.kaas.apache.internals.BrokerView;
import rs.kaas.apache.internals.ControllerView;

/**
 * Shadows Kafka's class of this name, which starts the brokers for {@code @ClusterTest} and for the
 * tests of Streams.
 */
public final class KafkaClusterTestKit implements AutoCloseable {
    /** Collects the settings that all brokers share. */
    public static final class Builder {
        private final TestKitNodes nodes;
        private final Map<String, Object> settings = new HashMap<>();

        public Builder(TestKitNodes nodes) {
            this.nodes = nodes;
        }

        public Builder setConfigProp(String key, Object value) {
            settings.put(key, value);
            return this;
        }

        public Builder setStandalone(boolean standalone) {
            if (standalone) {
                throw Invocation.missing("a KRaft quorum");
            }
            return this;
        }

        public Builder setInitialVoterSet(Map<Integer, Uuid> voters) {
            throw Invocation.missing("a KRaft quorum");
        }

        public KafkaClusterTestKit build() {
            return new KafkaClusterTestKit(nodes, settings);
        }
    }

    private final TestKitNodes nodes;
    private final Cluster cluster;
    private final Map<Integer, BrokerServer> brokers = new TreeMap<>();
    private final MockFaultHandler faults = new MockFaultHandler("kaas");
    private SslManager sslManager;

    private KafkaClusterTestKit(TestKitNodes nodes, Map<String, Object> shared) {
        this.nodes = nodes;
        if (disablesFeature(nodes.bootstrapMetadata())) {
            throw Invocation.skip("the levels of features cannot be lowered");
        }
        Map<Integer, Map<String, Object>> settings = new TreeMap<>();
        Map<String, Object> listener = listenerSettings();
        nodes.brokerNodes().forEach((id, node) -> {
            Map<String, Object> own = new HashMap<>(listener);
            own.putAll(shared);
            nodes.controllerNodes().values().stream().filter(controller -> !nodes.isCombined(controller.id()))
                .forEach(controller -> own.putAll(controller.propertyOverrides()));
            own.putAll(node.propertyOverrides());
            settings.put(id, own);
        });
        Invocation.skipIfRepeated(settings);
        cluster = new Cluster(nodes.clusterId());
        settings.forEach((id, own) -> brokers.put(id, BrokerView.of(cluster.add(id, own))));
    }

    /** An older metadata.version implies lower levels, on which most such tests do not depend. */
    private static boolean disablesFeature(BootstrapMetadata features) {
        if (features.metadataVersion().isLessThan(MetadataVersion.latestProduction())) {
            return false;
        }
        return features.featureLevel("transaction.version") < 2 || features.featureLevel("group.version") < 1
            || features.featureLevel("share.version") < 1 || features.featureLevel("streams.version") < 1;
    }

    private Map<String, Object> listenerSettings() {
        String name = nodes.brokerListenerName().value();
        Map<String, Object> settings = new HashMap<>();
        settings.put("listeners", name + "://localhost:0");
        settings.put("listener.security.protocol.map", name + ":" + nodes.brokerListenerProtocol());
        settings.put("inter.broker.listener.name", name);
        if (nodes.brokerListenerProtocol() == SecurityProtocol.SSL) {
            sslManager = new SslManager();
            settings.putAll(sslManager.createSslConfig());
        } else if (nodes.brokerListenerProtocol() == SecurityProtocol.SASL_PLAINTEXT) {
            settings.put("sasl.enabled.mechanisms", "PLAIN");
            settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
            settings.put("authorizer.class.name", StandardAuthorizer.class.getName());
            settings.put("super.users", "User:" + JaasUtils.KAFKA_PLAIN_ADMIN);
            settings.put(nodes.brokerListenerName().configPrefix() + "plain.sasl.jaas.config", Settings.plainUsers(Map.of(
                JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD,
                JaasUtils.KAFKA_PLAIN_USER1, JaasUtils.KAFKA_PLAIN_USER1_PASSWORD)));
        }
        return settings;
    }

    /** Does nothing: the first broker creates the cluster. */
    public void format() {}

    public void startup() {
        cluster.start();
    }

    public void waitForReadyBrokers() {
        cluster.awaitConsistentMetadata();
    }

    public String bootstrapServers() {
        return brokers.values().stream()
            .map(broker -> "localhost:" + broker.boundPort(nodes.brokerListenerName()))
            .collect(Collectors.joining(","));
    }

    public String bootstrapControllers() {
        throw Invocation.missing("a controller listener");
    }

    public Admin admin() {
        return admin(Map.of());
    }

    public Admin admin(Map<String, Object> settings) {
        return admin(settings, false);
    }

    public Admin admin(Map<String, Object> settings, boolean toControllers) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putIfAbsent("bootstrap.servers", toControllers ? bootstrapControllers() : bootstrapServers());
        return Admin.create(all);
    }

    public Map<Integer, BrokerServer> brokers() {
        return brokers;
    }

    public Map<Integer, ControllerServer> controllers() {
        return nodes.controllerNodes().keySet().stream().collect(Collectors.toMap(id -> id, id -> ControllerView.of(cluster)));
    }

    /** Tests ask a Raft manager only whether a controller is active, which holds once a broker is ready. */
    public Map<Integer, Object> raftManagers() {
        return brokers.keySet().stream().collect(Collectors.toMap(id -> id, id -> ControllerView.raftManager(cluster)));
    }

    public SslManager sslManager() {
        return sslManager;
    }

    public TestKitNodes nodes() {
        return nodes;
    }

    public MockFaultHandler fatalFaultHandler() {
        return faults;
    }

    public MockFaultHandler nonFatalFaultHandler() {
        return faults;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
