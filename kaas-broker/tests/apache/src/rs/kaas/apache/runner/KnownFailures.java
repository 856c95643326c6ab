package rs.kaas.apache.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file known-failures.txt, whose first lines describe its format. */
final class KnownFailures {
    private static final Pattern HEADING = Pattern.compile("(internals|feature|difference|difference, not run|wording|race): .+");

    private final Map<TestPattern, String> kinds = new LinkedHashMap<>();

    KnownFailures(Path file, List<String> allTests) throws IOException {
        String kind = null;
        for (String line : Files.readAllLines(file)) {
            Matcher heading = HEADING.matcher(line);
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            } else if (heading.matches()) {
                kind = heading.group(1);
            } else if (kind != null && line.startsWith(" ")) {
                kinds.put(TestPattern.parse(line.strip()).requireIn(allTests), kind);
            } else {
                throw new IllegalArgumentException(file + ": neither a reason nor a test: " + line);
            }
        }
    }

    Optional<String> kind(String test) {
        return kinds.entrySet().stream().filter(entry -> entry.getKey().matches(test)).map(Map.Entry::getValue).findFirst();
    }

    /** Such a test passes in some runs and fails in others. */
    boolean isNotRun(String test) {
        return kind(test).filter(kind -> kind.equals("race") || kind.equals("difference, not run")).isPresent();
    }

    boolean expects(Result result) {
        return switch (result.outcome()) {
            case PASSED -> kind(result.test()).isEmpty();
            case REWORDED -> kind(result.test()).filter("wording"::equals).isPresent();
            case FAILED -> kind(result.test()).filter(kind -> !kind.equals("wording")).isPresent();
            case IGNORED -> true;
        };
    }
}
