package rs.kaas.apache.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** One kaas process, which keeps its ports when it restarts. */
public final class Broker {
    private final Cluster cluster;
    private final int id;
    private final Settings settings;
    private final List<Relay> relays = new CopyOnWriteArrayList<>();
    private volatile Process process;
    private volatile boolean ready;
    private Path log;

    Broker(Cluster cluster, int id, Map<?, ?> given) {
        this.cluster = cluster;
        this.id = id;
        this.settings = new Settings(cluster, id, given);
    }

    public Cluster cluster() {
        return cluster;
    }

    public int id() {
        return id;
    }

    public Settings settings() {
        return settings;
    }

    public boolean isRunning() {
        return ready;
    }

    void launch() {
        if (ready) {
            return;
        }
        List<String> command = new ArrayList<>(List.of(System.getProperty("kaas.binary")));
        settings.forKaas().forEach((key, value) -> command.addAll(List.of("--override", key + "=" + value)));
        log = Invocation.logDirectory().resolve("broker-%d-%d.log".formatted(id, Cluster.starts()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("KAAS_") || name.startsWith("OTEL_"));
        builder.environment().put("GOMAXPROCS", "2"); // dozens of brokers share the machine
        builder.environment().put("GOGC", "300");
        try {
            initialize();
            process = builder.start();
            for (Relay.Route route : settings.routes()) {
                relays.add(Relay.open(route));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs kaas init, without which no broker creates a cluster in a local directory. */
    private void initialize() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(System.getProperty("kaas.binary"), "init", "--data-dir", settings.forKaas().get("log.dirs"));
        builder.environment().clear();
        Process init = builder.redirectErrorStream(true).start();
        String output = new String(init.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (init.onExit().join().exitValue() != 0) {
            throw new IllegalStateException("kaas init failed: " + output);
        }
    }

    void awaitReady() {
        Poll.until("broker " + id + " to start", () -> !process.isAlive() || reportsReady());
        if (!process.isAlive()) {
            kill();
            throw new IllegalStateException("kaas did not start: " + errors());
        }
        ready = true;
    }

    private boolean reportsReady() {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), settings.healthPort())) {
            socket.getOutputStream().write("GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).startsWith("HTTP/1.0 200");
        } catch (IOException notListening) {
            return false;
        }
    }

    private String errors() {
        try (Stream<String> lines = Files.lines(log)) {
            return lines.filter(line -> !line.matches("(?i).*\"level\":\"(info|warn)\".*")).collect(Collectors.joining(" "));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** kaas always drains on SIGTERM, so a test that disables controlled shutdown gets SIGKILL. */
    public void stop() {
        if (ready) {
            end(settings.controlledShutdown() ? Process::destroy : Process::destroyForcibly);
            // Kafka's controller outlives its brokers. Here the others may first have to elect one.
            Poll.until("broker " + id + " to leave",
                () -> cluster.running().stream().noneMatch(other -> other.metadata().brokersById().containsKey(id)));
        }
    }

    void kill() {
        end(Process::destroyForcibly);
    }

    private void end(Consumer<Process> signal) {
        ready = false;
        if (process != null) {
            signal.accept(process);
            process.onExit().join();
        }
        relays.forEach(Relay::close);
        relays.clear();
    }

    /** Sends a request as a super user, on the adapter's own listener. */
    public <T extends AbstractResponse> T send(AbstractRequest.Builder<?> request, Class<T> response) {
        try (Socket socket = Wire.connect(settings.port(Settings.ADAPTER), new KafkaPrincipal(KafkaPrincipal.USER_TYPE, Settings.ADAPTER))) {
            return response.cast(Wire.exchange(socket, request.build()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public MetadataResponse metadata() {
        return send(MetadataRequest.Builder.allTopics(), MetadataResponse.class);
    }

    /** Returns the values that DescribeConfigs reports from the chosen sources. */
    public Map<String, String> describe(ConfigResource.Type type, String name, Predicate<ConfigSource> sources) {
        var resource = new DescribeConfigsResource().setResourceType(type.id()).setResourceName(name).setConfigurationKeys(null);
        var request = new DescribeConfigsRequest.Builder(new DescribeConfigsRequestData().setResources(List.of(resource)));
        return send(request, DescribeConfigsResponse.class).data().results().get(0).configs().stream()
            .filter(entry -> entry.value() != null && sources.test(ConfigSource.forId(entry.configSource())))
            .collect(Collectors.toMap(entry -> entry.name(), entry -> entry.value()));
    }
}
