package convert

import (
	"strings"
	"testing"
)

const (
	confluentTLS = "KAFKA_ADVERTISED_LISTENERS=SSL://a:1|KAFKA_SSL_KEYSTORE_FILENAME=k|KAFKA_SSL_TRUSTSTORE_FILENAME=t|" +
		secretsDir + "k=|" + secretsDir + "t=|"
	credentials     = "KAFKA_SSL_KEYSTORE_CREDENTIALS=1|KAFKA_SSL_KEY_CREDENTIALS=2|KAFKA_SSL_TRUSTSTORE_CREDENTIALS=3|"
	credentialFiles = secretsDir + "1=\ufeffhush1\r\n|" + secretsDir + "2=hush'2\n|" + secretsDir + "3=hush3|"
	mutual          = "KAFKA_SSL_CLIENT_AUTH=required|"
	bitnamiTLS      = "KAFKA_CFG_LISTENERS=SSL://a:1|KAFKA_CERTIFICATE_PASSWORD=hush|" +
		"/bitnami/kafka/config/certs/kafka.keystore.jks=|/bitnami/kafka/config/certs/kafka.truststore.jks=|"
)

func TestStoresAndTheirPasswordsAreApplied(t *testing.T) {
	for _, test := range [][2]string{
		{confluentTLS + credentials + credentialFiles + mutual, `["hush1" "hush'2" "hush3"]`},
		{confluentTLS + credentials + credentialFiles + "KAFKA_SSL_KEYSTORE_PASSWORD=hush", `["hush1" "hush'2" ""]`},
		{confluentTLS + credentials + credentialFiles + "KAFKA_LISTENER_NAME_SSL_SSL_KEY_PASSWORD=hush", `["hush1" "hush" ""]`},
		{confluentTLS + `KAFKA_SSL_KEYSTORE_PASSWORD="hush", \x`, `["\"hush\", \\x" "" ""]`},
		{confluentTLS + credentials + secretsDir + "k.pem=", `tls = { cert = "/etc/kafka/secrets/k.pem", clients = "none" }`},
		{confluentTLS + "KAFKA_SSL_KEYSTORE_TYPE=PEM|KAFKA_SSL_KEY_PASSWORD=hush", `["" "hush" ""]`},
		{confluentTLS + credentials + credentialFiles + "KAFKA_SSL_KEYSTORE_TYPE=PEM", `["" "hush'2" ""]`},
		{confluentTLS + credentials + credentialFiles + "KAFKA_SSL_ENABLED_PROTOCOLS=TLSv1.3", `min_version = "1.3"`},
		{confluentTLS + credentials + "KAFKA_SSL_KEYSTORE_TYPE=PEM", `["" "" ""]`},
		{confluentTLS + "KAFKA_CFG_NUM_PARTITIONS=3", `clients = "none"`},
		{confluentTLS + credentials + credentialFiles + mutual + "KAFKA_SSL_PRINCIPAL_MAPPING_RULES=RULE:^CN=(.*)$/$1/", `names = "RULE:^CN=(.*)$/$1/"`},
		{bitnamiTLS, `["hush" "hush" "hush"]`},
		{bitnamiTLS + confluentTLS + "KAFKA_ADVERTISED_LISTENERS=", `clients = "required"`},
		{bitnamiTLS + "KAFKA_CFG_SSL_KEYSTORE_LOCATION=" + bitnamiConfigDir + "a|/bitnami/kafka/config/a=", `cert = "/bitnami/kafka/config/a"`},
		{"KAFKA_LISTENERS=SSL://a:1|KAFKA_SSL_KEYSTORE_LOCATION=" + apacheConfigDir + "a|" + apacheMountDir + "a=", `cert = "/mnt/shared/config/a"`},
		{
			voters + confluentTLS + credentials + credentialFiles + "KAFKA_ADVERTISED_LISTENERS=|KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=C:SSL",
			"{/etc/kafka/secrets/k /etc/kafka/secrets/k /etc/kafka/secrets/t  false  hush1 hush'2 hush3}",
		},
	} {
		if got, err := outcome(t, test[0]); err != nil || !strings.Contains(got, test[1]) {
			t.Errorf("%s: got %s, want %s", test[0], got, test[1])
		}
	}
}

func TestMissingCredentialsAreRefusedByName(t *testing.T) {
	_, err := outcome(t, confluentTLS+"KAFKA_SSL_KEYSTORE_CREDENTIALS=hush")
	if err == nil || !strings.Contains(err.Error(), "KAFKA_SSL_KEYSTORE_CREDENTIALS: It names no readable file") {
		t.Errorf("got %v", err)
	}
}
