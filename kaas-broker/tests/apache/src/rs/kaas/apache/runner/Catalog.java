package rs.kaas.apache.runner;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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

/** Finds the test classes that use one of Kafka's test clusters, and writes their jobs to a file. */
public final class Catalog {
    private static final List<String> JARS = List.of(
        "kafka_2.13", "kafka-clients-integration-tests", "kafka-server", "kafka-storage", "kafka-tools", "kafka-streams-integration-tests");
    private static final List<String> CLUSTERS = List.of(
        "/api/ClusterTest", "/api/ClusterTemplate", "/KafkaClusterTestKit", "/EmbeddedKafkaCluster", "/QuorumTestHarness");

    private Catalog() {}

    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        Launcher launcher = LauncherFactory.create();
        List<Job> jobs = new ArrayList<>();
        for (String jar : JARS) {
            for (String name : classes(Path.of(arguments[0], jar + "-test.jar"))) {
                if (usesCluster(name)) {
                    jobs.addAll(jobs(launcher, Class.forName(name.replace('/', '.'), false, Catalog.class.getClassLoader())));
                }
            }
        }
        Files.write(Path.of(arguments[1]), jobs.stream().map(Job::line).toList());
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
    private static List<Job> jobs(Launcher launcher, Class<?> type) {
        TestPlan plan = launcher.discover(LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(type)).build());
        List<String> methods = plan.getRoots().stream()
            .flatMap(root -> plan.getDescendants(root).stream())
            .flatMap(test -> Recorder.method(test.getSource()).stream())
            .distinct().sorted().toList();
        boolean shared = !QuorumTestHarness.class.isAssignableFrom(type)
            && !AnnotationSupport.findAnnotatedMethods(type, BeforeAll.class, HierarchyTraversalMode.TOP_DOWN).isEmpty();
        if (shared && !methods.isEmpty()) {
            return List.of(new Job(type.getName(), methods));
        }
        return methods.stream().map(method -> new Job(type.getName(), List.of(method))).toList();
    }
}
