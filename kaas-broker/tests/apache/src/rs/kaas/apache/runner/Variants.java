package rs.kaas.apache.runner;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Leaves out the variants of a method that would tell nothing new about the broker. */
public final class Variants implements ExecutionCondition {
    /** Streams has methods with hundreds of variants, which differ in the client's state stores. */
    private static final int STREAMS_VARIANTS = 2;

    /** JUnit creates this class, so the worker cannot pass the recorder to a constructor. */
    static volatile Recorder recorder;

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (recorder.methodFailed()) {
            return ConditionEvaluationResult.disabled("the method has failed");
        }
        if (context.getDisplayName().contains("streamsProtocolEnabled=true")) {
            return ConditionEvaluationResult.disabled("needs streams groups"); // before it starts threads that it would leak
        }
        boolean streams = context.getRequiredTestClass().getName().startsWith("org.apache.kafka.streams.");
        if (streams && recorder.passedVariants() >= (context.getDisplayName().contains("withHeaders=true") ? 1 : STREAMS_VARIANTS)) {
            return ConditionEvaluationResult.disabled("a variant of the client");
        }
        return ConditionEvaluationResult.enabled("");
    }
}
