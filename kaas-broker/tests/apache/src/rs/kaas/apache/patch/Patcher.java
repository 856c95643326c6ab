package rs.kaas.apache.patch;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.MemberSubstitution;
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

/** Writes copies of Kafka's classes that call the adapter, as {@link Replaces} and {@link ReplacesCalls} say. */
public final class Patcher {
    /** A stand-in must extend these. */
    private static final List<String> FINAL_CLASSES = List.of("org.apache.kafka.raft.KafkaRaftClient");

    private static final List<Method> PATCHES =
        Stream.of(ClientPatches.class, ClusterPatches.class, CoordinatorPatches.class,
                SecurityPatches.class, OmittedChecks.class, Wording.class)
            .flatMap(type -> Stream.of(type.getMethods())).toList();

    private final ByteBuddy byteBuddy = new ByteBuddy().with(TypeValidation.DISABLED).with(MethodGraph.Compiler.ForDeclaredMethods.INSTANCE)
        .ignore(ElementMatchers.isBridge()); // by default, lambdas are ignored too
    private final Map<TypeDescription, DynamicType.Builder<?>> patched = new HashMap<>();
    private final ClassFileLocator jars;
    private final TypePool types;

    private Patcher(File libraries) throws IOException {
        List<ClassFileLocator> locators = new ArrayList<>();
        for (File jar : libraries.listFiles((directory, name) -> name.endsWith(".jar"))) {
            locators.add(ClassFileLocator.ForJarFile.of(jar));
        }
        locators.add(ClassFileLocator.ForClassLoader.ofSystemLoader());
        jars = new ClassFileLocator.Compound(locators);
        types = TypePool.Default.WithLazyResolution.of(jars);
    }

    /** For each release, the arguments are the directory of its jars and one for the copies. */
    public static void main(String[] arguments) throws IOException {
        Map<String, Boolean> found = new TreeMap<>();
        for (int i = 0; i < arguments.length; i += 2) {
            Patcher patcher = new Patcher(new File(arguments[i]));
            for (Method patch : PATCHES) {
                Stream.ofNullable(patch.getAnnotation(Replaces.class)).flatMap(targets -> Stream.of(targets.value()))
                    .forEach(target -> found.merge(target, patcher.replace(target, patch), Boolean::logicalOr));
                Stream.ofNullable(patch.getAnnotation(ReplacesCalls.class)).flatMap(callers -> Stream.of(callers.value()))
                    .forEach(caller -> patcher.replaceCalls(caller, patch));
            }
            patcher.save(new File(arguments[i + 1]));
        }
        found.values().removeIf(Boolean::booleanValue);
        if (!found.isEmpty()) {
            throw new IllegalStateException("no release of Kafka has the methods " + found.keySet());
        }
    }

    /** Reports whether this release has the target. */
    private boolean replace(String target, Method patch) {
        String[] parts = target.split("[#/]");
        TypeDescription type = types.describe(parts[0]).resolve();
        ElementMatcher<MethodDescription> methods = method -> method.getName().equals(parts[1])
            && (parts.length == 2 || method.getParameters().size() == Integer.parseInt(parts[2]));
        var call = MethodDelegation.withDefaultConfiguration().filter(ElementMatchers.is(patch)).to(patch.getDeclaringClass());
        patched.put(type, builder(type).method(methods).intercept(call));
        return !type.getDeclaredMethods().filter(methods).isEmpty();
    }

    private void replaceCalls(String caller, Method patch) {
        TypeDescription type = types.describe(caller).resolve();
        ElementMatcher<MethodDescription> calls = method -> method.getName().equals(patch.getName())
            && method.getDeclaringType().represents(patch.getParameterTypes()[0]);
        patched.put(type, builder(type).visit(MemberSubstitution.relaxed().method(calls).replaceWith(patch).on(ElementMatchers.any())));
    }

    /** Rebasing keeps the original method, which a patch can call with {@code @SuperCall}. */
    private DynamicType.Builder<?> builder(TypeDescription type) {
        return patched.computeIfAbsent(type, key -> type.isInterface() ? byteBuddy.redefine(type, jars) : byteBuddy.rebase(type, jars));
    }

    private void save(File directory) throws IOException {
        for (String name : FINAL_CLASSES) {
            TypeDescription type = types.describe(name).resolve();
            patched.put(type, byteBuddy.redefine(type, jars).modifiers(Visibility.PUBLIC));
        }
        for (DynamicType.Builder<?> builder : patched.values()) {
            builder.make(types).saveIn(directory);
        }
    }
}
