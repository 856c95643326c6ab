import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** A transactor of ../transactors_test.go: Transactor BOOTSTRAP NAME. */
public final class Transactor {
    @SuppressWarnings("removal")
    public static void main(String[] arguments) throws Exception {
        String name = arguments[1];
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", arguments[0]);
        settings.setProperty("transactional.id", name);
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ");
                switch (words[0]) {
                    case "begin" -> {
                        producer.beginTransaction();
                        for (int partition = 0; partition < 2; partition++) {
                            producer.send(new ProducerRecord<>(name, partition, null, words[1])).get();
                        }
                    }
                    case "commit" -> {
                        OffsetAndMetadata offset = new OffsetAndMetadata(Long.parseLong(words[1]));
                        producer.sendOffsetsToTransaction(Map.of(new TopicPartition(name, 0), offset), new ConsumerGroupMetadata(name));
                        producer.commitTransaction();
                    }
                    default -> producer.abortTransaction();
                }
                System.out.println("done");
            }
        }
    }
}
