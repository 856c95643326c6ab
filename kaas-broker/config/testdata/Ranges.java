import java.util.*;
import java.util.regex.*;
import org.apache.kafka.common.config.ConfigDef;

/** Prints a line for each setting of the Kafka on the class path, with values that it accepts. */
public class Ranges {
    public static void main(String[] args) throws Exception {
        print("broker", "kafka.server.KafkaConfig", "configDef");
        print("topic", "org.apache.kafka.storage.internals.log.LogConfig", "CONFIG");
        if (Ranges.class.getResource("/org/apache/kafka/coordinator/group/GroupConfig.class") != null) {
            print("group", "org.apache.kafka.coordinator.group.GroupConfig", "CONFIG_DEF");
        }
    }

    static void print(String scope, String className, String member) throws Exception {
        for (var key : definition(Class.forName(className), member).configKeys().values()) {
            var line = new StringJoiner("\t").add(scope).add(key.name);
            candidates(key).stream().filter(value -> accepts(key, value)).forEach(value -> line.add('"' + value + '"'));
            System.out.println(line);
        }
    }

    static ConfigDef definition(Class<?> owner, String member) throws Exception {
        try {
            return (ConfigDef) owner.getMethod(member).invoke(null);
        } catch (NoSuchMethodException e) {
            var field = owner.getDeclaredField(member);
            field.setAccessible(true);
            return (ConfigDef) field.get(null);
        }
    }

    /** The bounds of the type, the numbers around 0, and each word of the validator's description. */
    static Set<String> candidates(ConfigDef.ConfigKey key) {
        var values = new LinkedHashSet<String>(switch (key.type) {
            case SHORT -> List.of("-32768", "-1", "0", "1", "32767");
            case INT -> List.of("-2147483648", "-1", "0", "1", "2147483647");
            case LONG -> List.of("-9223372036854775808", "-1", "0", "1", "9223372036854775807");
            case DOUBLE -> List.of("-1", "0", "1", "2");
            case BOOLEAN -> List.of("true", "FALSE");
            default -> List.<String>of();
        });
        if (key.validator != null && !accepts(key, "any-text")) {
            values.add("");
            Pattern.compile("-?\\w+([.-]\\w+)*").matcher(key.validator.toString()).results().map(MatchResult::group)
                .forEach(word -> values.addAll(List.of(word, word.toLowerCase(Locale.ROOT), word.toUpperCase(Locale.ROOT))));
        }
        return values;
    }

    static boolean accepts(ConfigDef.ConfigKey key, String text) {
        try {
            var value = ConfigDef.parseType(key.name, text, key.type);
            if (key.validator != null) {
                key.validator.ensureValid(key.name, value);
            }
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }
}
