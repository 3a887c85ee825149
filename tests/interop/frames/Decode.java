import java.nio.ByteBuffer;
import java.util.Base64;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Reads a batch in base64 from each line as a consumer does, and prints "ok" or the exception. */
void main() {
  for (String line = IO.readln(); line != null; line = IO.readln()) {
    IO.println(verdict(Base64.getDecoder().decode(line)));
  }
}

String verdict(byte[] bytes) {
  var batch = MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches().iterator().next();
  try (var records = batch.streamingIterator(BufferSupplier.NO_CACHING)) {
    records.forEachRemaining(_ -> {});
    return "ok";
  } catch (RuntimeException | Error refusal) {
    Throwable cause = refusal;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause.toString().lines().findFirst().orElseThrow();
  }
}
