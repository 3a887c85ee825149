import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Hosts the clients in Java. ../doc.go describes their roles, their commands and their events. */
public class Host {
    static final int PARTITIONS = 3;
    static final int PAUSE_MS = 200; // after each record of a producer
    static final int WORK_MS = 500; // in each transaction
    static final int ABORT_EVERY = 10;
    static final int PATIENCE_MS = 600_000; // outlasts the deadline of the test

    static final Set<String> stopped = ConcurrentHashMap.newKeySet();

    public static void main(String[] arguments) throws IOException {
        var commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = commands.readLine()) != null; ) {
            String[] words = line.split(" ");
            if (words[0].equals("stop")) {
                stopped.add(words[1]);
            } else {
                var client = new Client(arguments[0], words[0], words[1], words[2], words[3], words[4], words[5]);
                new Thread(client::run, client.name()).start();
            }
        }
        System.exit(0);
    }

    record Client(String bootstrap, String role, String name, String protocol, String rack, String source, String sink) {
        void run() {
            try {
                switch (role) {
                    case "producer" -> produce();
                    case "consumer" -> consume();
                    default -> process();
                }
                report("closed");
            } catch (Throwable failure) {
                failure.printStackTrace();
                report("failed", failure);
            }
        }

        void report(String event, Object... details) {
            System.out.println(event + " " + name + " %s".repeat(details.length).formatted(details));
        }

        Map<String, Object> settings() {
            return new HashMap<>(Map.of("bootstrap.servers", bootstrap, "client.id", name, "client.rack", rack,
                "metric.reporters", "")); // The two halves of a processor would register the same name with JMX.
        }

        KafkaProducer<String, String> newProducer() {
            var settings = settings();
            settings.putAll(Map.of("delivery.timeout.ms", PATIENCE_MS, "max.block.ms", PATIENCE_MS));
            if (role.equals("processor")) {
                settings.putAll(Map.of("transactional.id", name, "transaction.timeout.ms", PATIENCE_MS));
            }
            return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        }

        KafkaConsumer<String, String> newConsumer() {
            var settings = settings();
            settings.putAll(Map.of("group.id", name, "group.protocol", protocol, "auto.offset.reset", "earliest",
                "isolation.level", "read_committed", "enable.auto.commit", role.equals("consumer")));
            if (protocol.equals("classic")) {
                settings.put("session.timeout.ms", 10_000);
            }
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(source));
            return consumer;
        }

        void produce() throws InterruptedException {
            try (var producer = newProducer()) {
                for (int i = 0; !stopped.contains(name); i++) {
                    String value = name + "/" + i;
                    producer.send(new ProducerRecord<>(sink, i % PARTITIONS, null, value), (at, failure) -> {
                        if (failure == null) {
                            report("acked", at.partition(), at.offset(), value);
                        } else {
                            report("failed", failure);
                        }
                    });
                    Thread.sleep(PAUSE_MS);
                }
            }
        }

        void consume() {
            try (var consumer = newConsumer()) {
                while (!stopped.contains(name)) {
                    poll(consumer);
                }
            }
        }

        ConsumerRecords<String, String> poll(KafkaConsumer<String, String> consumer) {
            var records = consumer.poll(Duration.ofMillis(PAUSE_MS));
            records.forEach(r -> report("read", r.partition(), r.offset(), r.value()));
            return records;
        }

        void process() throws InterruptedException {
            try (var producer = newProducer(); var consumer = newConsumer()) {
                producer.initTransactions();
                for (int transaction = 0; !stopped.contains(name); ) {
                    var records = poll(consumer);
                    if (records.isEmpty()) {
                        continue;
                    }
                    if (transact(producer, consumer, ++transaction, records)) {
                        report("committed", transaction);
                        continue;
                    }
                    producer.abortTransaction(); // This throws after a fatal error.
                    report("aborted", transaction);
                    for (var partition : records.partitions()) {
                        if (consumer.assignment().contains(partition)) {
                            consumer.seek(partition, records.records(partition).get(0).offset());
                        }
                    }
                }
            }
        }

        /** Returns true if the transaction is committed, and false if it has to be aborted. */
        boolean transact(KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer,
                int transaction, ConsumerRecords<String, String> records) throws InterruptedException {
            var member = consumer.groupMetadata();
            producer.beginTransaction();
            try {
                for (var r : records) {
                    String value = name + "/" + transaction + "/" + r.value();
                    producer.send(new ProducerRecord<>(sink, r.partition(), null, value));
                }
                Thread.sleep(WORK_MS);
                producer.sendOffsetsToTransaction(records.nextOffsets(), member);
                if (transaction % ABORT_EVERY == 0) {
                    return false;
                }
                producer.commitTransaction();
                return true;
            } catch (KafkaException failure) {
                System.err.println(name + " " + failure);
                return false;
            }
        }
    }
}
