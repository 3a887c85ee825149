import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Client PROPERTIES TOPIC VALUE [again] writes a value and reads it in a group. With again, it writes until it has re-authenticated. */
public final class Client {
    private Client() {}

    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        settings.load(new StringReader(args[0]));
        String topic = args[1], value = args[2];
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            do {
                producer.send(new ProducerRecord<>(topic, value)).get();
                Thread.sleep(100);
            } while (args.length > 3 && producer.metrics().values().stream().noneMatch(
                    m -> m.metricName().name().equals("successful-reauthentication-total") && (double) m.metricValue() > 0));
        }
        settings.put("group.id", "readers-" + value);
        settings.put("auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    if (record.value().equals(value)) {
                        System.out.println("read " + value);
                        return;
                    }
                }
            }
        }
    }
}
