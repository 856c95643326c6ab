package rs.kaas.apache.runner;

import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Consumer;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.cluster.Invocation;

/**
 * Reads jobs from standard input, and writes their results to standard output. It runs one test at
 * a time, because Kafka's tests change the JAAS configuration and other state of their JVM.
 */
public final class Worker {
    /** The line after a job's results: the worker takes another job, or it must be replaced. */
    static final String READY = "ready", EXHAUSTED = "exhausted";

    /** Failed tests leak clients, which keep reconnecting. */
    private static final int THREAD_LIMIT = 40;

    private Worker() {}

    public static void main(String[] arguments) throws IOException {
        BufferedReader jobs = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream results = System.out;
        // Log4j keeps the stream that it sees first, so all jobs append to one file.
        Path output = Path.of("output.log");
        PrintStream log = new PrintStream(new FileOutputStream(output.toFile(), true));
        System.setIn(InputStream.nullInputStream());
        for (String line; (line = jobs.readLine()) != null;) {
            Job job = Job.parse(line);
            Path directory = Files.createDirectories(Path.of(arguments[0], job.name()));
            Files.write(output, new byte[0]);
            System.setOut(log);
            System.setErr(log);
            Invocation.beginJob(job.name(), directory);
            run(job, result -> results.println(result.line()));
            Files.write(directory.resolve("test.log"), Files.readAllBytes(output), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            results.println(Thread.activeCount() < THREAD_LIMIT ? READY : EXHAUSTED);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void run(Job job, Consumer<Result> results) {
        PostDiscoveryFilter methods = test -> FilterResult.includedIf(Recorder.method(test.getSource()).map(job.methods()::contains).orElse(true));
        Variants.recorder = new Recorder(job, results);
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
            .selectors(DiscoverySelectors.selectClass(job.className()))
            .filters(methods)
            .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
            .build(), Variants.recorder, new Deadline());
        Cluster.started().forEach(Cluster::close);
    }
}
