import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Programs for the command chaos. The argument is transactions, thread-pool or no-idempotence. */
public final class Programs {
    private static final String SERVERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    private static volatile boolean stopping;

    private Programs() {}

    public static void main(String[] arguments) {
        Thread main = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopping = true;
            try {
                main.join();
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }));
        try {
            switch (arguments[0]) {
                case "transactions" -> copyInTransactions();
                case "thread-pool" -> billInThreadPool();
                case "no-idempotence" -> payWithoutIdempotence();
                default -> throw new IllegalArgumentException(arguments[0]);
            }
        } catch (RuntimeException | InterruptedException failure) {
            System.err.println(failure);
            Runtime.getRuntime().halt(1);
        }
    }

    private static KafkaConsumer<String, String> subscribe(Map<String, Object> own) {
        Map<String, Object> config = new HashMap<>(own);
        config.putAll(Map.of("bootstrap.servers", SERVERS, "group.id", "billing", "auto.offset.reset", "earliest"));
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));
        return consumer;
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> own) {
        Map<String, Object> config = new HashMap<>(own);
        config.put("bootstrap.servers", SERVERS);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    /** Is correct: it exits at any error, and its next start aborts the open transaction. */
    private static void copyInTransactions() {
        var producer = producer(Map.of("transactional.id", "billing-" + System.getenv("CHAOS_INSTANCE")));
        producer.initTransactions();
        var consumer = subscribe(
            Map.of("enable.auto.commit", false, "isolation.level", "read_committed", "group.protocol", "consumer"));
        while (!stopping) {
            ConsumerRecords<String, String> orders = consumer.poll(Duration.ofMillis(200));
            if (orders.isEmpty()) {
                continue;
            }
            // A member that is expelled during the sends joins again in the background. Its new epoch would not be fenced.
            var membership = consumer.groupMetadata();
            producer.beginTransaction();
            for (ConsumerRecord<String, String> order : orders) {
                producer.send(new ProducerRecord<>("invoices", order.key(), order.value()));
            }
            producer.sendOffsetsToTransaction(orders.nextOffsets(), membership);
            producer.commitTransaction();
        }
        consumer.close();
        producer.close();
    }

    /** Loses the orders that are still in the pool when a later poll commits them. */
    private static void billInThreadPool() throws InterruptedException {
        ExecutorService pool = Executors.newFixedThreadPool(4);
        var consumer = subscribe(Map.of());
        while (!stopping) {
            for (ConsumerRecord<String, String> order : consumer.poll(Duration.ofMillis(100))) {
                pool.execute(() -> {
                    callPaymentService();
                    append("invoices", order.value());
                });
            }
        }
        pool.shutdown();
        pool.awaitTermination(1, TimeUnit.MINUTES);
        consumer.close();
    }

    private static void callPaymentService() {
        try {
            Thread.sleep(150);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stores a payment twice if the client retries it after a lost response. */
    private static void payWithoutIdempotence() throws InterruptedException {
        var producer = producer(Map.of("enable.idempotence", false, "acks", "1"));
        for (long id = System.currentTimeMillis() * 1000; !stopping; id++) {
            try {
                producer.send(new ProducerRecord<>("payments", "account-" + id % 5, Long.toString(id))).get();
                append("confirmed", Long.toString(id));
            } catch (ExecutionException refused) {
                System.err.println(refused.getCause());
            }
            Thread.sleep(100);
        }
        producer.close();
    }

    private static synchronized void append(String name, String line) {
        try {
            Files.writeString(Path.of(System.getenv("CHAOS_DIR"), name), line + "\n",
                StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException failure) {
            System.err.println(failure);
            Runtime.getRuntime().halt(1);
        }
    }
}
