package settings

import (
	"net/url"
	"slices"

	"github.com/chronik-go/chronik/actors/config"
)

// productionRule is one line of the checklist at the end of docs/operate/security.md.
type productionRule struct {
	name  string
	check func(c *config.Config, require requireFunc)
}

// requireFunc reports a problem with a setting unless the condition holds.
type requireFunc func(holds bool, key, reason string)

var productionRules = []productionRule{
	{"listeners", checkListeners},
	{"acls", checkACLs},
	{"revocation", func(c *config.Config, require requireFunc) {
		require(c.Access.DisconnectRevoked, "access.disconnect_revoked",
			"is off, so a deleted user keeps its open connections")
	}},
	{"peers", func(c *config.Config, require requireFunc) {
		require(c.Bind.Raft == "" || c.PeerTLS.Cert != "", "peer_tls",
			"is missing, so records and credentials travel between nodes unencrypted")
		require(!c.PeerTLS.AllowPlaintext, "peer_tls.allow_plaintext",
			"lets nodes connect without TLS; remove it when all nodes have [peer_tls]")
	}},
	{"admin", checkAdmin},
	{"issuers", checkIssuers},
	{"https", checkURLs},
	{"secrets", checkSecrets},
	{"audit", func(c *config.Config, require requireFunc) {
		require(c.Audit.Topic, "audit.topic", "is off, so the audit trail is lost with the node's log")
	}},
	{"durability", checkDurability},
}

// productionProblems applies the checklist to a complete configuration.
func productionProblems(c *config.Config) (problems []config.Problem) {
	for _, rule := range productionRules {
		rule.check(c, func(holds bool, key, reason string) {
			if !holds {
				problems = append(problems, config.Problem{Origin: "rule " + rule.name, Key: key, Reason: reason})
			}
		})
	}
	return problems
}

func checkListeners(c *config.Config, require requireFunc) {
	require(c.Bind.Kafka == config.Off, "bind.kafka",
		`has neither TLS nor authentication; set it to "off" and use [[listeners]]`)
	require(!c.Registry.IsOn() || c.Registry.TLS.Cert != "" || config.IsLoopback(c.Registry.Bind),
		"registry.tls.cert",
		"is missing, so passwords from other machines reach the schema registry over plain HTTP")
	for _, one := range c.Listeners {
		key := "listener " + one.Name
		require(one.RequiresAuth(), key, `does not authenticate its clients; set sasl, or tls.clients = "required"`)
		require(one.Encrypted() || config.IsLoopback(one.Bind), key, "is not encrypted; set tls.cert")
	}
}

func checkACLs(c *config.Config, require requireFunc) {
	require(c.Access.ACLs, "access.acls", "is off, so every client may do everything")
	require(!c.Access.OpenUnruled, "access.open_unruled", "opens resources without an ACL to every client")
	require(!slices.Contains(c.Access.Principals(), "User:ANONYMOUS"), "access.super_users",
		"lets unauthenticated clients do everything; remove User:ANONYMOUS")
	for _, reason := range c.Access.UnusableSuperUsers() {
		require(false, "access.super_users", reason)
	}
}

func checkAdmin(c *config.Config, require requireFunc) {
	require(!c.Admin.Faults, "admin.faults", "lets administrators crash the node, and is for tests only")
	if c.Bind.Metrics == config.Off {
		return
	}
	require(c.Admin.RequireLogin, "admin.require_login", "is off, so admin routes work without credentials")
	require(c.Admin.TLS.Cert != "" || c.Admin.RequireTLS || config.IsLoopback(c.Bind.Metrics),
		"admin.tls.cert", "is missing, so passwords from other machines arrive over plain HTTP")
}

func checkIssuers(c *config.Config, require requireFunc) {
	issuers := c.TokenIssuers()
	for i, one := range issuers {
		key := "issuer " + one.Issuer
		require(!one.AllowNoAudience || one.Scope != "", key,
			"accepts tokens that are meant for other services; set scope, or remove allow_no_audience")
		for _, earlier := range issuers[:i] {
			require(one.UserPrefix != earlier.UserPrefix, key,
				"can name the users of "+earlier.Issuer+"; set user_prefix")
			require(one.GroupPrefix != earlier.GroupPrefix || one.GroupsClaim == "" || earlier.GroupsClaim == "", key,
				"can name the groups of "+earlier.Issuer+"; set group_prefix")
		}
	}
}

func checkURLs(c *config.Config, require requireFunc) {
	check := func(key, text string) {
		address, err := url.Parse(text)
		require(err != nil || address.Scheme != "http" || config.IsLoopback(address.Hostname()), key,
			"uses plain HTTP to another machine")
	}
	check("remote.endpoint", c.Remote.Endpoint)
	check("client_metrics.endpoint", c.ClientMetrics.Endpoint)
	check("admin.registry.url", c.Admin.Registry.URL)
	check("admin.console_url", c.Admin.ConsoleURL)
	for _, one := range c.TokenIssuers() {
		check("issuer "+one.Issuer+": jwks", one.JWKS)
		if one.JWKS == "" || one.ClientID != "" { // Otherwise the issuer is only a name.
			check("issuer "+one.Issuer, one.Issuer)
		}
	}
}

func checkSecrets(c *config.Config, require requireFunc) {
	check := func(key, secret string) {
		require(secret == "" || len(secret) >= 16, key,
			"has a secret of fewer than 16 characters; openssl rand -hex 32 makes a good one")
	}
	_, password := c.Access.First()
	check("access.first_user", password)
	for _, listener := range c.Listeners {
		passwords, _ := listener.Passwords() // Load has checked them.
		shortest := ""
		for _, password := range passwords {
			if shortest == "" || len(password) < len(shortest) {
				shortest = password
			}
		}
		check("users of listener "+listener.Name, shortest)
	}
	check("access.token_secret", c.Access.TokenSecret)
	check("admin.api_key", c.Admin.APIKey)
}

// checkDurability requires a second copy of the records, offsets and transactions, on a node or in a backup.
func checkDurability(c *config.Config, require requireFunc) {
	// A joining node that names no factor takes that of its cluster, which then has two nodes or more.
	keys := []string{
		"replication_factor", "groups.offsets_replication_factor", "transactions.state_replication_factor",
	}
	single := slices.IndexFunc(keys, func(key string) bool {
		return c.Get(key) == "1" && (c.Join == "" || c.Names(key))
	})
	if single < 0 {
		return
	}
	var remedy string
	switch {
	case c.Remote.URL == "":
		remedy = "set remote.url"
	case c.Remote.BackupInterval == config.Unlimited:
		remedy = "give remote.backup_interval a limit"
	case c.Remote.BackupTopics != "all":
		remedy = `set remote.backup_topics = "all"`
	}
	require(remedy == "", keys[single], "is 1 without a regular backup of all topics, so the loss of one disk "+
		"loses data for good; keep more replicas, or "+remedy)
}
