package logins

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The user that every client comes in as, by whatever means. ACLs allow nobody else anything.
const (
	User     = "ann"
	Password = "a pass=word, 42"
)

// node is the configuration of the node that the clients log in to.
const node = `
[bind]
metrics = "off"
[access]
acls = true
first_user = "%[1]s:%[2]s"
super_users = "User:%[1]s"
[oauth]
jwks = "%[3]s/keys"
issuer = "%[3]s"
audience = "%[4]s"
scope = "kafka"
user_prefix = "" # The token has the name of the user that also logs in with a password.
[[listeners]]
name = "logins"
bind = "%[5]s"
tls = { cert = "%[7]s/server.pem", key = "%[7]s/server.key" }
sasl = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]
[[listeners]]
name = "certificates"
bind = "%[6]s"
tls = { cert = "%[7]s/server.pem", key = "%[7]s/server.key", clients = "required", ca = "%[7]s/ca.pem", names = "RULE:^CN=([^,]+),.*$/$1/" }
`

// environment is what the programs in other languages go by.
const environment = `LOGIN_DIR='%s' LOGIN_ADDRESS='%s' CERTIFICATE_ADDRESS='%s' TOKENS='%s/token' LOGIN_USER='%s' LOGIN_PASSWORD='%s'
`

// secured begins the files for the official tools.
const secured = `security.protocol=%s
ssl.truststore.type=PEM
ssl.truststore.location=%s/ca.pem
`

// Serve issues tokens until the program ends. It writes the configuration of the node into a directory, makes Topic
// as soon as the node serves, and writes the environment at last: then clients can begin.
func Serve(dir string, ports []string) error {
	if err := writeCertificates(dir); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	tokens := &issuer{address: "http://" + listener.Addr().String()}
	login, certificate := "127.0.0.1:"+ports[0], "127.0.0.1:"+ports[1]
	store, err := keyStore(dir)
	if err != nil {
		return err
	}
	jaas := fmt.Sprintf(`sasl.jaas.config=org.apache.kafka.common.security.%%s required username="%s" password="%s";`+"\n", User, Password)
	for name, text := range map[string]string{
		"node.toml":       fmt.Sprintf(node, User, Password, tokens.address, audience, login, certificate, dir),
		"cert.properties": fmt.Sprintf(secured, "SSL", dir) + "ssl.keystore.type=PEM\nssl.keystore.location=" + store + "\n",
		"plain.properties": fmt.Sprintf(secured, "SASL_SSL", dir) + "sasl.mechanism=PLAIN\n" +
			fmt.Sprintf(jaas, "plain.PlainLoginModule"),
		"scram.properties": fmt.Sprintf(secured, "SASL_SSL", dir) + "sasl.mechanism=SCRAM-SHA-512\n" +
			fmt.Sprintf(jaas, "scram.ScramLoginModule"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	http.HandleFunc("GET /keys", tokens.serveKeys)
	http.HandleFunc("POST /token", tokens.serveToken)
	ended := make(chan error, 1)
	go func() { ended <- http.Serve(listener, nil) }()
	if err := createTopic(dir, login); err != nil {
		return err
	}
	text := fmt.Sprintf(environment, dir, login, certificate, tokens.address, User, Password)
	temporary := filepath.Join(dir, "environment.new")
	if err := os.WriteFile(temporary, []byte(text), 0o600); err != nil {
		return err
	}
	if err := os.Rename(temporary, filepath.Join(dir, "environment")); err != nil {
		return err
	}
	return <-ended
}

// createTopic waits for the node.
func createTopic(dir, address string) error {
	way, err := wayOf(dir, "SCRAM-SHA-256")
	if err != nil {
		return err
	}
	way.Address = address
	client, err := kgo.NewClient(franzOptions(way)...)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for {
		_, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, Topic)
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// keyStore writes key and certificate of the client into one file, as Java wants them.
func keyStore(dir string) (string, error) {
	var both strings.Builder
	for _, name := range []string{"client.key", "client.pem"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return "", err
		}
		both.Write(text)
	}
	path := filepath.Join(dir, "client.store")
	return path, os.WriteFile(path, []byte(both.String()), 0o600)
}
