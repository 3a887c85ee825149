package settings

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// guide returns the manual's page on security, which has an example and ends with the checklist.
func guide(t *testing.T) string {
	page, err := os.ReadFile("../../../docs/operate/security.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

func TestManualListsTheProductionRules(t *testing.T) {
	var listed, applied []string
	for _, row := range regexp.MustCompile(`(?m)^\| \*\*(\w+)\*\*`).FindAllStringSubmatch(guide(t), -1) {
		listed = append(listed, row[1])
	}
	for _, rule := range productionRules {
		applied = append(applied, rule.name)
	}
	if !slices.Equal(listed, applied) {
		t.Errorf("the manual lists %v, and the command applies %v", listed, applied)
	}
}

// The manual's example passes, and each weakening of it is reported alone.
func TestProductionRules(t *testing.T) {
	issuer := func(name, userPrefix string) config.OAuth {
		return config.OAuth{Issuer: name, Audience: "kafka", UserPrefix: userPrefix}
	}
	for i, test := range []struct {
		want   string
		change func(c *config.Config)
	}{
		{"", func(*config.Config) {}},
		{"", func(c *config.Config) { c.Listeners[0].Bind, c.Listeners[0].TLS.Cert = "[::1]:9094", "" }},
		{"", func(c *config.Config) { c.Bind.Metrics, c.Admin.TLS.Cert = "127.0.0.1:10001", "" }},
		{"", func(c *config.Config) { c.Remote.Endpoint = "http://localhost:9000" }},
		{"", func(c *config.Config) { c.Issuers = []config.OAuth{issuer("a", "a/"), issuer("b", "b/")} }},
		{"peer_tls.allow_plaintext", func(c *config.Config) { c.PeerTLS.AllowPlaintext = true }},
		{"bind.kafka", func(c *config.Config) { c.Bind.Kafka = "127.0.0.1:9092" }},
		{"listener clients", func(c *config.Config) { c.Listeners[0].TLS.Cert = "" }},
		{"listener clients", func(c *config.Config) { c.Listeners[0].SASL = nil }},
		{"access.acls", func(c *config.Config) { c.Access.ACLs = false }},
		{"access.open_unruled", func(c *config.Config) { c.Access.OpenUnruled = true }},
		{"access.super_users", func(c *config.Config) { c.Access.SuperUsers = "User:a; User:ANONYMOUS" }},
		{"access.super_users", func(c *config.Config) { c.Access.SuperUsers = "user:admin" }},
		{"access.super_users", func(c *config.Config) { c.Access.SuperUsers = "Group:*" }},
		{"access.disconnect_revoked", func(c *config.Config) { c.Access.DisconnectRevoked = false }},
		{"peer_tls", func(c *config.Config) { c.Bind.Raft, c.PeerTLS = "0.0.0.0:5001", config.PeerTLS{} }},
		{"admin.faults", func(c *config.Config) { c.Admin.Faults = true }},
		{"admin.require_login", func(c *config.Config) { c.Admin.RequireLogin = false }},
		{"admin.tls.cert", func(c *config.Config) { c.Admin.TLS.Cert, c.Admin.RequireTLS = "", false }},
		{"issuer a", func(c *config.Config) { c.Issuers = []config.OAuth{{Issuer: "a", AllowNoAudience: true}} }},
		{"issuer b", func(c *config.Config) { c.Issuers = []config.OAuth{issuer("a", ""), issuer("b", "")} }},
		{"issuer http://a", func(c *config.Config) { c.Issuers = []config.OAuth{issuer("http://a", "")} }},
		{"remote.endpoint", func(c *config.Config) { c.Remote.Endpoint = "HTTP://s3.example" }},
		{"access.first_user", func(c *config.Config) { c.Access.FirstUser = "admin:change-me" }},
		{"admin.api_key", func(c *config.Config) { c.Admin.APIKey = "short" }},
		{"audit.topic", func(c *config.Config) { c.Audit.Topic = false }},
		{"replication_factor", func(c *config.Config) { c.Remote.URL = "" }},
		{"replication_factor", func(c *config.Config) { c.Remote.BackupTopics = "compacted" }},
		{"replication_factor", func(c *config.Config) { c.Remote.BackupInterval = config.Unlimited }},
		{"groups.offsets_replication_factor", func(c *config.Config) { c.Remote.URL, c.ReplicationFactor = "", 3 }},
		{"", func(c *config.Config) { c.Remote.URL, c.Join = "", "node-1:5001" }},
		{"", func(c *config.Config) {
			c.Remote.URL, c.ReplicationFactor, c.Groups.OffsetsReplication, c.Transactions.StateReplication = "", 3, 3, 3
		}},
	} {
		settings := exampleSettings(t)
		test.change(&settings)
		var keys []string
		for _, one := range productionProblems(&settings) {
			keys = append(keys, one.Key)
		}
		if got := strings.Join(keys, ", "); got != test.want {
			t.Errorf("case %d: got problems with %q, want %q", i, got, test.want)
		}
	}
}

func TestAMissingFirstUserIsNoted(t *testing.T) {
	settings := exampleSettings(t)
	if got := firstUserNotes(&settings); got != nil {
		t.Errorf("the manual's example: got %q", got)
	}
	if settings.Access.FirstUser = ""; len(firstUserNotes(&settings)) != 1 {
		t.Error("got no note without a first user")
	}
	if settings.Listeners[0].SASL = []string{config.OAuthBearer}; firstUserNotes(&settings) != nil {
		t.Error("got a note although clients log in with tokens")
	}
}

// example is the file of a new node without peers that passes the checklist.
const example = `

node_id = 1
data_dir = "/var/lib/chronik"
bind.kafka = "off"
bind.metrics = "0.0.0.0:10001"

[[listeners]]
name = "clients"
bind = "0.0.0.0:9092"
advertise = "node-1.example:9092"
tls = { cert = "/etc/chronik/node.pem", key = "/etc/chronik/node.key" }
sasl = ["SCRAM-SHA-512"]

[peer_tls]
cert = "/etc/chronik/node.pem"
key = "/etc/chronik/node.key"
ca = "/etc/chronik/ca.pem"

[access]
first_user = "admin:0123456789abcdef"
acls = true
super_users = "User:admin"

[admin]
tls = { cert = "/etc/chronik/node.pem", key = "/etc/chronik/node.key" }

[audit]
topic = true
`

func exampleSettings(t *testing.T) config.Config {
	settings, _, err := config.Load(config.Source{Path: "a.toml", Text: []byte(example)})
	if err != nil {
		t.Fatal(err)
	}
	settings.Remote.URL = "/mnt/backups" // A single node needs them.
	return settings
}
