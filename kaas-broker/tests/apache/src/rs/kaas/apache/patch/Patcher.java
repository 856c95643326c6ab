package rs.kaas.apache.patch;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.modifier.Visibility;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.scaffold.MethodGraph;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.MethodDelegation;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.matcher.ElementMatchers;
import net.bytebuddy.pool.TypePool;

/** Writes copies of Kafka's classes in which the methods that {@link Replaces} names call the adapter. */
public final class Patcher {
    /** A stand-in must extend these. */
    private static final List<String> FINAL_CLASSES = List.of("org.apache.kafka.raft.KafkaRaftClient");

    private Patcher() {}

    public static void main(String[] arguments) throws IOException {
        ClassFileLocator jars = ClassFileLocator.ForClassLoader.ofSystemLoader();
        TypePool types = TypePool.Default.WithLazyResolution.of(jars);
        ByteBuddy byteBuddy = new ByteBuddy().with(TypeValidation.DISABLED).with(MethodGraph.Compiler.ForDeclaredMethods.INSTANCE);
        Map<TypeDescription, DynamicType.Builder<?>> patched = new HashMap<>();
        for (Method patch : patches()) {
            for (String target : patch.getAnnotation(Replaces.class).value()) {
                String[] parts = target.split("[#/]");
                TypeDescription type = types.describe(parts[0]).resolve();
                ElementMatcher<MethodDescription> methods = method -> method.getName().equals(parts[1])
                    && (parts.length == 2 || method.getParameters().size() == Integer.parseInt(parts[2]));
                if (type.getDeclaredMethods().filter(methods).isEmpty()) {
                    throw new IllegalStateException("Kafka has no method " + target);
                }
                var call = MethodDelegation.withDefaultConfiguration().filter(ElementMatchers.is(patch)).to(patch.getDeclaringClass());
                // Rebasing keeps the original method, which a patch can call with @SuperCall.
                patched.computeIfAbsent(type, key -> type.isInterface() ? byteBuddy.redefine(type, jars) : byteBuddy.rebase(type, jars));
                patched.put(type, patched.get(type).method(methods).intercept(call));
            }
        }
        for (String name : FINAL_CLASSES) {
            TypeDescription type = types.describe(name).resolve();
            patched.put(type, byteBuddy.redefine(type, jars).modifiers(Visibility.PUBLIC));
        }
        for (DynamicType.Builder<?> builder : patched.values()) {
            builder.make(types).saveIn(new File(arguments[0]));
        }
    }

    private static List<Method> patches() {
        return Stream.of(ClusterPatches.class, SecurityPatches.class, OmittedChecks.class)
            .flatMap(type -> Stream.of(type.getMethods()))
            .filter(method -> method.isAnnotationPresent(Replaces.class))
            .toList();
    }
}
