package rs.kaas.apache.runner;

import java.util.List;
import java.util.function.Predicate;

/** What a worker runs at a time: one method, or the methods of a class that share a cluster. */
record Job(String release, String className, List<String> methods) {
    static Job parse(String line) {
        List<String> words = List.of(line.split(" "));
        return new Job(words.get(0), words.get(1), words.subList(2, words.size()));
    }

    String line() {
        return release + " " + className + " " + String.join(" ", methods);
    }

    /** Returns the methods as {@code CLASS#METHOD}. */
    List<String> tests() {
        return methods.stream().map(method -> className + "#" + method).toList();
    }

    String name() {
        return methods.size() == 1 ? tests().get(0) : className;
    }

    static List<Job> select(List<Job> jobs, Predicate<String> tests) {
        return jobs.stream()
            .map(job -> new Job(job.release, job.className,
                job.methods.stream().filter(method -> tests.test(job.className + "#" + method)).toList()))
            .filter(job -> !job.methods.isEmpty())
            .toList();
    }
}
