package rs.kaas.apache.runner;

import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import rs.kaas.apache.runner.Result.Outcome;

/** The suite's handle of a worker. It starts the JVM on demand, and replaces one that hangs or exits. */
final class WorkerProcess implements AutoCloseable {
    private static final int METHOD_TIMEOUT_MINUTES = 10;

    private final List<String> command;
    private Process process;
    private String release;

    WorkerProcess(List<String> command) {
        this.command = command;
    }

    /** Reports a result for each method of the job. */
    void run(Job job, Consumer<Result> results) throws IOException {
        if (process == null || !job.release().equals(release)) {
            close();
            release = job.release();
            process = new ProcessBuilder(Stream.concat(command.stream(), Stream.of(release)).toList())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        }
        process.outputWriter().append(job.line()).append('\n').flush();
        Set<String> pending = new LinkedHashSet<>(job.tests());
        String line;
        while ((line = readLine()) != null && !line.equals(Worker.READY) && !line.equals(Worker.EXHAUSTED)) {
            if (line.startsWith("\t" + job.className(), line.indexOf('\t'))) {
                Result result = Result.parse(line);
                pending.remove(result.test());
                results.accept(result);
            } else {
                System.err.println(line); // from the JVM or a native library
            }
        }
        pending.forEach(test -> results.accept(new Result(Outcome.FAILED, test, 0, "the JVM exited or timed out")));
        if (!Worker.READY.equals(line)) {
            close();
        }
    }

    private String readLine() throws IOException {
        CompletableFuture<Void> watchdog = CompletableFuture.runAsync(process.toHandle()::destroyForcibly,
            CompletableFuture.delayedExecutor(METHOD_TIMEOUT_MINUTES, TimeUnit.MINUTES));
        try {
            return process.inputReader().readLine();
        } finally {
            watchdog.cancel(false);
        }
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }
}
