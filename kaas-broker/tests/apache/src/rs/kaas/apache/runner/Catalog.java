package rs.kaas.apache.runner;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import kafka.server.QuorumTestHarness;
import net.bytebuddy.jar.asm.ClassReader;
import org.junit.jupiter.api.BeforeAll;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Finds the test classes that use one of Kafka's test clusters, and appends their jobs to a file. */
public final class Catalog {
    private static final List<String> CLUSTERS = List.of(
        "/api/ClusterTest", "/api/ClusterTemplate", "/KafkaClusterTestKit", "/EmbeddedKafkaCluster", "/QuorumTestHarness");

    private Catalog() {}

    /**
     * The arguments are the file, the release on the class path, and its jars or classes. A test that the
     * file already has is left out, even if it has moved to another package.
     */
    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        Path file = Path.of(arguments[0]);
        Set<String> listed = Files.readAllLines(file).stream()
            .flatMap(line -> Job.parse(line).tests().stream()).map(Catalog::withoutPackage).collect(Collectors.toSet());
        Launcher launcher = LauncherFactory.create();
        List<Job> jobs = new ArrayList<>();
        for (String source : List.of(arguments).subList(2, arguments.length)) {
            for (String name : source.endsWith(".jar") ? classes(Path.of(source)) : List.of(source.replace('.', '/'))) {
                if (usesCluster(name)) {
                    jobs.addAll(jobs(launcher, arguments[1], Class.forName(name.replace('/', '.'), false, Catalog.class.getClassLoader())));
                }
            }
        }
        List<Job> added = Job.select(jobs, test -> !listed.contains(withoutPackage(test)));
        Files.write(file, added.stream().map(Job::line).toList(), StandardOpenOption.APPEND);
    }

    private static String withoutPackage(String test) {
        return test.substring(test.lastIndexOf('.') + 1);
    }

    private static List<String> classes(Path jar) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream().map(ZipEntry::getName).filter(name -> name.matches("[^$]*(\\$\\w+Test)?\\.class"))
                .map(name -> name.replace(".class", "")).sorted().toList();
        }
    }

    /** Searches class files, because many unit tests cannot be loaded without further libraries. */
    private static boolean usesCluster(String name) throws IOException {
        try (InputStream in = name.contains("kafka/") ? ClassLoader.getSystemResourceAsStream(name + ".class") : null) {
            if (in == null) {
                return false;
            }
            byte[] bytes = in.readAllBytes();
            String text = new String(bytes, StandardCharsets.ISO_8859_1);
            return CLUSTERS.stream().anyMatch(text::contains) || usesCluster(new ClassReader(bytes).getSuperName());
        }
    }

    /** Kafka's own discovery filter leaves out the methods that it has marked as flaky. */
    private static List<Job> jobs(Launcher launcher, String release, Class<?> type) {
        TestPlan plan = launcher.discover(LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(type)).build());
        List<String> methods = plan.getRoots().stream()
            .flatMap(root -> plan.getDescendants(root).stream())
            .flatMap(test -> Recorder.method(test.getSource()).stream())
            .distinct().sorted().toList();
        boolean shared = !QuorumTestHarness.class.isAssignableFrom(type)
            && !AnnotationSupport.findAnnotatedMethods(type, BeforeAll.class, HierarchyTraversalMode.TOP_DOWN).isEmpty();
        if (shared && !methods.isEmpty()) {
            return List.of(new Job(release, type.getName(), methods));
        }
        return methods.stream().map(method -> new Job(release, type.getName(), List.of(method))).toList();
    }
}
