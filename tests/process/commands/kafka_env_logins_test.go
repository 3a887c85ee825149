package commands

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/authority"
)

// inContainer prepares a command with the environment of a node that up has started.
func (f composeFile) inContainer(environment, http, line string) *call {
	return chronik(f.t, strings.Fields(line)...).with(f.variables(environment)...).
		with("CHRONIK_SERVER=", "CHRONIK_DATA_DIR="+f.t.TempDir(), "CHRONIK_BIND_METRICS="+http)
}

func TestKafkaEnvWithStoresAndClientCertificates(t *testing.T) {
	for _, format := range authority.StoreFormats {
		f, dir, ca := composeFile{t, map[string]string{}}, t.TempDir(), authority.New(t, "Example")
		pair := ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}})
		environment := fmt.Sprintf(`CHRONIK_KAFKA_ENV=true
KAFKA_LISTENERS=SSL://$kafka
KAFKA_SSL_CLIENT_AUTH=required
KAFKA_SSL_KEYSTORE_LOCATION=%s
KAFKA_SSL_KEYSTORE_PASSWORD=hush-store
KAFKA_SSL_KEY_PASSWORD=hush-key
KAFKA_SSL_TRUSTSTORE_LOCATION=%s
KAFKA_SSL_TRUSTSTORE_PASSWORD=hush-trust`,
			authority.File(t, dir, "keys", pair.KeyStore(t, format, "hush-store", "hush-key")),
			authority.File(t, dir, "trust", ca.TrustStore(t, format, "hush-trust")))
		process := f.up(nil, environment)[0]
		trusting := " --ca " + authority.File(t, dir, "ca.pem", ca.PEM())
		cert, key := pair.Write(t, dir, "client")
		f.client("kafka", "", "write ledger --cert "+cert+" --cert-key "+key+trusting).succeeds(t)
		if f.client("kafka", "", "write ledger"+trusting).run(t).status == 0 {
			t.Errorf("%s: a client without a certificate can write", format)
		}
		f.inContainer(environment, process.HTTP, "cluster ready --healthy --wait 1m").succeeds(t)
		f.inContainer(environment, process.HTTP, "cluster status").fails(t, 1, "needs a login")
		f.expect(f.inContainer(environment, process.HTTP, "topic list").succeeds(t), "ledger")
		f.expect(f.inContainer(environment, process.HTTP, "config show").succeeds(t), `ca_password = "(set)"`)
		f.expect(process.Log(), "no variable defines a user")
	}
}

func TestKafkaEnvWithTheSCRAMLoginOfTheBrokers(t *testing.T) {
	f := composeFile{t, map[string]string{}}
	f.up(nil, `CHRONIK_KAFKA_ENV=true
KAFKA_LISTENERS=SASL_PLAINTEXT://$kafka
KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512
KAFKA_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT
KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512
KAFKA_LISTENER_NAME_SASL_PLAINTEXT_SCRAM-SHA-512_SASL_JAAS_CONFIG=a.ScramLoginModule required username="admin" password="hush";`)
	f.expect(f.client("kafka", "admin:hush", "user list").succeeds(t), "admin")
}
