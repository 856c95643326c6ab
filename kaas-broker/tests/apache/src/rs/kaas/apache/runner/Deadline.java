package rs.kaas.apache.runner;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Interrupts a test that hangs. It replaces Kafka's timeouts, which assume an idle machine. */
final class Deadline implements TestExecutionListener {
    private static final int SECONDS = 240;

    private CompletableFuture<Void> interruption;

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.isTest()) {
            Executor later = CompletableFuture.delayedExecutor(SECONDS, TimeUnit.SECONDS);
            interruption = CompletableFuture.runAsync(Thread.currentThread()::interrupt, later);
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (test.isTest()) {
            interruption.cancel(false);
            Thread.interrupted();
        }
    }
}
