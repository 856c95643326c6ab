import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Worker BOOTSTRAP DELIVERIES: accepts, rejects or releases each job, as its value says. */
public class Worker {
    public static void main(String[] args) {
        Map<String, Object> settings = Map.of("bootstrap.servers", args[0], "group.id", "workers", "share.acknowledgement.mode", "explicit");
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("jobs"));
            for (int left = Integer.parseInt(args[1]); left > 0; consumer.commitSync()) {
                for (var job : consumer.poll(Duration.ofSeconds(1))) {
                    consumer.acknowledge(job, AcknowledgeType.valueOf(job.value()));
                    left--;
                }
            }
        }
    }
}
