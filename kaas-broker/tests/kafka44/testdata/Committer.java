import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Committer BOOTSTRAP: commits each offset of its input for the group billing, in a transaction. */
public class Committer {
    @SuppressWarnings("removal")
    public static void main(String[] args) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", args[0], "transactional.id", "committer");
        var input = new BufferedReader(new InputStreamReader(System.in));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (String line; (line = input.readLine()) != null; ) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("output", line));
                var offset = new OffsetAndMetadata(Long.parseLong(line.trim()), "note");
                producer.sendOffsetsToTransaction(Map.of(new TopicPartition("output", 0), offset), new ConsumerGroupMetadata("billing"));
                producer.commitTransaction();
            }
        }
    }
}
