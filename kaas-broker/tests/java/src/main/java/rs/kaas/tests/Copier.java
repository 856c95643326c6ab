package rs.kaas.tests;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies a topic in transactions until it is killed, each record to the partition of the same number:
 * {@code Copier from=... to=... instances=... bootstrap.servers=... group.id=...}. Prints {@code copied NAME COUNT} after each commit. After an error
 * an instance prints {@code failed NAME ERROR} and starts again with new clients, from the committed offsets.
 */
public final class Copier implements Runnable {
    private final String name;
    private final String from;
    private final String to;
    private final Properties settings;

    private Copier(String name, String from, String to, Properties settings) {
        this.name = name;
        this.from = from;
        this.to = to;
        this.settings = settings;
    }

    public static void main(String[] words) {
        Properties settings = Settings.parse(words, 0);
        String from = Settings.take(settings, "from");
        String to = Settings.take(settings, "to");
        int instances = Integer.parseInt(Settings.take(settings, "instances"));
        for (int i = 0; i < instances; i++) {
            new Thread(new Copier(to + "-" + i, from, to, settings)).start();
        }
    }

    @Override
    public void run() {
        while (true) {
            try (KafkaProducer<String, String> producer = producer(); KafkaConsumer<String, String> consumer = consumer()) {
                producer.initTransactions();
                consumer.subscribe(List.of(from));
                while (true) {
                    copy(consumer, producer);
                }
            } catch (KafkaException error) {
                Events.tell("failed", name, Events.oneLine(error));
            }
        }
    }

    private void copy(KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) {
            return;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        producer.beginTransaction();
        for (ConsumerRecord<String, String> record : records) {
            producer.send(new ProducerRecord<>(to, record.partition(), record.key(), record.value()));
            offsets.put(new TopicPartition(from, record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        producer.commitTransaction();
        Events.tell("copied", name, records.count());
    }

    private KafkaProducer<String, String> producer() {
        Properties properties = with(Map.of("client.id", name, "transactional.id", name));
        return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer() {
        Properties properties = with(Map.of(
            "client.id", name, "isolation.level", "read_committed", "enable.auto.commit", "false", "auto.offset.reset", "earliest"));
        return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    }

    private Properties with(Map<String, String> more) {
        Properties properties = new Properties();
        properties.putAll(settings);
        properties.putAll(more);
        return properties;
    }
}
