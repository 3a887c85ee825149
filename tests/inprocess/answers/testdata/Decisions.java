import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/** Reads the lines of ruleSet.script, and writes 1 or 0 for each decision of Kafka to the file args[0]. */
public class Decisions {
    record Client(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
        public String listenerName() { return "PLAINTEXT"; }
        public SecurityProtocol securityProtocol() { return SecurityProtocol.PLAINTEXT; }
        public int requestType() { return 0; }
        public int requestVersion() { return 0; }
        public String clientId() { return ""; }
        public int correlationId() { return 0; }
    }

    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var output = new StringBuilder();
        StandardAuthorizer authorizer = null;
        for (String line; (line = input.readLine()) != null; ) {
            String[] f = line.split(" ");
            if (f[0].equals("set")) {
                authorizer = new StandardAuthorizer();
                authorizer.configure(Map.of("super.users", f[1], "allow.everyone.if.no.acl.found", f[2]));
                authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
                authorizer.completeInitialLoad();
                continue;
            }
            var type = ResourceType.fromCode(Byte.parseByte(f[1]));
            var operation = AclOperation.fromCode(Byte.parseByte(f[3]));
            if (f[0].equals("acl")) {
                authorizer.addAcl(Uuid.randomUuid(), new StandardAcl(type, f[2], PatternType.valueOf(f[6]), f[5], f[4],
                    operation, AclPermissionType.valueOf(f[7])));
                continue;
            }
            var client = new Client(new KafkaPrincipal("User", "ann"), InetAddress.getByName(f[4]));
            var action = new Action(operation, new ResourcePattern(type, f[2], PatternType.LITERAL), 1, false, false);
            for (var result : List.of(authorizer.authorize(client, List.of(action)).get(0),
                    authorizer.authorizeByResourceType(client, operation, type))) {
                output.append(result == AuthorizationResult.ALLOWED ? '1' : '0');
            }
        }
        Files.writeString(Path.of(args[0]), output);
    }
}
