import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Floods a broker with Kafka's own producer and its default settings. One JVM serves all runs, so
 * that its code is compiled only once.
 *
 * <p>Each line on standard input has the bootstrap servers, a topic, a compression type and a
 * number of milliseconds. The answer is a line of JSON, as the other load programs print it.
 * Uncompressed records have 1 KiB of random bytes, and compressed ones about 180 bytes of JSON.
 */
public final class Flood {
  private static final int DISTINCT_VALUES = 16_384;

  private Flood() {}

  /** Serves the lines of standard input. */
  public static void main(String[] arguments) throws IOException {
    byte[][] random = values(false);
    byte[][] json = values(true);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      byte[][] values = words[2].equals("none") ? random : json;
      System.out.println(flood(words[0], words[1], words[2], values, Long.parseLong(words[3])));
    }
  }

  private static byte[][] values(boolean isJson) {
    Random random = new Random(1);
    String[] kinds = {"view", "search", "order"};
    byte[][] values = new byte[DISTINCT_VALUES][];
    for (int i = 0; i < values.length; i++) {
      if (!isJson) {
        values[i] = new byte[1024];
        random.nextBytes(values[i]);
        continue;
      }
      String text =
          String.format(
              Locale.ROOT,
              "{\"event\":\"%016x\",\"customer\":%d,\"kind\":\"%s\",\"article\":\"/articles/%d\","
                  + "\"cents\":%d,\"country\":\"DE\",\"at\":%d,\"channel\":\"mobile-application\"}",
              random.nextLong(),
              random.nextInt(1_000_000),
              kinds[random.nextInt(kinds.length)],
              random.nextInt(5000),
              random.nextInt(10_000),
              1_800_000_000_000L + random.nextInt(100_000));
      values[i] = text.getBytes(StandardCharsets.UTF_8);
    }
    return values;
  }

  private static String flood(
      String servers, String topic, String compression, byte[][] values, long millis) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", servers, "compression.type", compression);
    var failure = new AtomicReference<Exception>();
    Callback noteFailure =
        (metadata, exception) -> {
          if (exception != null) {
            failure.set(exception);
          }
        };
    var serializer = new ByteArraySerializer();
    try (var producer = new KafkaProducer<>(settings, serializer, serializer)) {
      producer.partitionsFor(topic);
      long records = 0;
      long bytes = 0;
      long begun = System.nanoTime();
      while (System.nanoTime() - begun < millis * 1_000_000 && failure.get() == null) {
        byte[] value = values[(int) (records++ % values.length)];
        producer.send(new ProducerRecord<>(topic, value), noteFailure);
        bytes += value.length;
      }
      producer.flush();
      if (failure.get() != null) {
        throw new IllegalStateException("a record was refused", failure.get());
      }
      double seconds = (System.nanoTime() - begun) / 1e9;
      return "{\"records\":" + records + ",\"bytes\":" + bytes + ",\"seconds\":" + seconds + "}";
    }
  }
}
