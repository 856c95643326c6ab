package rs.kaas.tests;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyQueryMetadata;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.HostInfo;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * An application of Kafka Streams, until its standard input ends: {@code Streams count|join|joined-count input=... output=... key=value...} with Streams
 * properties. It tells its state whenever that changes, and answers each line of its input with an interactive query.
 */
public final class Streams {
    /** How far apart in time two records may be to be joined. */
    private static final Duration WINDOW = Duration.ofMillis(120);

    private Streams() {}

    public static void main(String[] words) {
        Properties properties = Settings.parse(words, 1);
        String input = Settings.take(properties, "input");
        String output = Settings.take(properties, "output");
        properties.setProperty("default.key.serde", Serdes.StringSerde.class.getName());
        properties.setProperty("default.value.serde", Serdes.StringSerde.class.getName());
        // Without a cache every change of a count is a record.
        properties.setProperty("statestore.cache.max.bytes", "0");
        Topology topology = switch (words[0]) {
            case "count" -> count(input, output);
            case "joined-count" -> joinedCount(input, output);
            default -> join(input, output);
        };
        try (KafkaStreams streams = new KafkaStreams(topology, properties)) {
            streams.setStateListener((now, before) -> Events.tell("state", now));
            streams.setUncaughtExceptionHandler(error -> {
                Events.tell("failed", Events.oneLine(error));
                error.printStackTrace();
                return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
            });
            streams.start();
            new BufferedReader(new InputStreamReader(System.in)).lines()
                .forEach(word -> Events.tell("answer", query(streams, properties.getProperty("application.server"), word)));
        }
    }

    /** Counts the words of all lines. */
    private static Topology count(String input, String output) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(input)
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .groupBy((key, word) -> word)
            .count()
            .toStream()
            .mapValues(String::valueOf)
            .to(output);
        return builder.build();
    }

    /** Counts words, and passes on the counts of those that the table INPUT-words has. */
    private static Topology joinedCount(String input, String output) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(input)
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .groupBy((key, word) -> word)
            .count(Materialized.as("counts"))
            .toStream()
            .join(builder.<String, String>table(input + "-words"), (count, known) -> count.toString())
            .to(output);
        return builder.build();
    }

    /** Returns the ports of a word's active and standby hosts, and its count if this process is the active one. */
    private static String query(KafkaStreams streams, String self, String word) {
        try {
            KeyQueryMetadata hosts = streams.queryMetadataForKey("counts", word, Serdes.String().serializer());
            Object count = "elsewhere";
            if (hosts.activeHost().equals(HostInfo.buildFromEndpoint(self))) {
                count = streams.store(StoreQueryParameters.fromNameAndType("counts", QueryableStoreTypes.keyValueStore())).get(word);
            }
            return hosts.activeHost().port() + " " + hosts.standbyHosts().stream().map(HostInfo::port).toList() + " " + count;
        } catch (RuntimeException duringARebalance) {
            return Events.oneLine(duringARebalance);
        }
    }

    /** Joins the records of two topics, INPUT-left and INPUT-right, that have the same key and are near in time. */
    private static Topology join(String input, String output) {
        StreamsBuilder builder = new StreamsBuilder();
        KStream<String, String> left = builder.stream(input + "-left");
        KStream<String, String> right = builder.stream(input + "-right");
        left.join(right, (l, r) -> l + "+" + r, JoinWindows.ofTimeDifferenceAndGrace(WINDOW, Duration.ofHours(1))).to(output);
        return builder.build();
    }
}
