package rs.kaas.apache.internals;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import kafka.server.ControllerServer;
import kafka.server.KRaftQuorumImplementation;
import kafka.server.KafkaBroker;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.utils.Time;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.patch.SecurityPatches;
import scala.Option;

/** Stands in for the object from which the subclasses of QuorumTestHarness get their brokers. */
public record QuorumView(Cluster cluster, Properties controllerSettings) {
    public static KRaftQuorumImplementation of(Cluster cluster, Properties controllerSettings) {
        return StandIn.of(KRaftQuorumImplementation.class, new QuorumView(cluster, controllerSettings));
    }

    /** Any kaas broker can be the active controller, so each gets the controller's settings too. */
    KafkaBroker createBroker(KafkaConfig config, Time time, boolean startup, Option<String> threadPrefix) {
        Map<Object, Object> settings = new HashMap<>(controllerSettings);
        settings.putAll(config.originals());
        SecurityPatches.substitutePlugins(settings);
        KafkaBroker broker = BrokerView.of(cluster.add(config.nodeId(), settings));
        if (startup) {
            broker.startup();
        }
        return broker;
    }

    ControllerServer controllerServer() {
        return ControllerView.of(cluster);
    }

    void shutdown() {
        cluster.close();
    }
}
