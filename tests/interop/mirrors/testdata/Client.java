import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client in Java. ../doc.go says what it does and prints. */
public class Client {
    static final PrintStream out = System.out;

    public static void main(String[] arguments) throws IOException {
        System.setOut(System.err); // for the log
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            out.println("failed " + thread.getName() + ": " + error);
        });
        String bootstrap = arguments[0], name = arguments[1];
        List<String> topics = List.of(arguments).subList(3, arguments.length);
        for (String protocol : List.of("classic", "consumer")) {
            String group = name + "-" + protocol;
            new Thread(() -> consume(bootstrap, group, protocol, topics), group).start();
        }
        var stop = new CompletableFuture<Boolean>();
        new Thread(() -> produce(bootstrap, name, Long.parseLong(arguments[2]), stop), "producer").start();
        System.in.transferTo(OutputStream.nullOutputStream());
        stop.complete(true);
    }

    static void produce(String bootstrap, String topic, long rate, CompletableFuture<Boolean> stop) {
        // The two timeouts have to outlast the switch, also on a slow machine.
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", bootstrap, "delivery.timeout.ms", 900_000, "max.block.ms", 900_000);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        long began = System.nanoTime();
        for (long i = 0; !stop.isDone(); i++) {
            String value = topic + "-" + i;
            producer.send(new ProducerRecord<>(topic, value, value), (at, error) -> out.println(error != null
                ? "failed " + value + ": " + error
                : "acked producer " + topic + " " + at.partition() + " " + at.offset() + " " + value));
            if (began + i * 1_000_000_000 / rate > System.nanoTime()) {
                java.util.concurrent.locks.LockSupport.parkNanos(20_000_000);
            }
        }
        producer.flush();
        out.println("flushed");
    }

    static void consume(String bootstrap, String group, String protocol, List<String> topics) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", group,
            "group.protocol", protocol, "isolation.level", "read_committed", "auto.offset.reset", "none");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(topics);
        while (true) {
            for (var r : poll(consumer)) {
                out.println("read " + group + " " + r.topic() + " " + r.partition() + " " + r.offset() + " " + r.value());
            }
        }
    }

    // The new cluster fences a member of the consumer protocol. In client 4.4, the background thread then drops the
    // partitions while poll may be collecting their records, and poll throws. The member joins again all the same.
    static ConsumerRecords<String, String> poll(KafkaConsumer<String, String> consumer) {
        try {
            return consumer.poll(Duration.ofSeconds(1));
        } catch (IllegalStateException error) {
            if (!String.valueOf(error.getMessage()).startsWith("No current assignment for partition")) {
                throw error;
            }
            error.printStackTrace();
            return ConsumerRecords.empty();
        }
    }
}
