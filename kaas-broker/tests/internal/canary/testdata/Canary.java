import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Usage: Canary BOOTSTRAP TOPIC PARTITIONS INTERVAL_MS [PRODUCER_SETTING=VALUE]... */
public class Canary implements ConsumerRebalanceListener {
    public static void main(String[] args) throws InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.out.println("failed " + error));
        new Thread(() -> consume(args[0], args[1])).start();
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", args[0]));
        for (int i = 4; i < args.length; i++) {
            String[] setting = args[i].split("=", 2);
            settings.put(setting[0], setting[1]);
        }
        produce(settings, args[1], Integer.parseInt(args[2]), Long.parseLong(args[3]));
        System.exit(1); // the parent process is gone
    }

    static void produce(Map<String, Object> settings, String topic, int partitions, long interval) throws InterruptedException {
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        for (long number = 0; !System.out.checkError(); number++) {
            String value = number + " " + System.currentTimeMillis();
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, value), (stored, error) -> {
                    if (error != null) {
                        System.out.println("failed " + error);
                    } else {
                        report("acked", stored.partition(), stored.offset(), value);
                    }
                });
            }
            Thread.sleep(interval);
        }
    }

    static void consume(String bootstrap, String topic) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", topic, "auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic), new Canary());
        while (true) {
            consumer.poll(Duration.ofMillis(100)).forEach(r -> report("read", r.partition(), r.offset(), r.value()));
        }
    }

    static void report(String event, int partition, long offset, String value) {
        System.out.println(event + " " + partition + " " + offset + " " + value + " " + System.currentTimeMillis());
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        System.out.println("assigned");
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
}
