package rs.kaas.apache.runner;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import rs.kaas.apache.runner.Result.Outcome;

/** Distributes the chosen tests among workers, and compares the results with known-failures.txt. */
public final class Suite {
    private static final int TIMED_WORKERS = 2;

    private final Path sources;
    private final Path built;
    private final List<String> workerCommand;
    private final List<Job> catalog;
    private final List<String> allTests;
    private final KnownFailures known;
    private final Map<String, Result> results = new TreeMap<>();

    private Suite(Path sources, Path built, String kaas) throws IOException {
        this.sources = sources;
        this.built = built;
        workerCommand = List.of(sources.resolve("worker.sh").toString(), built.toString(), kaas);
        catalog = Files.readAllLines(built.resolve("tests.txt")).stream().map(Job::parse).toList();
        allTests = catalog.stream().flatMap(job -> job.tests().stream()).toList();
        known = new KnownFailures(sources.resolve("known-failures.txt"), allTests);
    }

    /** The arguments are the adapter's directory, that of build.sh, kaas, the number of workers, and the tests. */
    public static void main(String[] arguments) throws IOException, InterruptedException, ExecutionException {
        Suite suite;
        List<Job> jobs;
        int workers = Integer.parseInt(arguments[3]);
        try {
            suite = new Suite(Path.of(arguments[0]), Path.of(arguments[1]), arguments[2]);
            jobs = part(suite.select(arguments[4]));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(2);
            return;
        }
        Utils.delete(suite.built.resolve("logs").toFile());
        Files.writeString(suite.resultsFile(), "");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
        suite.runInOrder(jobs, workers);
        System.exit(suite.summarize() ? 0 : 1);
    }

    private Path resultsFile() {
        return built.resolve("results.tsv");
    }

    private List<Job> select(String choice) throws IOException {
        Stream<String> words = switch (choice.strip()) {
            case "" -> Stream.of("*");
            case "sample" -> entries("sample.txt");
            case "failed" -> Files.readAllLines(resultsFile()).stream().map(Result::parse)
                .filter(result -> !known.expects(result)).map(Result::test);
            default -> Stream.of(choice.strip().split("\\s+"));
        };
        return Job.select(catalog, matching(words));
    }

    /** Returns part KAAS_PART of KAAS_PARTS. The jobs are dealt out by size, so each part gets some of the largest. */
    private static List<Job> part(List<Job> jobs) {
        int part = Integer.parseInt(System.getenv().getOrDefault("KAAS_PART", "1"));
        int parts = Integer.parseInt(System.getenv().getOrDefault("KAAS_PARTS", "1"));
        if (part < 1 || part > parts) {
            throw new IllegalArgumentException("KAAS_PART must be a number from 1 to KAAS_PARTS");
        }
        List<Job> sorted = jobs.stream().sorted(Comparator.comparingInt((Job job) -> -job.methods().size()).thenComparing(Job::line)).toList();
        return IntStream.range(0, sorted.size()).filter(i -> i % parts == part - 1).mapToObj(sorted::get).toList();
    }

    private Stream<String> entries(String file) throws IOException {
        return Files.readAllLines(sources.resolve(file)).stream().filter(line -> !line.isBlank() && !line.startsWith("#"));
    }

    private Predicate<String> matching(Stream<String> words) {
        List<TestPattern> patterns = words.map(word -> TestPattern.parse(word).requireIn(allTests)).toList();
        return test -> patterns.stream().anyMatch(pattern -> pattern.matches(test));
    }

    private void runInOrder(List<Job> jobs, int workers) throws IOException, InterruptedException, ExecutionException {
        Predicate<String> timed = matching(entries("timed.txt"));
        jobs.stream().flatMap(job -> job.tests().stream()).filter(known::isNotRun)
            .forEach(test -> record(new Result(Outcome.IGNORED, test, 0, "passes only in some runs")));
        List<Job> judged = Job.select(jobs, test -> !known.isNotRun(test));
        run(Job.select(judged, timed.negate()), workers);
        run(Job.select(judged, timed), Math.min(workers, TIMED_WORKERS));
    }

    private void run(List<Job> jobs, int workers) throws InterruptedException, ExecutionException {
        if (jobs.isEmpty()) {
            return;
        }
        System.out.printf("running %d methods in %d JVMs%n", jobs.stream().mapToInt(job -> job.methods().size()).sum(), workers);
        // A fixed shuffle mixes tests that compute with tests that wait.
        List<Job> order = new ArrayList<>(jobs);
        Collections.shuffle(order, new Random(0));
        // A worker needs a new JVM for another release.
        order.sort(Comparator.comparing(Job::release).reversed());
        // The largest classes take over ten minutes, and would otherwise finish alone.
        List<Job> largest = order.stream().sorted(Comparator.comparingInt(job -> -job.methods().size())).limit(workers / 3).toList();
        order.removeAll(largest);
        order.addAll(0, largest);
        Queue<Job> queue = new ConcurrentLinkedQueue<>(order);
        Callable<Void> drain = () -> {
            try (WorkerProcess worker = new WorkerProcess(workerCommand)) {
                for (Job job; (job = queue.poll()) != null;) {
                    worker.run(job, this::record);
                    deleteLogsUnlessFailed(job);
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(workers);
        try {
            for (Future<Void> worker : threads.invokeAll(Collections.nCopies(workers, drain))) {
                worker.get();
            }
        } finally {
            threads.shutdown();
        }
    }

    private synchronized void record(Result result) {
        // Overloads share a name, and a failure of either counts.
        results.merge(result.test(), result, (earlier, later) -> earlier.outcome() == Outcome.FAILED ? earlier : later);
        try {
            Files.writeString(resultsFile(), result.line() + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (!known.expects(result)) {
            System.out.println(result.line());
        }
        if (results.size() % 100 == 0) {
            System.out.println(results.size() + " methods done");
        }
    }

    private synchronized void deleteLogsUnlessFailed(Job job) throws IOException {
        if (job.tests().stream().map(test -> results.get(test).outcome()).noneMatch(Set.of(Outcome.FAILED, Outcome.REWORDED)::contains)) {
            Utils.delete(built.resolve("logs").resolve(job.name()).toFile());
        }
    }

    /** Prints the counts, and reports whether every result was expected. */
    private boolean summarize() {
        results.values().stream().collect(Collectors.groupingBy(this::verdict, TreeMap::new, Collectors.counting()))
            .forEach((verdict, count) -> System.out.printf("%5d  %s%n", count, verdict));
        List<Result> unexpected = results.values().stream().filter(result -> !known.expects(result)).toList();
        unexpected.forEach(result -> System.out.println(verdict(result) + ": " + result.test()));
        System.out.println("results.tsv and the logs of failed tests are in " + built);
        return unexpected.isEmpty();
    }

    private String verdict(Result result) {
        if (result.outcome() == Outcome.IGNORED) {
            return "not counted: " + result.detail();
        }
        if (!known.expects(result)) {
            return result.outcome() == Outcome.PASSED ? "PASSED, but listed in known-failures.txt" : result.outcome().name();
        }
        return known.kind(result.test()).map(kind -> "known failure: " + kind).orElse("passed");
    }
}
