package rs.kaas.apache.cluster;

import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.util.Csv;

/** Translates the settings of a Kafka broker into those of kaas. Most pass through unchanged. */
public final class Settings {
    /** The name of the adapter's listener, and of its super user. */
    static final String ADAPTER = "ADAPTER";

    /** Settings of KRaft, of a broker's own disks, and those that exist only for Kafka's tests. */
    private static final Pattern DROPPED = Pattern.compile(
        "process\\.roles|(node|broker)\\.id|controller\\.(quorum|listener)\\..*|listener\\.name\\.controller\\..*"
            + "|(metadata\\.)?log\\.dirs?|unstable\\..*");

    /** The settings that Kafka reads beside those of KafkaConfig. It ignores others, which kaas refuses. */
    private static final Pattern UNDECLARED = Pattern.compile("listener\\.name\\..*|super\\.users|allow\\.everyone\\..*|config\\.providers.*");

    /** The users that principal builders return only later in a test. */
    private static final List<String> LATER_USERS = List.of("ThrottledPrincipal", "UnboundedPrincipal");

    private static final String PRINCIPAL_BUILDER = "principal.builder.class";

    /** A worker has its own network. Ports are not reused soon, because tests leak clients. */
    private static final AtomicInteger PORTS = new AtomicInteger();

    private final Cluster cluster;
    private final int nodeId;
    private final Map<String, String> values = new TreeMap<>();
    private final Map<String, String> protocols = new LinkedHashMap<>();
    private final Map<String, Integer> clientPorts = new LinkedHashMap<>();
    private final Map<String, Relay.Route> routes = new HashMap<>();
    private final int healthPort = nextPort();
    private final int peerPort = nextPort();

    Settings(Cluster cluster, int nodeId, Map<?, ?> given) {
        this.cluster = cluster;
        this.nodeId = nodeId;
        given.forEach((key, value) -> values.put(key.toString(), text(value)));
        readListeners();
        values.keySet().removeIf(DROPPED.asMatchPredicate());
        values.keySet().removeIf(key -> !KafkaConfig.configDef().names().contains(key) && !UNDECLARED.matcher(key).matches());
        List.copyOf(protocols.keySet()).forEach(this::replacePrincipalBuilder);
        if (!routes.isEmpty()) {
            values.keySet().removeIf(key -> key.endsWith(PRINCIPAL_BUILDER));
        }
        clientPorts.put(ADAPTER, nextPort());
        requirePlain(ADAPTER, Stream.of(ADAPTER));
        if (hasAuthorizer()) {
            values.merge("super.users", "User:" + ADAPTER, (others, own) -> others + ";" + own);
        }
        if (Invocation.needsOffsetsTopic()) {
            values.put("kaas.offsets.topic.enable", "true");
        }
        values.put("log.dirs", cluster.directory().resolve("data").toString());
        values.put("listeners", eachListener(name -> "://localhost:" + brokerPort(name)));
        values.put("advertised.listeners", eachListener(name -> "://localhost:" + port(name)));
        values.put("listener.security.protocol.map", eachListener(name -> ":" + protocols.get(name)) + ",CONTROLLER:PLAINTEXT");
    }

    private static int nextPort() {
        return 10_000 + PORTS.getAndIncrement() % 20_000;
    }

    private static String text(Object value) {
        if (value instanceof Password password) {
            return password.value();
        }
        if (value instanceof Collection<?> list) {
            return list.stream().map(Settings::text).collect(Collectors.joining(","));
        }
        return value instanceof Class<?> type ? type.getName() : String.valueOf(value);
    }

    private void readListeners() {
        Map<String, String> mapped = Csv.parseCsvMap(values.getOrDefault("listener.security.protocol.map", "").toUpperCase(Locale.ROOT));
        for (String listener : values.get("listeners").toUpperCase(Locale.ROOT).split("\\s*,\\s*")) {
            String name = listener.substring(0, listener.indexOf(':'));
            int port = Integer.parseInt(listener.substring(listener.lastIndexOf(':') + 1));
            if (!name.equals("CONTROLLER")) {
                protocols.put(name, mapped.getOrDefault(name, name));
                clientPorts.put(name, port == 0 ? nextPort() : port);
            }
        }
    }

    /** Plans a relay for a plaintext listener whose users come from a principal builder. */
    private void replacePrincipalBuilder(String listener) {
        String builder = values.getOrDefault(prefix(listener) + PRINCIPAL_BUILDER, values.get(PRINCIPAL_BUILDER));
        if (builder == null || !protocols.get(listener).equals("PLAINTEXT")) {
            return;
        }
        Supplier<KafkaPrincipal> principal = () -> buildPrincipal(builder, listener);
        routes.put(listener, new Relay.Route(port(listener), nextPort(), principal));
        requirePlain(listener, Stream.concat(Stream.of(principal.get().getName()), LATER_USERS.stream()));
        String mechanism = Wire.mechanism(principal.get());
        values.put(prefix(listener) + "sasl.enabled.mechanisms", mechanism);
        values.put("sasl.mechanism.inter.broker.protocol", mechanism);
    }

    private static KafkaPrincipal buildPrincipal(String builder, String listener) {
        try {
            return Utils.newInstance(builder, KafkaPrincipalBuilder.class)
                .build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener));
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private void requirePlain(String listener, Stream<String> users) {
        protocols.put(listener, "SASL_PLAINTEXT");
        values.put(prefix(listener) + "sasl.enabled.mechanisms", "PLAIN");
        values.put(prefix(listener) + "plain.sasl.jaas.config", plainUsers(users.collect(Collectors.toMap(user -> user, user -> Wire.PASSWORD))));
        values.put(prefix(listener) + "plain.connections.max.reauth.ms", "0");
    }

    /** Returns a broker's JAAS configuration for these users and passwords. */
    public static String plainUsers(Map<String, String> passwords) {
        return passwords.entrySet().stream()
            .map(user -> " user_%s=\"%s\"".formatted(user.getKey(), user.getValue()))
            .collect(Collectors.joining("", PlainLoginModule.class.getName() + " required", ";"));
    }

    private static String prefix(String listener) {
        return new ListenerName(listener).configPrefix();
    }

    private String eachListener(UnaryOperator<String> suffix) {
        return protocols.keySet().stream().map(name -> name + suffix.apply(name)).collect(Collectors.joining(","));
    }

    private int brokerPort(String listener) {
        return routes.containsKey(listener) ? routes.get(listener).brokerPort() : port(listener);
    }

    /** Returns the port that the clients of a listener connect to. */
    public int port(String listener) {
        Integer port = clientPorts.get(listener.toUpperCase(Locale.ROOT));
        if (port == null) {
            throw Invocation.missing("the listener " + listener);
        }
        return port;
    }

    public int firstPort() {
        return clientPorts.values().iterator().next();
    }

    int healthPort() {
        return healthPort;
    }

    Collection<Relay.Route> routes() {
        return routes.values();
    }

    public boolean hasAuthorizer() {
        return !values.getOrDefault("authorizer.class.name", "").isEmpty();
    }

    boolean controlledShutdown() {
        return Boolean.parseBoolean(values.getOrDefault("controlled.shutdown.enable", "true"));
    }

    Map<String, String> forKaas() {
        Map<String, String> all = new TreeMap<>(values);
        all.put("kaas.cluster.id", cluster.id());
        all.put("kaas.cluster.node.id", Integer.toString(nodeId));
        all.put("kaas.health.addr", "127.0.0.1:" + healthPort);
        all.put("kaas.peer.listener", "127.0.0.1:" + peerPort);
        all.put("kaas.sasl.plaintext.mechanisms", "PLAIN,OAUTHBEARER");
        if (values.keySet().stream().anyMatch(key -> key.endsWith("jwks.endpoint.url"))) {
            all.put("kaas.sasl.oauthbearer.plaintext.keys", "true");
        } else if (values.containsValue("OAUTHBEARER")) {
            all.putAll(Issuer.brokerSettings());
        }
        all.put("kaas.storage.reserve.bytes", "0");
        if (Boolean.parseBoolean(values.get("remote.log.storage.system.enable"))) {
            all.put("kaas.remote.storage.url", "file://" + cluster.remoteStore());
        }
        String jaasFile = System.getProperty("java.security.auth.login.config");
        if (jaasFile != null && values.containsKey("sasl.enabled.mechanisms")) {
            all.put("kaas.sasl.jaas.file", jaasFile);
        }
        return all;
    }

    /** Returns the settings with the additions without which Kafka's parser refuses them. */
    public Map<String, String> forKafkaConfig() {
        Map<String, String> all = new TreeMap<>(values);
        all.put("node.id", Integer.toString(nodeId));
        all.put("process.roles", "broker");
        all.put("controller.listener.names", "CONTROLLER");
        all.put("controller.quorum.voters", "3000@localhost:0");
        return all;
    }
}
