package rs.kaas.apache.runner;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.cluster.Invocation;
import rs.kaas.apache.patch.Wording;
import rs.kaas.apache.runner.Result.Outcome;

/** Combines JUnit's events for the variants of each method of a job into one result. */
final class Recorder implements TestExecutionListener {
    private static final int MESSAGE_LENGTH = 3000;

    private final Job job;
    private final Consumer<Result> results;
    private final Set<String> pending;
    private TestIdentifier method;
    private long began;
    private int startsBefore;
    private int passed;
    private String failure;
    private String skipped;

    Recorder(Job job, Consumer<Result> results) {
        this.job = job;
        this.results = results;
        this.pending = new LinkedHashSet<>(job.methods());
    }

    static Optional<String> method(Optional<TestSource> source) {
        return source.filter(MethodSource.class::isInstance).map(found -> ((MethodSource) found).getMethodName());
    }

    int passedVariants() {
        return method == null ? 0 : passed;
    }

    boolean methodFailed() {
        return method != null && failure != null;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        System.out.println("=== " + test.getDisplayName());
        Invocation.beginVariant(test.getDisplayName());
        if (method == null && method(test.getSource()).isPresent()) {
            Invocation.beginMethod();
            Wording.beginMethod();
            method = test;
            began = System.nanoTime();
            startsBefore = Cluster.starts();
            passed = 0;
            failure = null;
            skipped = null;
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        result.getThrowable().ifPresent(thrown -> thrown.printStackTrace(System.out));
        if (method == null) {
            // The class has ended. Its remaining methods are disabled, or its setup has failed.
            Outcome outcome = result.getThrowable().isPresent() ? Outcome.FAILED : Outcome.IGNORED;
            String detail = result.getThrowable().map(Recorder::describe).orElse("disabled");
            List.copyOf(pending).forEach(name -> report(name, outcome, 0, detail));
            return;
        }
        if (test.isTest() && Invocation.skipped().isPresent()) {
            skipped = Objects.requireNonNullElse(skipped, Invocation.skipped().get());
        } else if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            failure = describe(result.getThrowable().orElseThrow());
        } else if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
            passed++;
        }
        if (test.equals(method)) {
            finishMethod();
        }
    }

    private void finishMethod() {
        String name = method(method.getSource()).orElseThrow();
        long seconds = Duration.ofNanos(System.nanoTime() - began).toSeconds();
        method = null;
        if (failure != null || passed == 0 && skipped != null) {
            report(name, Outcome.FAILED, seconds, Objects.requireNonNullElse(failure, skipped));
        } else if (passed == 0 || Cluster.starts() == startsBefore && Cluster.started().isEmpty()) {
            report(name, Outcome.IGNORED, seconds, passed == 0 ? "disabled" : "no broker");
        } else {
            report(name, Wording.wasIgnored() ? Outcome.REWORDED : Outcome.PASSED, seconds, "variants: " + passed);
        }
    }

    private void report(String name, Outcome outcome, long seconds, String detail) {
        pending.remove(name);
        results.accept(new Result(outcome, job.className() + "#" + name, seconds, detail));
    }

    /** Returns the lines of the test at which it failed, and the messages of all causes. */
    private static String describe(Throwable thrown) {
        String lines = Stream.of(thrown.getStackTrace())
            .filter(frame -> String.valueOf(frame.getFileName()).contains("Test."))
            .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
            .distinct().limit(3).collect(Collectors.joining(" ", "[", "] "));
        String causes = Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(6)
            .filter(cause -> !(cause instanceof ExecutionException))
            .map(cause -> cause.getClass().getSimpleName() + ": " + cause.getMessage())
            .collect(Collectors.joining("; caused by "));
        return lines + causes.substring(0, Math.min(causes.length(), MESSAGE_LENGTH));
    }
}
