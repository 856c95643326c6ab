package rs.kaas.apache.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Utils;

/** The kaas brokers of one test, on one data directory. */
public final class Cluster {
    private static final Set<Cluster> STARTED = ConcurrentHashMap.newKeySet();
    private static final AtomicInteger STARTS = new AtomicInteger();

    private final String id;
    private final Path directory = Path.of("kaas-" + UUID.randomUUID()).toAbsolutePath();
    private final List<Broker> brokers = new CopyOnWriteArrayList<>();
    private Consumer<Broker> bootstrap = broker -> {};

    public Cluster(String id) {
        this.id = id;
    }

    /** Returns the clusters that have started a broker and are not closed. */
    public static List<Cluster> started() {
        return List.copyOf(STARTED);
    }

    /** Returns how many brokers this JVM has started. */
    public static int starts() {
        return STARTS.get();
    }

    public String id() {
        return id;
    }

    Path directory() {
        return directory;
    }

    Path remoteStore() {
        try {
            return Files.createDirectories(directory.resolve("remote"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds a stopped broker with the settings that a test has chosen for Kafka. */
    public Broker add(int nodeId, Map<?, ?> settings) {
        Broker broker = new Broker(this, nodeId, settings);
        brokers.add(broker);
        return broker;
    }

    /** Sets what to do once, when the first broker is ready. */
    public void bootstrapWith(Consumer<Broker> action) {
        bootstrap = action;
    }

    public void start() {
        start(brokers);
        awaitBalancedCoordinators();
    }

    public synchronized void start(List<Broker> chosen) {
        boolean first = STARTED.add(this);
        STARTS.addAndGet(chosen.size());
        chosen.forEach(Broker::launch);
        chosen.forEach(Broker::awaitReady);
        if (first) {
            bootstrap.accept(anyBroker());
        }
        awaitConsistentMetadata();
    }

    public List<Broker> running() {
        return brokers.stream().filter(Broker::isRunning).toList();
    }

    public Broker anyBroker() {
        return running().stream().findFirst().orElseThrow(() -> Invocation.missing("a controller without brokers"));
    }

    /** Waits until the running brokers know each other and describe all topics alike. */
    public void awaitConsistentMetadata() {
        Poll.until("consistent metadata", () -> {
            List<Integer> ids = running().stream().map(Broker::id).toList();
            List<MetadataResponse> views = running().stream().map(Broker::metadata).toList();
            return views.stream().allMatch(view -> view.brokersById().keySet().containsAll(ids))
                && views.stream().map(view -> view.data().topics().toString()).distinct().count() <= 1;
        });
    }

    /**
     * Waits until each running broker is a coordinator. The first broker gets all coordinator
     * partitions, and they move five seconds after the others have joined, which no test expects.
     */
    public void awaitBalancedCoordinators() {
        var groups = new FindCoordinatorRequestData().setCoordinatorKeys(IntStream.range(0, 128).mapToObj(i -> "group-" + i).toList());
        Set<Integer> ids = running().stream().map(Broker::id).collect(Collectors.toSet());
        Poll.until("balanced coordinators", () -> ids.isEmpty()
            || anyBroker().send(new FindCoordinatorRequest.Builder(groups), FindCoordinatorResponse.class).coordinators().stream()
                .map(coordinator -> coordinator.nodeId()).collect(Collectors.toSet()).equals(ids));
    }

    /** Kills the brokers and deletes their data. */
    public void close() {
        STARTED.remove(this);
        brokers.forEach(Broker::kill);
        try {
            Utils.delete(directory.toFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
