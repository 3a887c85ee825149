import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/**
 * Reads lines with a reader's and a writer's schema, and answers each with the verdict and the reader's
 * canonical text. Tabs separate the parts of a line.
 */
public final class Compare {
  public static void main(String[] arguments) throws IOException {
    try (var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var out = new PrintWriter(System.out, false, StandardCharsets.UTF_8)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] texts = line.split("\t");
        Schema reader = new Schema.Parser().parse(texts[0]);
        Schema writer = new Schema.Parser().parse(texts[1]);
        out.println(SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType() + "\t" + reader);
      }
    }
  }
}
