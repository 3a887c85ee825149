package convert

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

const (
	authorizer = "KAFKA_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer|"
	scram      = "KAFKA_LISTENERS=SASL_PLAINTEXT://a:1|KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512|" +
		`KAFKA_OPTS=-Djava.security.auth.login.config=/j|/j=KafkaServer { a.ScramLoginModule required username="admin" password="hush"; };|`
	scramBetweenBrokers = "KAFKA_SECURITY_INTER_BROKER_PROTOCOL=SASL_PLAINTEXT|KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512|"
	besidePlaintext     = "KAFKA_LISTENERS=SASL_PLAINTEXT://a:1,PLAINTEXT://a:2|"
	plainUsers          = `=KafkaServer { a.PlainLoginModule required user_a="hush"; };|`
	nobodyLogsIn        = "the admin API need a login"
)

func TestALoginThatNobodyHasIsAWarning(t *testing.T) {
	for _, container := range []string{
		authorizer + "KAFKA_SUPER_USERS=User:ANONYMOUS|", authorizer + "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true|",
		confluentTLS + mutual, confluentTLS + mutual + authorizer, bitnamiTLS,
		scram + besidePlaintext, sasl + besidePlaintext,
		scram + "CHRONIK_DATA_DIR=/a|/a/meta.properties=format=chronik|", scram + "CHRONIK_JOIN=b:1|KAFKA_NODE_ID=2|",
	} {
		got, err := outcome(t, container)
		if err != nil || !strings.Contains(got, "no variable defines a user") {
			t.Errorf("%s: got %s, want a warning", container, got)
		}
		for _, credential := range []string{
			"CHRONIK_ACCESS_FIRST_USER=ann:hush", "CHRONIK_ADMIN_API_KEY=hush",
			"CHRONIK_LISTENERS_B_BIND=b:3|CHRONIK_LISTENERS_B_SASL=PLAIN|CHRONIK_LISTENERS_B_USERS=ann:hush",
			"CHRONIK_ADMIN_TLS_CERT=a|CHRONIK_ADMIN_TLS_CA=a|CHRONIK_ADMIN_TLS_CLIENTS=required|CHRONIK_ADMIN_TLS_NAMES=DEFAULT",
			"CHRONIK_OAUTH_ISSUER=https://login.example|CHRONIK_OAUTH_CLIENT_ID=console",
		} {
			if got, err := outcome(t, container+credential); err != nil || strings.Contains(got, nobodyLogsIn) {
				t.Errorf("%s: got %s, want no warning", container+credential, got)
			}
		}
	}
}

func TestUsersAreFoundWhereKafkaHasThem(t *testing.T) {
	tests := [][2]string{
		{scram + scramBetweenBrokers, "first=admin:hush"},
		{scram + scramBetweenBrokers + "CHRONIK_ACCESS_FIRST_USER=ann:hush", "first=ann:hush"},
		{scram + scramBetweenBrokers + "CHRONIK_ADMIN_API_KEY=hush", "first=admin:hush"},
		{scram + scramBetweenBrokers + "KAFKA_CLIENT_USERS=admin|KAFKA_CLIENT_PASSWORDS=hush2", "map[admin:hush2]"},
		{scram + "CHRONIK_ADMIN_API_KEY=hush", "no variable defines a user of sasl_plaintext"},
		{sasl + jaas + `user_a="hush";|` + authorizer + "KAFKA_SUPER_USERS=User:CN=a", "KAFKA_SUPER_USERS: it names no user with a password"},
		{bitnami + "KAFKA_OPTS=-Djava.security.auth.login.config=" + bitnamiConfigDir + "j|/bitnami/kafka/config/j" + plainUsers, "map[a:hush]"},
		{sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=" + apacheConfigDir + "j|" + apacheMountDir + "j" + plainUsers, "map[a:hush]"},
	}
	for _, variable := range javaOptionVariables {
		tests = append(tests, [2]string{sasl + variable + "=-Xmx1G -Djava.security.auth.login.config=/j|/j" + plainUsers, "map[a:hush]"})
	}
	for _, test := range tests {
		if got, err := outcome(t, test[0]); err != nil || !strings.Contains(got, test[1]) || strings.Contains(got, nobodyLogsIn) {
			t.Errorf("%s: got %s, want %s", test[0], got, test[1])
		}
	}
}

func TestANewClusterThatWouldAdmitNobodyIsRefused(t *testing.T) {
	for _, container := range []string{sasl, scram, sasl + jaas + `username="a" password="hush";`} {
		if _, err := outcome(t, container); err == nil || !strings.Contains(err.Error(), setFirstUser) {
			t.Errorf("%s: got %v", container, err)
		}
	}
	client := config.Source{Environ: strings.Split(sasl, "|"), Asking: true}
	if _, err := applyEnvironment(&client, t.TempDir()); err != nil {
		t.Errorf("a command that only connects: %v", err)
	}
}

func TestIgnoredVariablesThatProtectSomethingAreRefused(t *testing.T) {
	for variable, refused := range map[string]bool{
		"KAFKA_AUTHORIZER_CLASS_NAME=a": true, "KAFKA_CFG_LOG_RETENTION_HOURS=-1": true, "KAFKA_SUPER_USERS=User:a": true,
		"KAFKA_SASL_ENABLED_MECHANISMS=PLAIN": true, "KAFKA_SSL_CLIENT_AUTH=required": true, "KAFKA_NUM_PARTITIONS=3": false,
	} {
		if _, err := Environment(&config.Source{Environ: []string{variable}}, false); (err != nil) != refused {
			t.Errorf("%s: got %v", variable, err)
		}
		for _, source := range []config.Source{{Environ: []string{variable, Switch + "=false"}}, {Environ: []string{variable}, Asking: true}} {
			if warnings, err := Environment(&source, false); err != nil || len(warnings) != 1 {
				t.Errorf("%+v: got %q and %v, want a warning", source, warnings, err)
			}
		}
	}
}
