import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Usage: Canary BOOTSTRAP TOPIC PARTITIONS INTERVAL_MS [PRODUCER_SETTING=VALUE]... */
public class Canary implements ConsumerRebalanceListener {
    static final String WORKLOAD = System.getenv().getOrDefault("CANARY_WORKLOAD", "");
    static final String TRUSTED_PEM = System.getenv().getOrDefault("CANARY_TRUSTED_PEM", "");
    static final boolean TRANSACTIONS = WORKLOAD.equals("transactions");

    public static void main(String[] args) throws InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> System.out.println("failed " + error));
        new Thread(() -> consume(args[0], args[1])).start();
        Map<String, Object> settings = connection(args[0]);
        if (TRANSACTIONS) {
            settings.put("transactional.id", args[1]);
        } else if (WORKLOAD.equals("one-retry")) {
            settings.put("retries", 1);
        }
        for (int i = 4; i < args.length; i++) {
            String[] setting = args[i].split("=", 2);
            settings.put(setting[0], setting[1]);
        }
        produce(settings, args[1], Integer.parseInt(args[2]), Long.parseLong(args[3]));
        System.exit(1); // the parent process is gone
    }

    static Map<String, Object> connection(String bootstrap) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
        if (!TRUSTED_PEM.isEmpty()) {
            settings.putAll(Map.of("security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", TRUSTED_PEM));
        }
        return settings;
    }

    static void produce(Map<String, Object> settings, String topic, int partitions, long interval) throws InterruptedException {
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        if (TRANSACTIONS) {
            producer.initTransactions();
        }
        for (long number = 0; !System.out.checkError(); number++) {
            String value = number + " " + System.currentTimeMillis();
            if (TRANSACTIONS) {
                producer.beginTransaction();
            }
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, value), (stored, error) -> {
                    if (error != null) {
                        System.out.println("unsent " + error);
                    } else {
                        report("acked", stored.partition(), stored.offset(), value);
                    }
                });
            }
            if (TRANSACTIONS) {
                producer.commitTransaction();
            }
            Thread.sleep(interval);
        }
    }

    static void consume(String bootstrap, String topic) {
        Map<String, Object> settings = connection(bootstrap);
        settings.putAll(Map.of("group.id", topic, "auto.offset.reset", "earliest"));
        if (TRANSACTIONS) {
            settings.putAll(Map.of("isolation.level", "read_committed", "enable.auto.commit", false));
        }
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(System.getenv().getOrDefault("CANARY_TOPICS", topic).split(",")), new Canary());
        while (true) {
            var records = consumer.poll(Duration.ofMillis(100));
            records.records(topic).forEach(r -> report("read", r.partition(), r.offset(), r.value()));
            if (TRANSACTIONS && !records.isEmpty()) {
                try {
                    consumer.commitSync();
                } catch (KafkaException error) {
                    System.out.println("failed " + error);
                }
            }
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
