import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The worker of a work queue in Java. ../doc.go describes what it prints and reads. */
public class Worker {
    public static void main(String[] arguments) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", arguments[0], "group.id", "workers",
            "share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("jobs"));
        while (true) {
            var jobs = consumer.poll(Duration.ofSeconds(1));
            if (jobs.isEmpty()) {
                continue;
            }
            jobs.forEach(Worker::report);
            IO.println("polled");
            var verdicts = List.of(IO.readln().toUpperCase(Locale.ROOT).split(" ")).iterator();
            jobs.forEach(job -> consumer.acknowledge(job, AcknowledgeType.valueOf(verdicts.next())));
            var results = consumer.commitSync().values();
            results.forEach(result -> result.ifPresent(error -> IO.println("commit: " + error)));
            IO.println("committed " + (!results.isEmpty() && results.stream().allMatch(Optional::isEmpty)));
        }
    }

    static void report(ConsumerRecord<String, String> job) {
        var headers = new StringJoiner(",");
        job.headers().forEach(header -> headers.add(header.key() + "=" + new String(header.value())));
        IO.println("job %s %s %s %s %s %s".formatted(
            job.deliveryCount().orElseThrow(), job.offset(), job.timestamp(), job.key(), headers,
            job.value()));
    }
}
