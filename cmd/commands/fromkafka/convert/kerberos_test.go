package convert

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
)

const (
	module    = `a.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="broker/a@EXAMPLE.TEST";`
	gssapi    = "KAFKA_LISTENERS=A://a:1,B://b:2|KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT|"
	inFile    = gssapi + "/j=KafkaServer { " + module + " };|KAFKA_OPTS=-Djava.security.auth.login.config=/j"
	ownModule = "|KAFKA_LISTENER_NAME_B_GSSAPI_SASL_JAAS_CONFIG="
	rules     = "|KAFKA_SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES="
)

func TestKerberosVariablesAreApplied(t *testing.T) {
	for _, test := range [][2]string{
		{inFile, "kerberos.keytab /k environment KAFKA_OPTS"},
		{inFile, "no default_realm was found"},
		{inFile + "|KAFKA_SASL_KERBEROS_SERVICE_NAME=kafka", "kerberos.service_name broker"},
		{inFile + ownModule + strings.Replace(module, "/a@", "/b@", 1), "kerberos.hosts a,b"},
		{inFile + " -Djava.security.krb5.conf=/c|/c=[libdefaults]\n#default_realm = A\n default_realm = B", "kerberos.realm B "},
		{inFile + "|JAVA_TOOL_OPTIONS=-Djava.security.krb5.realm=C", "kerberos.realm C "},
		{inFile + rules + "RULE:[1:$1]/L,DEFAULT", "kerberos.principal_rules RULE:[1:$1]/L,DEFAULT"},
		{inFile + "|KAFKA_SASL_ENABLED_MECHANISMS=GSSAPI,PLAIN", "CHRONIK_KERBEROS_SHARE_NAMES=true"},
		{gssapi + "CHRONIK_KERBEROS_KEYTAB=/own", "kerberos.keytab /own"},
	} {
		if got, err := outcome(t, test[0]); err != nil || !strings.Contains(got, test[1]) {
			t.Errorf("%s: got %s, want %s", test[0], got, test[1])
		}
	}
	for _, test := range [][2]string{
		{gssapi, "needs a keytab"},
		{inFile + ownModule + strings.Replace(module, "/k", "/other", 1), "gives another kerberos.keytab"},
		{inFile + ownModule + strings.Replace(module, "/k", "${home}/k", 1), "without placeholders"},
		{inFile + rules + "RULE:[1:$2]", "none of $0 to $1"},
		{inFile + "|KAFKA_LISTENER_NAME_B_SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES=RULE:[1:$1]", "differs between listeners"},
	} {
		if got, err := outcome(t, test[0]); err == nil || !strings.Contains(got, test[1]) {
			t.Errorf("%s: got %s, want an error with %s", test[0], got, test[1])
		}
	}
}

func TestAFileTakesTheKeytabFromTheJAASFile(t *testing.T) {
	file, _ := properties.Parse([]byte("listeners=SASL_PLAINTEXT://a:1\nsasl.kerberos.kinit.cmd=/kinit"))
	jaas, _ := properties.ParseJAASFile("KafkaServer { " + module + " };")
	got, err := File(file, jaas, func(config.Config) []string { return nil })
	for _, want := range []string{"keytab = '/k'", "service_name = 'broker'", "hosts = 'a'", "sasl = ['GSSAPI']"} {
		if err != nil || !strings.Contains(got.Configuration, want) {
			t.Errorf("got %+v, %v, want %s", got, err, want)
		}
	}
}
