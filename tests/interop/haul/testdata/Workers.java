import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;

/**
 * Copies the feed four times, each time in another kind of group, to the topic that has the name of the group. It exits
 * at any error, and its next start goes on from what is committed.
 */
public final class Workers {
    private static final String FEED = "haul-feed";
    /** The time between two batches, which keeps the load small. */
    private static final Duration PAUSE = Duration.ofSeconds(2);

    private interface Worker {
        void run(String name) throws InterruptedException, ExecutionException;
    }

    private Workers() {}

    public static void main(String[] arguments) {
        start("haul-java-classic", Workers::copyInTransactions);
        start("haul-java-consumer", Workers::copyAndCommit);
        start("haul-java-share", Workers::copyAndAcknowledge);
        start("haul-java-streams", Workers::copyInStreams);
    }

    private static void start(String name, Worker worker) {
        new Thread(() -> {
            try {
                worker.run(name);
            } catch (InterruptedException | ExecutionException | RuntimeException | Error failure) {
                exit(name, failure);
            }
        }).start();
    }

    private static void exit(String name, Throwable failure) {
        System.err.println(name + ": " + failure + ", caused by " + failure.getCause());
        Runtime.getRuntime().halt(1);
    }

    private static Map<String, Object> config(Map<String, Object> own) {
        Map<String, Object> config = new HashMap<>(own);
        config.putAll(Map.of(
            "bootstrap.servers", System.getenv("HAUL_SERVERS"), "security.protocol", "SASL_SSL",
            "ssl.truststore.type", "PEM", "ssl.truststore.location", System.getenv("HAUL_CA"), "sasl.mechanism", "SCRAM-SHA-512",
            "sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
                .formatted(System.getenv("HAUL_USER"), System.getenv("HAUL_PASSWORD"))));
        return config;
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> own) {
        return new KafkaProducer<>(config(own), new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> subscribe(String group, String protocol) {
        var consumer = new KafkaConsumer<>(
            config(Map.of("group.id", group, "group.protocol", protocol, "auto.offset.reset", "earliest",
                "enable.auto.commit", false, "isolation.level", "read_committed", "max.poll.records", 5000)),
            new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(FEED));
        return consumer;
    }

    /** Returns when the cluster has acknowledged the copies. */
    private static void copy(ConsumerRecords<String, String> records, KafkaProducer<String, String> producer, String topic)
            throws InterruptedException, ExecutionException {
        List<Future<RecordMetadata>> results = new ArrayList<>();
        for (ConsumerRecord<String, String> record : records) {
            results.add(producer.send(new ProducerRecord<>(topic, record.key(), record.value())));
        }
        for (Future<RecordMetadata> result : results) {
            result.get();
        }
    }

    private static void copyInTransactions(String name) throws InterruptedException, ExecutionException {
        var producer = producer(Map.of("transactional.id", name));
        producer.initTransactions();
        var consumer = subscribe(name, "classic");
        while (true) {
            ConsumerRecords<String, String> records = consumer.poll(PAUSE);
            if (!records.isEmpty()) {
                producer.beginTransaction();
                copy(records, producer, name);
                producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
                Thread.sleep(PAUSE.toMillis());
            }
        }
    }

    private static void copyAndCommit(String name) throws InterruptedException, ExecutionException {
        var producer = producer(Map.of());
        var consumer = subscribe(name, "consumer");
        while (true) {
            ConsumerRecords<String, String> records = consumer.poll(PAUSE);
            if (!records.isEmpty()) {
                copy(records, producer, name);
                consumer.commitSync(records.nextOffsets());
                Thread.sleep(PAUSE.toMillis());
            }
        }
    }

    /** Each poll acknowledges the records of the poll before it. */
    private static void copyAndAcknowledge(String name) throws InterruptedException, ExecutionException {
        var producer = producer(Map.of());
        var consumer = new KafkaShareConsumer<>(config(Map.of("group.id", name)), new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(FEED));
        while (true) {
            copy(consumer.poll(PAUSE), producer, name);
        }
    }

    /** Also counts the records by key, so that the group has a compacted changelog to create and to restore from. */
    private static void copyInStreams(String name) {
        StreamsBuilder builder = new StreamsBuilder();
        var records = builder.stream(FEED, Consumed.with(Serdes.String(), Serdes.String()));
        records.to(name, Produced.with(Serdes.String(), Serdes.String()));
        records.groupByKey().count(Materialized.as(Stores.inMemoryKeyValueStore("counts")));
        var streams = new KafkaStreams(builder.build(), new StreamsConfig(config(Map.of(
            "application.id", name, "group.protocol", "streams", "processing.guarantee", StreamsConfig.EXACTLY_ONCE_V2,
            "state.dir", System.getenv("HAUL_DIR"), "commit.interval.ms", PAUSE.toMillis(), "poll.ms", 500,
            "producer.transaction.timeout.ms", 30_000, "producer.linger.ms", 1000))));
        streams.setUncaughtExceptionHandler(failure -> {
            exit(name, failure);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }
}
