package rs.kaas.apache.runner;

import java.util.List;
import java.util.regex.Pattern;

/** Selects tests as {@code CLASS} or {@code CLASS#METHOD}. The package is optional, and * matches any text. */
record TestPattern(String text, Pattern expression) {
    static TestPattern parse(String text) {
        String glob = text.contains("#") ? text : text + "#*";
        return new TestPattern(text, Pattern.compile("(.*\\.)?" + Pattern.quote(glob).replace("*", "\\E.*\\Q")));
    }

    boolean matches(String test) {
        return expression.matcher(test).matches();
    }

    /** Fails for a pattern that is misspelled or stale. */
    TestPattern requireIn(List<String> tests) {
        if (tests.stream().noneMatch(this::matches)) {
            throw new IllegalArgumentException("no test matches " + text);
        }
        return this;
    }
}
