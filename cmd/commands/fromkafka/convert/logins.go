package convert

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
)

const setFirstUser = "CHRONIK_ACCESS_FIRST_USER=NAME:PASSWORD"

// settleLogins warns of logins that nobody has. merged is the configuration from all sources, any of
// which may have credentials. The users that a cluster stores are unknown here.
func (c *conversion) settleLogins(merged *config.Config, endpoints []endpoint, isClient bool) {
	if merged.Access.FirstUser == "" {
		merged.Access.FirstUser = c.adoptBrokerLogin(endpoints, listenerUsers(merged))
	}
	if !hasAdminCredentials(merged) {
		c.reportMissingLogins(merged, isClient)
		return
	}
	for _, listener := range merged.Listeners {
		if listener.NeedsPasswords() && listener.Users == "" && merged.Access.FirstUser == "" {
			c.env.warn("listeners", "no variable defines a user of %s; create one with chronik-server user set, or "+
				"set %s at the first start", listener.Name, setFirstUser)
		}
	}
	if needsSuperUser(merged) {
		c.env.warn("super.users", "it names no user with a password, so commands and the console work only for "+
			"users with ACLs on the cluster")
	}
}

// hasAdminCredentials reports whether a configuration gives somebody a way to log in over HTTP. The client
// certificates of a Kafka listener are none.
func hasAdminCredentials(c *config.Config) bool {
	deniesByDefault := c.Access.ACLs && !c.Access.OpenUnruled
	asksForCertificates := cmp.Or(c.Admin.TLS.Clients, config.NoCertificates) != config.NoCertificates
	return c.Access.FirstUser != "" || c.Admin.APIKey != "" || len(listenerUsers(c)) > 0 || c.LDAP.URL != "" ||
		c.NeedsTokenIssuers() || deniesByDefault && len(c.TokenIssuers()) > 0 ||
		asksForCertificates && (deniesByDefault || c.Admin.TLS.Names != "")
}

// listenerUsers returns the principals of the users of all listeners.
func listenerUsers(c *config.Config) (principals []string) {
	for _, listener := range c.Listeners {
		passwords, _ := listener.Passwords() // Load has checked them.
		for name := range passwords {
			principals = append(principals, "User:"+name)
		}
	}
	return principals
}

// needsSuperUser reports whether only the users of listeners can log in, and ACLs deny them all by default.
func needsSuperUser(c *config.Config) bool {
	principals := listenerUsers(c)
	isSuperUser := func(principal string) bool { return slices.Contains(c.Access.Principals(), principal) }
	return c.Access.ACLs && !c.Access.OpenUnruled && c.Access.FirstUser == "" && c.Admin.APIKey == "" &&
		len(principals) > 0 && !slices.ContainsFunc(principals, isSuperUser)
}

// adoptBrokerLogin makes the account with which Kafka's brokers log in to each other by SCRAM the first user,
// unless it is among the defined principals. It returns NAME:PASSWORD, or "". Kafka cannot work without that
// account, but it is created by a command that does not run here, such as kafka-storage.sh --add-scram.
func (c *conversion) adoptBrokerLogin(endpoints []endpoint, defined []string) string {
	replication := c.file.Get("inter.broker.listener.name", "security.inter.broker.protocol")
	mechanism := strings.ToUpper(c.file.Get("sasl.mechanism.inter.broker.protocol"))
	i := slices.IndexFunc(endpoints, func(e endpoint) bool {
		return !e.controller && strings.EqualFold(e.name, replication) && slices.Contains(e.mechanisms, mechanism)
	})
	if i < 0 || mechanism != config.ScramSHA256 && mechanism != config.ScramSHA512 {
		return ""
	}
	property, modules := c.loginModules(endpoints[i], mechanism)
	for _, module := range modules {
		name, password := module.Options["username"], module.Options["password"]
		isNew := !slices.Contains(defined, "User:"+name)
		if module.Class == "ScramLoginModule" && isNew && problemOfUser(name, password) == "" {
			c.set("access.first_user", name+":"+password, property)
			c.env.warn(property, "the login of the brokers, %q, is the first user of a new cluster; create the "+
				"others with chronik-server user set", name)
			return name + ":" + password
		}
	}
	return ""
}

// reportMissingLogins refuses to form a cluster that would admit nobody, since a first user cannot be added
// later. A node that has data, or that has peers, may belong to a cluster with users, and a command that
// only connects may not see the data.
func (c *conversion) reportMissingLogins(merged *config.Config, isClient bool) {
	isNewCluster := len(merged.Peers) <= 1 && merged.Join == "" && !c.env.holdsNode(merged.DataDir)
	if merged.NeedsPasswords() && isNewCluster && !isClient {
		c.task(c.loginCause, "Every listener needs a password, and no variable defines a user. Set %s, and create "+
			"the other users with chronik-server user set.", setFirstUser)
		return
	}
	c.env.warn(c.loginCause, "no variable defines a user, and the console and the admin API need a login. Set "+
		"%s at the first start, or run chronik-server user set", setFirstUser)
}
