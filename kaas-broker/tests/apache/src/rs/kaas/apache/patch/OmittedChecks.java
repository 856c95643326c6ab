package rs.kaas.apache.patch;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.bytebuddy.implementation.bind.annotation.Argument;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import rs.kaas.apache.cluster.Cluster;
import rs.kaas.apache.cluster.Poll;

/** The assertions that are left out, so that the rest of their tests can run. */
public final class OmittedChecks {
    private OmittedChecks() {}

    /** The threads of an expected failure would fail the tests that follow it. */
    @Replaces({
        "kafka.server.QuorumTestHarness$#verifyNoUnexpectedThreads",
        "org.apache.kafka.common.test.junit.ClusterTestExtensions#beforeEach",
    })
    public static void leakedThreads() {}

    @Replaces({
        "kafka.api.EndToEndAuthorizationTest#confirmReauthenticationMetrics",
        "kafka.api.QuotaTestClients#verifyThrottleTimeMetric",
        "kafka.api.QuotaTestClients#verifyThrottleTimeRequestChannelMetric",
        "org.apache.kafka.clients.consumer.ShareConsumerTest#verifyYammerMetricCount",
    })
    public static void metricsOfTheBrokersJvm() {}

    @Replaces("org.apache.kafka.clients.consumer.ShareConsumerTest#verifyShareGroupStateTopicRecordsProduced")
    public static void recordsOfInternalTopics() {}

    @Replaces({
        "org.apache.kafka.streams.integration.utils.EmbeddedKafkaCluster#waitForRemainingTopics",
        "org.apache.kafka.tools.ResetIntegrationTest#waitForRemainingTopics",
    })
    public static void existenceOfInternalTopics(@Argument(1) String[] topics) {
        Set<String> expected = Stream.of(topics).filter(topic -> !Topic.isInternal(topic)).collect(Collectors.toSet());
        Poll.until("only the topics " + expected, () -> Cluster.started().get(0).anyBroker().metadata().data().topics().stream()
            .map(topic -> topic.name()).collect(Collectors.toSet()).equals(expected));
    }

    /** Removes the APIs that kaas does not advertise from the authorizer's tables of requests. */
    @Replaces("kafka.api.AuthorizerIntegrationTest#sendRequests")
    public static void unsupportedApis(@Argument(0) scala.collection.mutable.Map<ApiKeys, ?> requests, @SuperCall Runnable send) {
        var supported = Cluster.started().get(0).anyBroker().send(new ApiVersionsRequest.Builder(), ApiVersionsResponse.class);
        Stream.of(ApiKeys.values()).filter(key -> supported.apiVersion(key.id) == null).forEach(requests::remove);
        send.run();
    }
}
