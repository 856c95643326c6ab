package rs.kaas.apache.cluster;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.opentest4j.TestAbortedException;

/**
 * What the adapter knows about the running test. It is static because Kafka's helpers pass no
 * context, and a worker runs one test at a time.
 */
public final class Invocation {
    private static final Set<Object> CLUSTERS_OF_METHOD = new HashSet<>();

    /** These tests look for __consumer_offsets. Others count topics before Kafka has created it. */
    private static final Pattern NEED_OFFSETS_TOPIC = Pattern.compile(
        "#testOffsetsMessageFormatter|GetOffsetShellTest#testTopicPartitionsArg(WithInternalIncluded)?$|#testIsInternal|#testListTopicsWithOptionListInternal"
            + "|ConsumerListTopics|#testPatternSubscriptionMatchingInternalTopic|#testListConfigResources$");

    private static volatile boolean offsetsTopic;
    private static volatile Path logDirectory;
    private static volatile boolean clusterVariant;
    private static volatile String skipped;

    private Invocation() {}

    public static void beginJob(String name, Path logs) {
        offsetsTopic = NEED_OFFSETS_TOPIC.matcher(name).find();
        logDirectory = logs;
    }

    static boolean needsOffsetsTopic() {
        return offsetsTopic;
    }

    static Path logDirectory() {
        return logDirectory;
    }

    public static void beginMethod() {
        CLUSTERS_OF_METHOD.clear();
    }

    public static void beginVariant(String displayName) {
        clusterVariant = displayName.contains("Type=Raft-");
        skipped = null;
    }

    /** Returns why the adapter stopped this variant, even if the test has caught the exception. */
    public static Optional<String> skipped() {
        return Optional.ofNullable(skipped);
    }

    /** Stops a variant that does not apply to kaas. A method fails if all of its variants stop. */
    public static TestAbortedException skip(String reason) {
        skipped = reason;
        return new TestAbortedException(reason);
    }

    /** Stops a variant that differs from an earlier one only in where KRaft controllers run. */
    public static void skipIfRepeated(Object cluster) {
        if (clusterVariant && !CLUSTERS_OF_METHOD.add(cluster)) {
            throw skip("the same cluster as an earlier variant");
        }
    }

    /** Fails the test at once. Kafka's polling helpers would retry an exception until their timeout. */
    public static Error missing(String what) {
        return new LinkageError("needs " + what);
    }
}
