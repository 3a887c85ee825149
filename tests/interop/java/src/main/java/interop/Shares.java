package interop;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The share groups of the Java client: the steps that ../README.md lists. */
final class Shares {
    private static final Duration WAIT = Duration.ofMillis(200);
    private static final long PATIENCE = TimeUnit.MINUTES.toNanos(3);
    private static final int LOCK_SECONDS = 15; // the least that a group can have

    private final String bootstrap;

    Shares(String bootstrap) {
        this.bootstrap = bootstrap;
    }

    /** A worker that takes records and never says what became of them, until it is killed. */
    public static void main(String[] args) throws Exception {
        try (Worker worker = new Shares(args[0]).worker(args[1], "explicit")) {
            worker.take(1).forEach(r -> System.out.println(r.value()));
            System.in.read();
        }
    }

    private Properties base() {
        Properties p = new Properties();
        p.put("bootstrap.servers", bootstrap);
        return p;
    }

    private static void expect(String what, Object got, Object want) {
        if (!got.equals(want)) {
            throw new AssertionError(what + ": got " + got + ", want " + want);
        }
    }

    private static void await(String what, BooleanSupplier done) {
        long until = System.nanoTime() + PATIENCE;
        while (!done.getAsBoolean()) {
            if (System.nanoTime() > until) {
                throw new AssertionError("waited too long for " + what);
            }
        }
    }

    /** Makes a topic for a share group of the same name, which begins at its start, and writes records 0 and up. */
    private void prepare(String name, int count, Map<String, String> settings) throws Exception {
        Map<String, String> all = new HashMap<>(settings);
        all.put("share.auto.offset.reset", "earliest");
        all.put("share.record.lock.duration.ms", Integer.toString(LOCK_SECONDS * 1000));
        ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, name);
        try (Admin admin = Admin.create(base())) {
            admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get(3, TimeUnit.MINUTES);
            admin.incrementalAlterConfigs(Map.of(group, all.entrySet().stream()
                .map(e -> new AlterConfigOp(new ConfigEntry(e.getKey(), e.getValue()), OpType.SET)).toList()))
                .all().get(3, TimeUnit.MINUTES);
            await("the settings of " + name, () -> { // brokers hear of them later than they are acknowledged
                try {
                    Config now = admin.describeConfigs(List.of(group)).all().get(3, TimeUnit.MINUTES).get(group);
                    return all.entrySet().stream().allMatch(e -> e.getValue().equals(now.get(e.getKey()).value()));
                } catch (Exception e) {
                    throw new AssertionError(e);
                }
            });
        }
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(base(), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord<>(name, 0, "key-" + i, Integer.toString(i)));
            }
            producer.flush();
        }
    }

    private Worker worker(String group, String mode) {
        return new Worker(group, mode);
    }

    /** One member of a share group that takes one topic, which is named like it. */
    private final class Worker implements AutoCloseable {
        private final KafkaShareConsumer<String, String> consumer;

        Worker(String group, String mode) {
            Properties p = base();
            p.put("group.id", group);
            p.put("share.acknowledgement.mode", mode);
            p.put("fetch.max.wait.ms", "200");
            p.put("max.poll.records", "100");
            p.put("share.acquire.mode", "record_limit");
            consumer = new KafkaShareConsumer<>(p, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(group));
        }

        void poll(Consumer<ConsumerRecord<String, String>> each) {
            consumer.poll(WAIT).forEach(each);
        }

        /** Takes records until there are so many of them. */
        List<ConsumerRecord<String, String>> take(int count) {
            List<ConsumerRecord<String, String>> taken = new ArrayList<>();
            await(count + " records", () -> {
                if (taken.size() < count) {
                    poll(taken::add);
                }
                return taken.size() >= count;
            });
            return taken;
        }

        void say(ConsumerRecord<String, String> r, AcknowledgeType type) {
            consumer.acknowledge(r, type);
        }

        void commit() {
            consumer.commitSync().forEach((p, error) -> error.ifPresent(e -> {
                throw new AssertionError("acknowledge records of " + p + ": " + e);
            }));
        }

        @Override
        public void close() {
            consumer.close();
        }
    }

    private static String values(List<ConsumerRecord<String, String>> records) {
        return records.stream().map(r -> r.value() + " x" + r.deliveryCount().orElse((short) 0))
            .collect(Collectors.joining(", "));
    }

    /** Two workers that say nothing share 1,000 records: each comes once, to one of them. */
    void implicit() throws Exception {
        String name = "interop-java-share-implicit";
        int count = 1000;
        prepare(name, count, Map.of());
        Map<Integer, Integer> times = new TreeMap<>();
        try (Worker one = worker(name, "implicit"); Worker other = worker(name, "implicit")) {
            await("all records", () -> {
                for (Worker worker : List.of(one, other)) {
                    worker.poll(r -> times.merge(Integer.parseInt(r.value()), 1, Integer::sum));
                }
                return times.size() == count;
            });
            one.commit();
            other.commit();
        }
        expect("deliveries", times, IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> i, i -> 1)));
        try (Worker late = worker(name, "implicit")) {
            for (int i = 0; i < 5; i++) {
                late.poll(r -> {
                    throw new AssertionError(r.value() + " comes again");
                });
            }
        }
    }

    /** Of four records one is accepted, one rejected, and two are released and come again. */
    void explicit() throws Exception {
        String name = "interop-java-share-explicit";
        prepare(name, 4, Map.of());
        try (Worker worker = worker(name, "explicit")) {
            List<ConsumerRecord<String, String>> first = worker.take(4);
            expect("first", values(first), "0 x1, 1 x1, 2 x1, 3 x1");
            worker.say(first.get(0), AcknowledgeType.ACCEPT);
            worker.say(first.get(1), AcknowledgeType.RELEASE);
            worker.say(first.get(2), AcknowledgeType.REJECT);
            worker.say(first.get(3), AcknowledgeType.RELEASE);
            worker.commit();
            List<ConsumerRecord<String, String>> again = worker.take(2);
            expect("what was released", values(again), "1 x2, 3 x2");
            again.forEach(r -> worker.say(r, AcknowledgeType.ACCEPT));
            worker.commit();
        }
    }

    /**
     * A worker keeps its record beyond the lock, by renewing it; a silent one loses its record to another worker.
     *
     * <p>A client whose poll begins as its records arrive asks once more, and goes on asking in the background until
     * it gets some. So the two are in groups of their own, where neither can take the other's record. The silent one
     * may still get its own a second time; the heir then has to wait for another lock.
     */
    void renew() throws Exception {
        String kept = "interop-java-share-renew";
        String lost = "interop-java-share-silent";
        prepare(kept, 1, Map.of());
        prepare(lost, 1, Map.of());
        try (Worker busy = worker(kept, "explicit"); Worker idle = worker(kept, "explicit");
            Worker silent = worker(lost, "explicit"); Worker heir = worker(lost, "explicit")) {
            expect("what the silent one got", values(silent.take(1)), "0 x1");
            ConsumerRecord<String, String> held = busy.take(1).get(0); // last: its lock must not run while another joins
            List<ConsumerRecord<String, String>> passed = new ArrayList<>();
            long begun = System.nanoTime();
            int[] renewals = {0};
            await("the end of a lock", () -> {
                idle.poll(r -> {
                    throw new AssertionError("a record whose lock is renewed went to another worker");
                });
                heir.poll(r -> {
                    passed.add(r);
                    heir.say(r, AcknowledgeType.ACCEPT);
                });
                long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun);
                if (seconds / 5 > renewals[0]) {
                    renewals[0]++;
                    busy.say(held, AcknowledgeType.RENEW);
                    busy.commit();
                    expect("what was renewed", values(busy.take(1)), "0 x1");
                }
                return seconds > LOCK_SECONDS + 2 && !passed.isEmpty();
            });
            heir.commit();
            expect("what the heir got", values(passed).replace("x3", "x2"), "0 x2");
            busy.say(held, AcknowledgeType.ACCEPT);
            busy.commit();
        }
    }

    /** A worker is killed with records in hand: others get them as soon as its connection is closed. */
    void killed() throws Exception {
        String name = "interop-java-share-killed";
        prepare(name, 3, Map.of());
        Process dying = new ProcessBuilder("java", "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-Xmx128m",
            "-cp", System.getProperty("java.class.path"), "interop.Shares", bootstrap, name).start();
        try (Worker heir = worker(name, "explicit")) {
            String said = new String(dying.getInputStream().readNBytes("0\n1\n2\n".length()), StandardCharsets.US_ASCII);
            expect("what it held", said, "0\n1\n2\n");
            dying.destroyForcibly().waitFor();
            List<ConsumerRecord<String, String>> left = heir.take(3);
            expect("what it has left", values(left), "0 x2, 1 x2, 2 x2");
            left.forEach(r -> heir.say(r, AcknowledgeType.ACCEPT));
            heir.commit();
        } finally {
            dying.destroyForcibly();
        }
    }

    /** A record that nobody can process goes to the dead-letter topic after its last attempt, with the reason. */
    void deadLetter() throws Exception {
        String name = "interop-java-share-dead";
        String graveyard = "dlq.interop-java-share";
        try (Admin admin = Admin.create(base())) {
            NewTopic dead = new NewTopic(graveyard, 1, (short) 1).configs(Map.of("errors.deadletterqueue.group.enable", "true"));
            admin.createTopics(List.of(dead)).all().get(3, TimeUnit.MINUTES);
        }
        prepare(name, 3, Map.of("share.delivery.count.limit", "2", "errors.deadletterqueue.topic.name", graveyard,
            "errors.deadletterqueue.copy.record.enable", "true"));
        try (Worker worker = worker(name, "explicit")) {
            Map<String, Integer> attempts = new TreeMap<>();
            await("all attempts", () -> {
                worker.poll(r -> {
                    attempts.merge(r.value(), 1, Integer::sum);
                    worker.say(r, switch (r.value()) {
                        case "0" -> AcknowledgeType.ACCEPT;
                        case "1" -> AcknowledgeType.RELEASE;
                        default -> AcknowledgeType.REJECT;
                    });
                });
                worker.commit();
                return attempts.values().stream().mapToInt(i -> i).sum() >= 4;
            });
            expect("attempts", attempts, Map.of("0", 1, "1", 2, "2", 1));
        }
        expect("dead letters", letters(graveyard, 2), List.of(
            letter(name, 1, 2, "Offset delivery count exceeded the threshold."),
            letter(name, 2, 1, "Offset rejected by client.")));
    }

    private static String letter(String from, int number, int deliveries, String reason) {
        return "key-" + number + "=" + number + " __dlq.errors.topic=" + from + " __dlq.errors.partition=0 __dlq.errors.offset="
            + number + " __dlq.errors.group=" + from + " __dlq.errors.delivery.count=" + deliveries
            + " __dlq.errors.message=" + reason;
    }

    /** The records of the dead-letter topic by key, with their headers. */
    private List<String> letters(String topic, int count) {
        TopicPartition place = new TopicPartition(topic, 0);
        List<String> found = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(base(), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(place));
            consumer.seekToBeginning(List.of(place));
            await("dead letters", () -> {
                consumer.poll(WAIT).forEach(r -> {
                    StringBuilder text = new StringBuilder(r.key() + "=" + r.value());
                    r.headers().forEach(h -> text.append(' ').append(h.key()).append('=')
                        .append(new String(h.value(), StandardCharsets.UTF_8)));
                    found.add(text.toString());
                });
                return found.size() >= count;
            });
        }
        found.sort(null);
        return found;
    }
}
