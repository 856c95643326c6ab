package rs.kaas.apache.patch;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Lets a test continue after a comparison of texts has failed on an error message that kaas has sent
 * during that test. Such a test is never counted as passed.
 */
public final class Wording {
    private static final Pattern MESSAGE = Pattern.compile("errorMessage='(?!'[,)])(.+?)'(, \\w+=|\\))");
    private static final Pattern EXCEPTION = Pattern.compile("\\w+Exception");
    private static final Set<String> RECEIVED = ConcurrentHashMap.newKeySet();

    private static volatile boolean ignored;

    private Wording() {}

    public static void beginMethod() {
        RECEIVED.clear();
        ignored = false;
    }

    public static boolean wasIgnored() {
        return ignored;
    }

    @Replaces("org.apache.kafka.common.requests.AbstractResponse#parseResponse/3")
    public static AbstractResponse noteMessages(@SuperCall Callable<AbstractResponse> parse) throws Exception {
        AbstractResponse response = parse.call();
        var errors = response.errorCounts();
        if (errors != null && !Set.of(Errors.NONE).containsAll(errors.keySet())) {
            MESSAGE.matcher(response.data().toString()).results().forEach(found -> RECEIVED.add(found.group(1)));
        }
        return response;
    }

    @Replaces("org.junit.jupiter.api.AssertionUtils#objectsAreEqual")
    public static boolean equal(Object expected, Object actual) {
        return Objects.equals(expected, actual)
            || expected instanceof String wanted && actual instanceof String text && RECEIVED.contains(text) && ignore(text, wanted);
    }

    @ReplacesCalls({
        "kafka.admin.AddPartitionsTest",
        "org.apache.kafka.server.quota.ClientQuotasRequestTest",
        "org.apache.kafka.test.TestUtils",
        "org.apache.kafka.tools.ConfigCommandIntegrationTest",
    })
    public static boolean contains(String actual, CharSequence expected) {
        return actual.contains(expected) || ignore(actual, expected);
    }

    @ReplacesCalls("org.apache.kafka.server.BootstrapControllersIntegrationTest")
    public static boolean endsWith(String actual, String expected) {
        return actual.endsWith(expected) || ignore(actual, expected);
    }

    /** The name of an exception stands for the error code, so it must still match. */
    private static boolean ignore(String actual, CharSequence expected) {
        if (RECEIVED.stream().noneMatch(actual::contains) || !EXCEPTION.matcher(expected).results().allMatch(name -> actual.contains(name.group()))) {
            return false;
        }
        System.out.printf("ignored wording: expected <%s> but was <%s>%n", expected, actual);
        ignored = true;
        return true;
    }
}
