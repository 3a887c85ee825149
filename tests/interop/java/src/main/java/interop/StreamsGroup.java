package interop;

import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;

/**
 * The same as {@link WordCount}, as a member of a streams group: the broker makes the internal topics and gives out the
 * tasks.
 *
 * <pre>
 * BOOTSTRAP APPLICATION STATE_FOLDER INPUT OUTPUT
 * </pre>
 */
public final class StreamsGroup {
    private StreamsGroup() {
    }

    public static void main(String[] args) throws InterruptedException {
        Orders orders = new Orders();
        Properties settings = WordCount.settings(args[0], args[1], args[2]);
        settings.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, "streams");
        // These are the group's own configs in this protocol, and the client refuses them.
        settings.remove(StreamsConfig.mainConsumerPrefix("session.timeout.ms"));
        settings.remove(StreamsConfig.mainConsumerPrefix("heartbeat.interval.ms"));
        KafkaStreams streams = new KafkaStreams(WordCount.topology(args[3], args[4]), settings);
        streams.setUncaughtExceptionHandler(e -> {
            Orders.tell("replaced", e);
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        streams.setStateListener((now, before) -> Orders.tell("state", now));
        streams.start();
        while (!orders.ended()) {
            Thread.sleep(100);
        }
        if (!streams.close(Duration.ofMinutes(3))) {
            Orders.tell("failed", "the application does not end");
        }
    }
}
