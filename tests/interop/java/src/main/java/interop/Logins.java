package interop;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The Java client comes in by each mechanism, and by a certificate. Where the node is, and who may come in, is in the
 * environment; see ../../../../../logins.sh.
 */
public final class Logins {
    private static final String TOPIC = "interop-logins";
    private static final String LOGIN = "org.apache.kafka.common.security.";
    private static final Map<String, String> ENVIRONMENT = System.getenv();

    private Logins() {}

    public static void main(String[] args) {
        System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", ENVIRONMENT.get("TOKENS"));
        int passed = 0;
        int failed = 0;
        for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "certificate")) {
            try {
                roundTrip(settings(mechanism), "java " + mechanism);
                passed++;
            } catch (Exception | AssertionError e) {
                failed++;
                System.out.println("FAIL java logins: " + mechanism + ": " + e + ", " + e.getCause());
            }
        }
        System.out.println(passed + " passed, " + failed + " failed");
        System.exit(failed == 0 ? 0 : 1);
    }

    private static Properties settings(String mechanism) throws Exception {
        Path dir = Path.of(ENVIRONMENT.get("LOGIN_DIR"));
        Properties all = new Properties();
        all.put("bootstrap.servers", ENVIRONMENT.get("LOGIN_ADDRESS"));
        all.put("ssl.truststore.type", "PEM");
        all.put("ssl.truststore.certificates", Files.readString(dir.resolve("ca.pem")));
        if (mechanism.equals("certificate")) {
            all.put("bootstrap.servers", ENVIRONMENT.get("CERTIFICATE_ADDRESS"));
            all.put("security.protocol", "SSL");
            all.put("ssl.keystore.type", "PEM");
            all.put("ssl.keystore.certificate.chain", Files.readString(dir.resolve("client.pem")));
            all.put("ssl.keystore.key", Files.readString(dir.resolve("client.key")));
            return all;
        }
        all.put("security.protocol", "SASL_SSL");
        all.put("sasl.mechanism", mechanism);
        String user = ENVIRONMENT.get("LOGIN_USER");
        String password = ENVIRONMENT.get("LOGIN_PASSWORD");
        if (mechanism.equals("OAUTHBEARER")) {
            all.put("sasl.login.callback.handler.class", LOGIN + "oauthbearer.OAuthBearerLoginCallbackHandler");
            all.put("sasl.oauthbearer.token.endpoint.url", ENVIRONMENT.get("TOKENS"));
            all.put("sasl.jaas.config", String.format("%soauthbearer.OAuthBearerLoginModule required clientId=\"%s\" clientSecret=\"%s\";",
                    LOGIN, user, password));
            return all;
        }
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        all.put("sasl.jaas.config", String.format("%s%s required username=\"%s\" password=\"%s\";", LOGIN, module, user, password));
        return all;
    }

    private static void roundTrip(Properties settings, String value) throws Exception {
        long offset;
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            offset = producer.send(new ProducerRecord<>(TOPIC, value)).get(1, TimeUnit.MINUTES).offset();
        }
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(TOPIC, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            List<String> read = new ArrayList<>();
            for (long end = System.nanoTime() + Duration.ofMinutes(3).toNanos(); read.isEmpty() && System.nanoTime() < end; ) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> read.add(record.value()));
            }
            if (read.isEmpty() || !read.get(0).equals(value)) {
                throw new AssertionError("read " + read + ", want " + value);
            }
        }
    }
}
