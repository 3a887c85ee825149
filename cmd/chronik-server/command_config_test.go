package main

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestCommandConfigConnectsWithEachKindOfStore(t *testing.T) {
	must := func(content []byte, err error) []byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	dir, ca := t.TempDir(), authority.New(t, "Example")
	save := func(name string, content []byte) string { return authority.File(t, dir, name, content) }
	// The certificate is not for the address at which the node is asked.
	pair := ca.Issue(authority.Wish{Subject: pkix.Name{CommonName: "ann"}, Hosts: []string{"node.example"}})
	cert, key := pair.Write(t, dir, "node")
	roots := save("ca.pem", ca.PEM())
	secured := startNode(t, func(c *config.Config) {
		c.Bind.Kafka, c.Access.FirstUser, c.Admin.RequireLogin = config.Off, `ann:hush "\ä;`, true
		c.Listeners = []config.Listener{{
			Name: "safe", Bind: "127.0.0.1:0", SASL: []string{config.ScramSHA256},
			TLS: config.ListenerTLS{Cert: cert, Key: key, CA: roots, Clients: "required"},
		}}
	})
	chain, err := pemfile.File{Text: slices.Concat(pair.Cert, ca.PEM())}.Certificates()
	must(nil, err)
	jks, stored := keystore.New(), new(bytes.Buffer)
	must(nil, errors.Join(
		jks.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X509", Content: chain[1].Raw}}),
		jks.SetPrivateKeyEntry("ann", keystore.PrivateKeyEntry{
			PrivateKey: must(x509.MarshalPKCS8PrivateKey(pair.Signer)), CertificateChain: []keystore.Certificate{{Type: "X509", Content: chain[0].Raw}},
		}, []byte("hush-key")),
		jks.Store(stored, []byte("hush-store"))))
	encrypted := pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: must(pkcs8.MarshalPrivateKey(pair.Signer, []byte("hush-key"), nil))})
	inline := func(text []byte) string { return strings.ReplaceAll(string(text), "\n", " \\\r\n  ") }
	common := "bootstrap.servers=" + secured.kafka + "\nsecurity.protocol=sasl_ssl\nssl.endpoint.identification.algorithm=\nssl.key.password=hush-key\n"
	java := common + `sasl.mechanism=SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
  username='ann' password="hush \\"\\\\\u00e4;";
ssl.keystore.password=hush-store
`
	native := common + "sasl.mechanisms=scram-sha-256\nsasl.username=ann\nsasl.password=hush \"\\ä;\nssl.ca.location=" + roots + "\nssl.certificate.location=" + cert + "\nssl.key.location=" + key
	sh := shell{t: t}.with("CHRONIK_USER=other", "CHRONIK_PASSWORD=other")
	for _, text := range []string{
		java + fmt.Sprintf("ssl.truststore.location=%s\nssl.keystore.location=%[1]s", save("both.jks", stored.Bytes())),
		java + "ssl.truststore.password=hush\nssl.truststore.location=" + save("trust.p12", must(pkcs12.LegacyDES.EncodeTrustStore(chain[1:], "hush"))) +
			"\nssl.keystore.location=" + save("keys.p12", must(pkcs12.LegacyDES.Encode(pair.Signer, chain[0], nil, "hush-store"))),
		java + "ssl.truststore.certificates=" + inline(ca.PEM()) + "\nssl.keystore.certificate.chain=" + inline(pair.Cert) + "\nssl.keystore.key=" + inline(encrypted),
	} {
		sh.run(exitOK, "user list --command-config "+configFile(t, text), "ann")
		sh.run(exitUsage, "user list -F "+configFile(t, strings.ReplaceAll(text, "hush-", "wrong-")), "ssl.keystore.", "missing or wrong")
	}
	sh.run(exitOK, "cluster status --wait 1m -F "+configFile(t, native+"\nlinger.ms=5"), "not used: linger.ms")
	sh.run(exitFailed, "user list -F "+configFile(t, native+"\nssl.endpoint.identification.algorithm=HTTPS"), "for another host")
	sh.run(exitFailed, "user list -F "+configFile(t, native)+" --ca "+save("other.pem", authority.New(t, "Other").PEM()), "authority")
	sh = shell{t: t}.with("HOME=" + dir)
	sh.run(exitOK, "profile add safe -F "+configFile(t, native))
	sh.run(exitOK, "user list --profile safe", "ann")
}

func TestCommandConfigRefusesSecuritySettingsByName(t *testing.T) {
	line := "topic list -s " + startNode(t, nil).kafka + " -F "
	for _, property := range []string{
		"security.protocol=TLS", "security.protocol=SASL_PLAINTEXT", "security.providers=a", "config.providers=file",
		"sasl.mechanism=NTLM", "sasl.client.callback.handler.class=a", "sasl.jaas.config=a.Krb5LoginModule required;",
		`sasl.jaas.config=PlainLoginModule required password="hush`, `sasl.jaas.config=PlainLoginModule required other="hush";`,
		"ssl.cipher.suites=a", "ssl.crl.location=a", "ssl.enabled.protocols=TLSv1.1", "ssl.truststore.location=missing",
		"enable.ssl.certificate.verification=false", "sasl.password=hush\nsecurity.protocol=",
	} {
		name, _, _ := strings.Cut(property, "=")
		shell{t: t}.run(exitUsage, line+configFile(t, "security.protocol=SASL_SSL\n"+property), name)
	}
}

func TestCommandConfigFetchesAnOAuthToken(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); id == "app" && secret == "hush" {
			fmt.Fprint(w, `{"access_token": "issued"}`)
		} else if r.Header.Get("Authorization") == "Bearer issued" {
			fmt.Fprint(w, "{}")
		} else {
			http.Error(w, "hush", http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	for text, status := range map[string]int{
		`sasl.jaas.config=OAuthBearerLoginModule required clientId=app clientSecret="hush";`:                exitOK,
		"sasl.oauthbearer.method=oidc\nsasl.oauthbearer.client.id=app\nsasl.oauthbearer.client.secret=hush": exitOK,
		"sasl.oauthbearer.client.id=other": exitFailed,
	} {
		text += "\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=" + server.URL
		shell{t: t}.run(status, "tree --admin-url "+server.URL+" -F "+configFile(t, text))
	}
}

func TestTheOAuthSecretFollowsNoRedirect(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("got a request at the target of the redirect")
	}))
	defer other.Close()
	provider := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer provider.Close()
	file := configFile(t, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.client.id=app\n"+
		"sasl.oauthbearer.client.secret=hush\nsasl.oauthbearer.token.endpoint.url="+provider.URL)
	shell{t: t}.run(exitFailed, "tree --admin-url "+provider.URL+" -F "+file, "gives no token: 307")
}

func TestAWrongCommandConfigDoesNotLeadToTheDefaultCluster(t *testing.T) {
	sh := shell{t: t}.with("CHRONIK_SERVER=" + startNode(t, nil).kafka)
	for text, want := range map[string]string{
		"bootstrap.server=a.example": "did you mean bootstrap.servers?", "BOOTSTRAP_SERVERS=a.example": "did you mean",
		"bootstrap.servers=": "is empty", "node_id = 1\n[[peers]]": "is not the properties file",
	} {
		sh.run(exitUsage, "topic list -F "+configFile(t, text), want)
	}
	sh.run(exitOK, "topic list -F "+configFile(t, "acks=all"), "not used: acks")
}
