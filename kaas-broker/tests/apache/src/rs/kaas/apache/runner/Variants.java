package rs.kaas.apache.runner;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Leaves out the variants of a method that would tell nothing new about the broker. */
public final class Variants implements ExecutionCondition {
    /** Streams has methods with hundreds of variants, which differ in the client's state stores. */
    private static final int STREAMS_VARIANTS = 2;
    private static final Pattern STREAMS_PROTOCOL = Pattern.compile("(?i)protocol\\w*=(true|streams)|streams protocol");

    /** The methods of which a variant has used the Streams rebalance protocol. */
    private final Set<String> covered = new HashSet<>();

    /** JUnit creates this class, so the worker cannot pass the recorder to a constructor. */
    static volatile Recorder recorder;

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (recorder.methodFailed()) {
            return ConditionEvaluationResult.disabled("the method has failed");
        }
        if (STREAMS_PROTOCOL.matcher(context.getDisplayName()).find() && covered.add(context.getParent().orElseThrow().getUniqueId())) {
            return ConditionEvaluationResult.enabled("");
        }
        boolean streams = context.getRequiredTestClass().getName().startsWith("org.apache.kafka.streams.");
        if (streams && recorder.passedVariants() >= (context.getDisplayName().contains("withHeaders=true") ? 1 : STREAMS_VARIANTS)) {
            return ConditionEvaluationResult.disabled("a variant of the client");
        }
        return ConditionEvaluationResult.enabled("");
    }
}
