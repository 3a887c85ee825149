package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// converted returns the output of config from-kafka, which config check has to end with a status.
func converted(t *testing.T, text string, status int) (config.Config, string) {
	t.Helper()
	output := shell{t: t}.run(exitOK, "config from-kafka "+configFile(t, text))
	shell{t: t}.run(status, "config check "+configFile(t, output))
	settings, _, err := config.Load(config.Source{Path: "output", Text: []byte(output)})
	if err != nil {
		t.Fatal(err)
	}
	return settings, output
}

const combinedNode = `process.roles=broker,controller
node.id=2
controller.quorum.voters=1@a.example:9093,\
  2@b.example:9093, 3@c.example:9093
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://public.example:9092
`

func TestFromKafkaConvertsACluster(t *testing.T) {
	got, output := converted(t, "\ufeff"+strings.ReplaceAll(combinedNode+`log.dirs=/data/a/,/data/b
num.partitions : 6
default.replication.factor=3
auto.create.topics.enable=FALSE
message.max.bytes=2097152
num.io.threads=8
log.cleanup.policy=compact
broker.rack=a"\\'b
`, "\n", "\r\n"), exitOK)
	expect(t, fmt.Sprintln(got.NodeID, got.DataDir, got.DataDirs, got.Topics.Partitions, got.ReplicationFactor, got.Topics.AutoCreate, got.Log.MaxMessageBytes, got.Rack, got.Bind.Raft, got.Peers[2], got.Listeners[0].Advertise),
		`2 /data/a-chronik /data/b-chronik 6 3 false 2MiB a"\'b 0.0.0.0:9093 {3 c.example:9092  c.example:9093} public.example:9092`)
	expect(t, output, "#   num.io.threads: ", "log.cleanup.policy: Set it on the running cluster", "peer_secret = 'none'")

	// With ACLs, an open Raft port would be the way around them.
	_, output = converted(t, combinedNode+"authorizer.class.name=kafka.security.authorizer.AclAuthorizer", exitUsage)
	expect(t, output, "#   the result: peer_secret is missing")

	_, output = converted(t, "broker.id=0\nzookeeper.connect=z.example\ndefault.replication.factor=3", exitOK)
	expect(t, output, "node_id = 0", "add [[peers]]", "replication_factor = 3 was left out")
}

func TestFromKafkaFollowsThePrecedenceOfRetention(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"hours=48": 48 * time.Hour, "minutes=90 hours=1": 90 * time.Minute, "hours=1 ms=1500 minutes=2": 1500 * time.Millisecond,
		"ms=-1 hours=1": config.Unlimited, "hours=-1": config.Unlimited, "hours=2147483647": config.Unlimited,
	} {
		if got, _ := converted(t, strings.ReplaceAll(" "+text, " ", "\nlog.retention."), exitOK); got.Log.RetentionTime != want {
			t.Errorf("%s: got %v, want %v", text, got.Log.RetentionTime, want)
		}
	}
}

func TestFromKafkaAcceptsTheDefaultOfEveryProperty(t *testing.T) {
	text := "log.cleaner.io.max.bytes.per.second=1.7976931348623157E308\nqueued.max.request.bytes=-1\nmax.connections=2147483647\n" + combinedNode
	for _, one := range kafkaconfig.Broker.All() {
		if !one.NoDefault && one.Name != "listener.security.protocol.map" {
			text = one.Name + "=" + one.Default + "\n" + text
		}
	}
	got, _ := converted(t, text, exitOK)
	want := config.Default()
	want.Groups.OffsetsReplication, want.Transactions.StateReplication, want.Log.CompactionThreads = 3, 3, 1
	expect(t, fmt.Sprint(got.Log, got.Groups, got.Transactions, got.Access), fmt.Sprint(want.Log, want.Groups, want.Transactions, want.Access))
}

func TestFromKafkaKeepsSecurity(t *testing.T) {
	dir, ca := t.TempDir(), authority.New(t, "Example")
	pair := ca.Issue(authority.Wish{Hosts: []string{"b.example"}})
	text := combinedNode + `listeners=MUTUAL://:9092,CONTROLLER://:9093,LEGACY://:9094,TOKENS://:9095
advertised.listeners=
listener.security.protocol.map=MUTUAL:SSL,CONTROLLER:PLAINTEXT,LEGACY:SASL_PLAINTEXT,TOKENS:SASL_SSL
inter.broker.listener.name=MUTUAL
listener.name.tokens.sasl.enabled.mechanisms=OAUTHBEARER,PLAIN
listener.name.tokens.oauthbearer.sasl.oauthbearer.expected.audience=kafka
listener.name.tokens.plain.sasl.jaas.config=PlainLoginModule required user_ann="hush";
sasl.oauthbearer.expected.issuer=https://login.example
sasl.oauthbearer.jwks.endpoint.url=https://login.example/keys?key=hush
ssl.client.auth=required
ssl.cipher.suites=TLS_AES_256_GCM_SHA384
ssl.keystore.password=hush
hush
delegation.token.secret.key=hush
authorizer.class.name=org.example.Plugin
allow.everyone.if.no.acl.found=true
ssl.keystore.location=` + dir + "/keys.jks\nssl.truststore.type=PEM\nssl.truststore.location=" + authority.File(t, dir, "ca.pem", ca.PEM())
	text += "\nlistener.name.legacy.sasl.enabled.mechanisms=DIGEST-MD5"
	converted(t, text, exitFailed)
	authority.File(t, dir, "keys.jks.pem", append(pair.Cert, pair.Key...))
	got, output := converted(t, text, exitOK)
	for i, want := range []string{"SSL required []", "SASL_PLAINTEXT  [SCRAM-SHA-512]", "SASL_SSL none [OAUTHBEARER PLAIN]"} {
		expect(t, fmt.Sprintln(got.Listeners[i].Protocol(), got.Listeners[i].TLS.Clients, got.Listeners[i].SASL), want)
	}
	if got.Bind.Kafka != config.Off || !got.Access.ACLs || !got.Admin.RequireLogin || got.PeerTLS.CA == "" || strings.Contains(output, "open_unruled") {
		t.Errorf("the result is more open than Kafka:\n%s", output)
	}
	expect(t, output, "DIGEST-MD5 is not supported", "ssl.cipher.suites: This security setting is NOT applied", "CHRONIK_ACCESS_TOKEN_SECRET")
}

func TestFromKafkaNamesWhatItRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"": "not the configuration of a Kafka broker", "process.roles=controller": "process.roles",
		"listeners=OUTSIDE://:9092": "no valid protocol for the listener outside", "listeners=:9092": "NAME://HOST:PORT",
		"log.retention.hours=7d": "log.retention.hours: is not a whole number", "super.users=${env:X}\nnode.id=1": "placeholder",
		"listeners=SSL://:9093\nssl.client.auth=yes": `"yes" is not one of`, "node.id=1\nlog.dirs=C:\\users": "line 2",
	} {
		shell{t: t}.run(exitUsage, "config from-kafka "+configFile(t, text), want)
	}
}
