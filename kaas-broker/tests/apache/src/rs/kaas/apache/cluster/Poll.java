package rs.kaas.apache.cluster;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for a state of the brokers. */
public final class Poll {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration MIN_BACKOFF = Duration.ofMillis(30);

    private Poll() {}

    public static void until(String what, BooleanSupplier condition) {
        long began = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - began > TIMEOUT.toNanos() || Thread.currentThread().isInterrupted()) {
                throw new AssertionError("timed out waiting for " + what);
            }
            LockSupport.parkNanos(Math.max(MIN_BACKOFF.toNanos(), (System.nanoTime() - began) / 8));
        }
    }
}
