package rs.kaas.apache.internals;

import java.util.Collection;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.ControllerServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.authorizer.Authorizer;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.cluster.Poll;
import scala.Option;

/** Stands in for ControllerServer, and for its Controller, SocketServer and Raft client. */
public record ControllerView(Cluster cluster) {
    public static ControllerServer of(Cluster cluster) {
        return StandIn.of(ControllerServer.class, new ControllerView(cluster));
    }

    public static Object raftManager(Cluster cluster) {
        return StandIn.of(KafkaRaftManager.class, new ControllerView(cluster));
    }

    Object client() {
        return StandIn.of(KafkaRaftClient.class, this);
    }

    LeaderAndEpoch leaderAndEpoch() {
        return new LeaderAndEpoch(OptionalInt.of(cluster.anyBroker().metadata().data().controllerId()), 0);
    }

    Controller controller() {
        return StandIn.of(Controller.class, this);
    }

    SocketServer socketServer() {
        return StandIn.of(SocketServer.class, this);
    }

    int boundPort(ListenerName listener) {
        return cluster.anyBroker().settings().firstPort();
    }

    String clusterId() {
        return cluster.id();
    }

    CompletableFuture<Void> waitForReadyBrokers(int count) {
        Poll.until(count + " brokers", () -> cluster.anyBroker().metadata().brokers().size() >= count);
        return CompletableFuture.completedFuture(null);
    }

    boolean isActive() {
        return true;
    }

    Option<Plugin<Authorizer>> authorizerPlugin() {
        return AuthorizerView.of(cluster.anyBroker());
    }

    CompletableFuture<Map<String, Uuid>> findAllTopicIds(ControllerRequestContext context) {
        return CompletableFuture.completedFuture(new MetadataView(cluster.anyBroker()).topicNamesToIds());
    }

    CompletableFuture<Map<String, ResultOrError<Uuid>>> findTopicIds(ControllerRequestContext context, Collection<String> names) {
        return findAllTopicIds(context)
            .thenApply(ids -> names.stream().collect(Collectors.toMap(name -> name, name -> ResultOrError.of(ids.get(name)))));
    }
}
