import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * Answers each line of the input, all in hexadecimal: the encoding of a name with how Java prints it, and rules
 * with a name, separated by a blank, with what Kafka's own mapper makes of them, or with an exclamation mark if
 * it refuses.
 */
public class Names {
    public static void main(String[] args) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String answer;
            try {
                answer = HexFormat.of().formatHex(answer(line.split(" ", -1)).getBytes(StandardCharsets.UTF_8));
            } catch (Exception refused) {
                answer = "!";
            }
            out.println(answer);
        }
    }

    private static String answer(String[] question) throws Exception {
        byte[] first = HexFormat.of().parseHex(question[0]);
        if (question.length == 1) {
            return new X500Principal(first).getName();
        }
        String name = new String(HexFormat.of().parseHex(question[1]), StandardCharsets.UTF_8);
        return SslPrincipalMapper.fromRules(new String(first, StandardCharsets.UTF_8)).getName(name);
    }
}
