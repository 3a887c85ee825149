package ldap

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	binary       string
	slapdProgram = os.Getenv("CHRONIK_SLAPD")
)

func TestMain(m *testing.M) {
	if slapdProgram == "" {
		fmt.Println("make ldap runs these tests, which need slapd, kcat, Java and Maven")
		os.Exit(0)
	}
	os.Exit(node.Main(&binary, m.Run))
}

const nodeConfig = `data_dir = "%s/data"
bind.metrics = %q
registry.bind = %q
[[listeners]]
name = "clients"
bind = %q
sasl = ["PLAIN", "SCRAM-SHA-512"]
tls = { cert = %q, key = %q }
[access]
acls = true
first_user = "root:stored-secret"
super_users = "Group:admins"
token_secret = "the secret of delegation tokens"
[ldap]
group_base = "ou=groups,dc=example"
`

// searching is the part of [ldap] for a service account, whose password is in a file.
const searching = `bind_dn = "cn=chronik,dc=example"
bind_password_file = "DIR/password"
user_base = "ou=people,dc=example"
`

// cluster is one node that has the topics orders, which the group readers may read, and salaries.
type cluster struct {
	*node.Process
	t                   *testing.T
	directory           *slapd
	dir, file, registry string
}

// startNode takes the lines of [ldap]. In them, LDAPS, STARTTLS and CA stand for those of the directory.
func startNode(t *testing.T, s *slapd, ldap string) *cluster {
	c := &cluster{t: t, directory: s, dir: t.TempDir(), registry: freeAddress(t)}
	kafka, admin := freeAddress(t), freeAddress(t)
	authority.File(t, c.dir, "password", []byte("service-secret\n"))
	ldap = strings.NewReplacer("LDAPS", s.ldaps, "STARTTLS", s.startTLS, "'CA'", "'"+s.ca+"'", "DIR", c.dir).Replace(ldap)
	text := fmt.Sprintf(nodeConfig, c.dir, admin, c.registry, kafka, s.cert, s.key) + ldap
	c.file = authority.File(t, c.dir, "chronik.toml", []byte(text))
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	var err error
	c.Process, err = node.Start(ctx, node.Options{Binary: binary, Config: c.file, Address: kafka, HTTP: admin})
	t.Cleanup(func() {
		if c.Process == nil {
			return
		}
		if err := c.Stop(node.Deadline); err != nil || strings.Contains(c.Log(), "-secret") {
			t.Errorf("the node stops with %v, or has logged a password", err)
		}
		if t.Failed() {
			t.Log(c.Log())
		}
	})
	must(t, err)
	for _, line := range []string{"topic create orders", "topic create salaries", "acl allow Group:readers read orders"} {
		c.succeeds("root", line)
	}
	return c
}

func passwordOf(user string) string {
	if user == "root" {
		return "stored-secret"
	}
	return strings.ToLower(strings.TrimSpace(user)) + "-secret"
}

func (c *cluster) command(user, line string) (string, error) {
	return run(c.t, "", []string{"CHRONIK_PASSWORD=" + passwordOf(user)}, binary,
		append(strings.Fields(line), "--config", c.file, "--ca", c.directory.ca, "--user", user)...)
}

func (c *cluster) succeeds(user, line string) string {
	c.t.Helper()
	output, err := c.command(user, line)
	if err != nil {
		c.t.Fatalf("%s as %s: %v\n%s", line, user, err, output)
	}
	return output
}

// client returns a client that does not retry.
func (c *cluster) client(user, password string) *kadm.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Address), kgo.RequestRetries(0),
		kgo.DialTLSConfig(&tls.Config{RootCAs: c.directory.issuer.Pool()}), kgo.RequestTimeoutOverhead(node.Deadline),
		kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	must(c.t, err)
	c.t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

// topics returns the names of the topics that a user sees.
func (c *cluster) topics(user, password string) (string, error) {
	topics, err := c.client(user, password).ListTopics(c.t.Context())
	return strings.Join(topics.Names(), " "), err
}

func (c *cluster) sees(user, want string) {
	c.t.Helper()
	if got, err := c.topics(user, passwordOf(user)); err != nil || got != want {
		c.t.Errorf("%q sees %q, %v; want %q", user, got, err, want)
	}
}

// get sends a request with HTTP Basic.
func (c *cluster) get(address, user, password string) (status int, body string) {
	request, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, "http://"+address, nil)
	must(c.t, err)
	request.SetBasicAuth(user, password)
	return c.read((&http.Client{Timeout: node.Deadline}).Do(request))
}

func (c *cluster) read(response *http.Response, err error) (status int, body string) {
	must(c.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(c.t, err)
	return response.StatusCode, string(text)
}

// console logs in to the console, and returns the status with a function that loads the list of topics.
func (c *cluster) console(user, password string) (status int, topics func() string) {
	jar, err := cookiejar.New(nil)
	must(c.t, err)
	browser := &http.Client{Jar: jar, Timeout: node.Deadline}
	status, _ = c.read(browser.PostForm("http://"+c.HTTP+"/login", url.Values{"user": {user}, "password": {password}}))
	return status, func() string {
		_, page := c.read(browser.Get("http://" + c.HTTP + "/topics"))
		return page
	}
}

func (c *cluster) awaitLog(text string) {
	c.t.Helper()
	await(c.t, "the log has "+text, func() bool { return strings.Contains(c.Log(), text) })
}

func (c *cluster) status() string {
	output, _ := c.command("root", "cluster status") // It fails while there is a problem.
	return output
}
