package convert

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// The entries of a container are separated by bars. Those that begin with a slash are files.
const (
	sasl    = "KAFKA_LISTENERS=SASL_PLAINTEXT://a:1|KAFKA_SASL_ENABLED_MECHANISMS=PLAIN|"
	jaas    = "KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=a.PlainLoginModule required "
	bitnami = "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://a:1|"
	kraft   = "KAFKA_NODE_ID=2|KAFKA_LISTENERS=PLAINTEXT://:1,C://:2|KAFKA_CONTROLLER_LISTENER_NAMES=C|"
	voters  = kraft + "KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:2,2@b:2,3@c:2|"
	guarded = voters + "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:SASL_PLAINTEXT|"
	keeper  = "KAFKA_ZOOKEEPER_CONNECT=z:1|KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1|"
	mounted = imageDataDir + "|" + mountsFile + "=1 0 0:1 / / rw\n2 1 8:1 /volume "
	store   = "KAFKA_LISTENERS=SSL://a:1|KAFKA_SSL_KEYSTORE_FILENAME=a.jks|KAFKA_SSL_KEY_PASSWORD=hush|"
)

// outcome describes what a node makes of a container. Only the passwords at its end may show a secret.
func outcome(t *testing.T, container string) (string, error) {
	t.Helper()
	root, source := t.TempDir()+"/", config.Source{Environ: strings.Split(container, "|")}
	for _, entry := range source.Environ {
		if path, text, _ := strings.Cut(entry, "="); strings.HasPrefix(path, "/") {
			_ = os.MkdirAll(filepath.Dir(root+path), 0o700) // WriteFile reports a failure.
			if err := os.WriteFile(root+path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	warnings, err := applyEnvironment(&source, root)
	text := fmt.Sprintln(warnings, err)
	loaded, _, _ := config.Load(source)
	values, _, _ := config.InForce(source)
	for _, value := range values {
		if value.Origin != "" {
			text += fmt.Sprintln(value.Key, value.Text, value.Origin, loaded.Names(value.Key))
		}
	}
	if strings.Contains(text, "hush") {
		t.Errorf("%s: a secret is shown: %s", container, text)
	}
	for _, listener := range loaded.Listeners {
		passwords, _ := listener.Passwords()
		text += fmt.Sprint(passwords)
	}
	for _, listener := range loaded.Listeners {
		text += fmt.Sprintf("%q", []string{listener.TLS.Password, listener.TLS.KeyPassword, listener.TLS.CAPassword})
	}
	text += fmt.Sprint(loaded.PeerTLS, " first=", loaded.Access.FirstUser)
	return text, err
}

func TestVariablesAreApplied(t *testing.T) {
	for _, test := range [][2]string{
		{"\ufeffKAFKA_LOG_RETENTION_HOURS=\"-1\"\r", "log.retention_time unlimited"},
		{"KAFKA_CFG_LOG_RETENTION_HOURS=168", "7d environment KAFKA_CFG_LOG_RETENTION_HOURS true"},
		{"KAFKA_LOG_RETENTION_MS=|KAFKA_LOG_RETENTION_HOURS=1", "log.retention_time 1h"},
		{"KAFKA_LOG_RETENTION_MS=1|CHRONIK_LOG_RETENTION_TIME=1d", "KAFKA_LOG_RETENTION_MS: environment CHRONIK_"},
		{"KAFKA_DELETE_TOPIC_ENABLE=False", "topics.protect_all true"},
		{"KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer", "access.acls true"},
		{"KAFKA_SUPER_USERS=User:Ann;User:b", "access.super_users User:Ann;User:b"},
		{"KAFKA_DELEGATION_TOKEN_SECRET_KEY=hush", "access.token_secret (set)"},
		{"KAFKA_QUEUED_MAX_REQUEST_BYTES=-1", "KAFKA_QUEUED_MAX_REQUEST_BYTES: it is ignored"},
		{"KAFKA_OPTS=hush|KAFKA_LOG_CLEANUP_POLICY=delete|KAFKA_PORT=tcp://a:1", "ignored: KAFKA_LOG_CLEANUP_POLICY, KAFKA_OPTS]"},
		{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:1", `bind = "0.0.0.0:1", advertise = "a:1" } environment KAFKA_ADVERTISED_LISTENERS `},
		{voters, `raft = "c:2" } environment KAFKA_CONTROLLER_QUORUM_VOTERS`},
		{guarded + "CHRONIK_PEER_SECRET=hushhushhushhush", `advertise = "b:1"`},
		{voters + "KAFKA_NODE_ID=4|CHRONIK_JOIN=a:2", "names the nodes in its place"},
		{kraft + "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=localhost:2", "runs alone"},
		{keeper + "KAFKA_BROKER_ID=1", "runs alone"},
		{sasl + jaas + "\\\n user_Ann=\"hush\"\n" + `user_b="a,'\\" ";`, `map[Ann:hush b:a,'" ]`},
		{sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=/j|/j=/* it's */ KafkaServer {\r\n a.PlainLoginModule required\n" +
			`// user_old="x"` + "\n" + `user_a="hush//}";}; Client { a.DigestLoginModule required user_z="y"; };`, "map[a:hush//}]"},
		{bitnami + "KAFKA_CLIENT_USERS=a;b|KAFKA_CLIENT_PASSWORDS_FILE=/p|/p=hush,x\n", "map[a:hush b:x]"},
		{bitnami + `KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=PlainLoginModule required user_a="hush";`, "map[a:hush]"},
		{"KAFKA_CFG_LISTENERS=SSL://a:1|KAFKA_TLS_TYPE=PEM|" + bitnamiConfigDir + "certs/kafka.keystore.key=", `.key", clients = "required"`},
		{store + "/etc/kafka/secrets/a.jks.pem=", `cert = "/etc/kafka/secrets/a.jks.pem"`},
		{"KAFKA_LOG_DIRS=/a, /b|/a/meta.properties=format=chronik", "data_dir /a "},
		{"KAFKA_LOG_DIRS=/b,/a|/a/meta.properties=format=chronik", "data_dir /a "},
		{mounted + "/var/lib/kafka rw|/tmp/kafka-logs/meta.properties=format=chronik", "data_dir /tmp/kafka-logs "},
		{"KAFKA_LOG_DIRS=/a,/b, /c", "data_dirs /b,/c "},
		{"KAFKA_LOG_DIRS=/a,/b|/a/meta.properties=format=chronik", "has used only /a so far"},
		{"KAFKA_LOG_DIRS=/b,/a|/a/meta.properties=format=chronik|/b/meta.properties=format=chronik\nshard.of=x", "data_dirs /b "},
		{"KAFKA_LOG_DIRS=/a,/b|/a/meta.properties=format=chronik|/a/shards.properties=shard.x=x,0,/b\n", "data_dirs /b "},
		{mounted + "/a rw|KAFKA_LOG_DIRS=/a,/b", "/b is on no volume"},
		{mounted + "/tmp rw|KAFKA_LOG_DIRS=/tmp/logs", "data_dir /data "},
		{mounted + "/bitnami/kafka/config/certs ro|/bitnami/kafka/config/certs/a=", "data_dir /data "},
		{mounted + "/a rw|KAFKA_LOG_DIRS=/ab", "data_dir /data "},
		{mounted + `/a\040b rw|KAFKA_LOG_DIRS=/a b`, "data_dir /a b "},
		{"KAFKA_LISTENERS=A://a:1|KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A : PLAINTEXT , B: SSL", `bind = "a:1"`},
		{sasl + jaas + `user_a="hush,b:c";`, "map[a:hush,b:c]"},
		{mounted + "/bitnami rw", "data_dir /bitnami/kafka/data "},
		{"CHRONIK_DATA_DIR=/a|/tmp/kafka-logs/meta.properties=", "data_dir /a "},
	} {
		if got, err := outcome(t, test[0]); err != nil || !strings.Contains(got, test[1]) {
			t.Errorf("%s: got %s, want %s", test[0], got, test[1])
		}
	}
}

func TestWhatCannotBeAppliedIsRefusedByName(t *testing.T) {
	tests := [][2]string{
		{keeper + "KAFKA_BROKER_ID=2", "KAFKA_ZOOKEEPER_CONNECT"},
		{voters + "KAFKA_NODE_ID=4", "KAFKA_CONTROLLER_QUORUM_VOTERS"},
		{imageDataDir, "The volumes cannot be found"},
		{bitnami + `KAFKA_CLIENT_USERS="a,b"|KAFKA_CLIENT_PASSWORDS="hush,x"`, "quotes around the list"},
		{guarded, "CHRONIK_PEER_SECRET"},
		{store, "KAFKA_SSL_KEYSTORE_FILENAME"},
		{bitnami, "KAFKA_CLIENT_USERS"},
		{sasl + "CHRONIK_BIND=a:1", "KAFKA_LISTENERS"},
		{"/var/lib/kafka/data/meta.properties=version=1", "Kafka's own data"},
		{"CHRONIK_DATA_DIR=/a|/a/orders-0/0.log=", "Kafka's own data"},
		{mounted + "/bitnami rw|/data/meta.properties=format=chronik", "its data is in /data"},
		{"KAFKA_LOG_DIRS=/a|/" + config.Default().DataDir + "/meta.properties=format=chronik", "would start empty in /a"},
		{"/mnt/shared/config/server.properties=", "config from-kafka"},
	}
	for _, container := range []string{ // The last variable is the one to name.
		"KAFKA_LOG_CLEANUP_POLICY=compact", "KAFKA_CFG_LOG_RETENTION_HOURS=7d", "KAFKA_LOG_RETENTION_DAYS=9",
		"KAFKA_CFG_LOG_RETENTION_MS=1|KAFKA_LOG_RETENTION_MS=2", "KAFKA_DEFAULT_REPLICATION_FACTOR=3",
		voters + "KAFKA_SECURITY_INTER_BROKER_PROTOCOL=SSL", voters + "KAFKA_INTER_BROKER_LISTENER_NAME=INNER",
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:PLAINTEXT;PLAINTEXT:SASL_PLAINTEXT",
		"KAFKA_PROCESS_ROLES=controller", kraft + "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=a:2,b:2",
		"KAFKA_AUTHORIZER_CLASS_NAME=a.Plugin", "KAFKA_PRINCIPAL_BUILDER_CLASS=a.B", "KAFKA_SSL_CIPHER_SUITES=a",
		sasl + "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN,GSSAPI", sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=/j",
		sasl + jaas + `user_a="hush"`, sasl + jaas + `user_a="${hush}";`, jaas + `user_a="hush";`,
		bitnami + "KAFKA_CLIENT_USERS=a,b|KAFKA_CLIENT_PASSWORDS=hush", "/b/meta.properties=|KAFKA_LOG_DIRS=/a,/b",
	} {
		name, _, _ := strings.Cut(container[strings.LastIndex(container, "|")+1:], "=")
		tests = append(tests, [2]string{container, "environment " + name + ":"})
	}
	for _, test := range tests {
		if _, err := outcome(t, test[0]); err == nil || !strings.Contains(err.Error(), test[1]) {
			t.Errorf("%s: got %v, want %s", test[0], err, test[1])
		}
	}
}

func TestWithoutTheFlagAWarningNamesTheVariables(t *testing.T) {
	source := config.Source{Environ: strings.Fields(`KAFKA_SASL_KERBEROS_SERVICE_NAME=hush KAFKA_PORT=tcp://a:1
		KAFKA_SERVICE_HOST=a KAFKA_UI_SERVICE_PORT_HTTP=1 KAFKA_PORT_9092_TCP_ADDR=a KAFKA_CFG_NODE_ID=2 CHRONIK_KAFKA_ENV=false`)}
	warnings, err := Environment(&source, false)
	const want = ": KAFKA_CFG_NODE_ID, KAFKA_SASL_KERBEROS_SERVICE_NAME]"
	if err != nil || source.Converted != nil || !strings.HasSuffix(fmt.Sprint(warnings), want) {
		t.Errorf("got %q, %v", warnings, err)
	}
	if _, err := Environment(&config.Source{Environ: []string{Switch + "=yes"}}, false); err == nil {
		t.Error("an invalid switch counts as false")
	}
}

func TestWithoutTheFlagAGuardingVariableStopsTheStart(t *testing.T) {
	for variable, guards := range map[string]bool{
		"KAFKA_LISTENERS=SASL_PLAINTEXT://:1":                          true,
		"KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://a:1, ssl://a:2":    true,
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:SASL_SSL,B:PLAINTEXT":  true,
		"KAFKA_SECURITY_INTER_BROKER_PROTOCOL=SSL":                     true,
		"KAFKA_AUTHORIZER_CLASS_NAME=a":                                true,
		"KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=false":                   true,
		"KAFKA_SUPER_USERS=User:a":                                     true,
		"KAFKA_CLIENT_PASSWORDS=hush":                                  true,
		"KAFKA_LOG_RETENTION_HOURS=-1":                                 true,
		"KAFKA_LOG_CLEANUP_POLICY=compact":                             true,
		"KAFKA_DELETE_TOPIC_ENABLE=false":                              true,
		"KAFKA_LISTENERS=PLAINTEXT://kassl:1,CONTROLLER://:2":          false,
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT,B:PLAINTEXT": false,
		"KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:2":                         false,
		"KAFKA_HEAP_OPTS=-Xmx1g":                                       false,
	} {
		name, _, _ := strings.Cut(variable, "=")
		_, err := Environment(&config.Source{Environ: []string{variable}}, false)
		if (err != nil) != guards || guards && !strings.Contains(err.Error(), "environment "+name+":") {
			t.Errorf("%s: got %v", variable, err)
		}
		if _, err := Environment(&config.Source{Environ: []string{variable, Switch + "=false"}}, false); err != nil {
			t.Errorf("%s, when it is accepted: %v", variable, err)
		}
	}
}

func TestAPlaintextQuorumStaysOpenOnlyInAnOpenCluster(t *testing.T) {
	for container, isOpen := range map[string]bool{
		voters:                              true,
		voters + "CHRONIK_ACCESS_ACLS=true": false,
		voters + "KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer": false,
	} {
		source := config.Source{Environ: strings.Split(container, "|")}
		_, err := applyEnvironment(&source, t.TempDir())
		loaded, _, _ := config.Load(source)
		if exposures := loaded.Exposures(); err != nil || (len(exposures) == 0) != isOpen {
			t.Errorf("%s: got %v, %v", container, exposures, err)
		}
	}
}
