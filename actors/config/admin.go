package config

import (
	"slices"
	"strings"
)

// HasLogins reports whether the identity of a client matters: a listener authenticates its clients, the
// console has single sign-on, there is an LDAP directory, or ACLs are enforced. The console and the admin
// routes then accept credentials.
func (c *Config) HasLogins() bool {
	if slices.ContainsFunc(c.TokenIssuers(), func(one OAuth) bool { return one.ClientID != "" }) {
		return true
	}
	return c.Access.ACLs || c.LDAP.URL != "" ||
		slices.ContainsFunc(c.Listeners, func(l Listener) bool { return l.RequiresAuth() })
}

// ProxyHosts returns the host names of admin.hosts and admin.console_url, in lower case.
func (a *Admin) ProxyHosts() []string {
	hosts := splitList(strings.ToLower(a.Hosts))
	if console := plainWebURL(a.ConsoleURL); console != nil {
		hosts = append(hosts, console.Hostname())
	}
	return hosts
}

// AdminWarnings returns a warning if clients must authenticate but local callers of the admin routes need
// not.
func (c *Config) AdminWarnings() []string {
	if !c.HasLogins() || c.Bind.Metrics == Off || c.Admin.RequireLogin || c.Admin.APIKey != "" {
		return nil
	}
	return []string{"logins are on, but every program on this machine can use the admin routes without " +
		"credentials, and so can the clients of a TCP proxy on it; set admin.require_login, or admin.api_key"}
}
