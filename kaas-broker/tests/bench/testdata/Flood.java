import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Flood BOOTSTRAP TOPIC PRODUCERS: producers with default settings send keyed records at full speed.
 * Ten times a second, it prints the acknowledged bytes and the failed records since its last line.
 */
public class Flood {
    static final AtomicLong acknowledged = new AtomicLong();
    static final AtomicLong failed = new AtomicLong();

    public static void main(String[] arguments) throws InterruptedException {
        for (int i = 0; i < Integer.parseInt(arguments[2]); i++) {
            long firstKey = (long) i << 40;
            new Thread(() -> produce(arguments[0], arguments[1], firstKey)).start();
        }
        while (!System.out.checkError()) {
            System.out.println(acknowledged.getAndSet(0) + " " + failed.getAndSet(0));
            Thread.sleep(100);
        }
        System.exit(1);
    }

    static void produce(String bootstrap, String topic, long firstKey) {
        var serializer = new ByteArraySerializer();
        var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap), serializer, serializer);
        var value = new byte[1024];
        for (long key = firstKey; ; key++) {
            var record = new ProducerRecord<>(topic, ByteBuffer.allocate(8).putLong(key).array(), value);
            producer.send(record, (metadata, error) -> {
                if (error == null) {
                    acknowledged.addAndGet(value.length);
                } else {
                    failed.incrementAndGet();
                }
            });
        }
    }
}
