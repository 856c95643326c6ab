package rs.kaas.tests;

import java.io.IOException;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An idempotent producer of numbered records: {@code Stamper topics=A,B partitions=... keys=...
 * bytes=... pause=... bootstrap.servers=...}. Record N goes to each topic, into partition N modulo
 * partitions, with the key N modulo keys. Its value is {@code 0/0/N}, padded to that many bytes.
 * It prints {@code acked TOPIC PARTITION OFFSET N} or {@code failed TOPIC N ERROR} for each record.
 * After a line on standard input, it waits for the responses and prints {@code sent COUNT}.
 */
public final class Stamper {
    private Stamper() {}

    public static void main(String[] words) throws IOException, InterruptedException {
        Properties settings = Settings.parse(words, 0);
        String[] topics = Settings.take(settings, "topics").split(",");
        int partitions = Integer.parseInt(Settings.take(settings, "partitions"));
        int keys = Integer.parseInt(Settings.take(settings, "keys"));
        String format = "%-" + Settings.take(settings, "bytes") + "s";
        long pause = Long.parseLong(Settings.take(settings, "pause"));
        int sent = 0;
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (; System.in.available() == 0; sent++) {
                String key = Integer.toString(sent % keys);
                String value = String.format(format, "0/0/" + sent);
                for (String topic : topics) {
                    send(producer, new ProducerRecord<>(topic, sent % partitions, key, value), sent);
                }
                Thread.sleep(pause);
            }
        }
        Events.tell("sent", sent);
    }

    private static void send(KafkaProducer<String, String> producer, ProducerRecord<String, String> record, int number) {
        producer.send(record, (stored, error) -> {
            if (error == null) {
                Events.tell("acked", record.topic(), stored.partition(), stored.offset(), number);
            } else {
                Events.tell("failed", record.topic(), number, Events.oneLine(error));
            }
        });
    }
}
