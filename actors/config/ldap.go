package config

import (
	"net/url"
	"slices"
	"strings"
	"time"
)

// LDAP is the table [ldap]: a directory that checks the passwords of SASL/PLAIN, the console, the admin
// routes and the schema registry. Only chronik-server has it; an embedded node does not start with a URL.
type LDAP struct {
	URL     string        `toml:"url" scope:"node" help:"servers of the LDAP directory in the order of preference, separated by commas: ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS; needs access.acls or ldap.user_filter"`
	CA      string        `toml:"ca" scope:"node" is:"path" help:"PEM file with the CAs of the directory's certificates; empty: the system's CAs"`
	Timeout time.Duration `toml:"timeout" scope:"node" default:"5s" range:"1ms..1m" zero:"default" help:"how long one server may take for a login, before the next is asked; 0 takes the default"`

	BindDN       string `toml:"bind_dn" scope:"node" help:"DN of the service account that searches for users and groups"`
	BindPassword string `toml:"bind_password" scope:"node" is:"secret" help:"password of ldap.bind_dn"`

	UserBase      string `toml:"user_base" scope:"cluster" help:"DN below which the service account searches for users"`
	UserDN        string `toml:"user_dn" scope:"cluster" help:"DN of a user, with {user} for the name, in place of a service account and ldap.user_base"`
	UserAttribute string `toml:"user_attribute" scope:"cluster" default:"uid" help:"attribute with the name of a user; sAMAccountName in Active Directory"`
	UserFilter    string `toml:"user_filter" scope:"cluster" help:"LDAP filter that the entry of a user must also match"`
	GroupBase     string `toml:"group_base" scope:"cluster" help:"DN below which groups count as roles; empty: none do"`
	GroupFilter   string `toml:"group_filter" scope:"cluster" help:"LDAP filter that finds the groups of a user, with {dn} or {user}, such as (member={dn}); empty: the user's memberOf lists them"`

	ShareRoles bool          `toml:"share_roles" scope:"cluster" default:"false" stricter:"false" guards:"true" help:"let a group of the directory have the name of a role with stored members; otherwise the users in that group are refused"`
	LoginTime  time.Duration `toml:"login_time" scope:"cluster" default:"1h" range:"1s.." zero:"default" stricter:"lower" guards:"true" help:"how long a login through the directory lasts, with its groups and delegation tokens; 0 takes the default"`
}

// URLs returns the servers of the directory. There are none if the node has no directory.
func (l *LDAP) URLs() []string { return splitList(l.URL) }

// AdmitsWholeDirectory reports whether the node has a directory, and nothing restricts who in it logs in or
// what they may do.
func (c *Config) AdmitsWholeDirectory() bool {
	return c.LDAP.URL != "" && c.LDAP.UserFilter == "" && (!c.Access.ACLs || c.Access.OpenUnruled)
}

// CollidesWithDirectory reports whether equal names in an issuer's tokens and in the directory are the same
// user or group, because the issuer has no UserPrefixKey or GroupPrefixKey.
func (c *Config) CollidesWithDirectory(issuer OAuth, key string) bool {
	return c.LDAP.URL != "" && LackPrefix(issuer, OAuth{GroupsClaim: c.LDAP.GroupBase}, key)
}

func (c *Config) directoryExposures(found *problems) {
	if c.AdmitsWholeDirectory() {
		found.add("", "ldap.url", "would make everybody in the directory an administrator; set access.acls = true "+
			"without access.open_unruled, or ldap.user_filter")
	}
	for _, issuer := range c.TokenIssuers() {
		for _, key := range prefixKeys {
			if c.CollidesWithDirectory(issuer, key) && !c.SharesNames(issuer.Issuer, key) {
				found.add("", c.tableOf(issuer)+"."+key, "is missing, so the tokens of "+issuer.Issuer+" could act as "+
					"the users or groups of the LDAP directory; give a prefix, or set "+key+` = "" if they are the same`)
			}
		}
	}
}

// ldap leaves the syntax of DNs and filters to the LDAP client. So it does with the password, which a command
// that reads the node's file may be unable to read.
func (v validator) ldap(l *LDAP) {
	wrong := func(key, reason string) { v.found.add("", "ldap."+key, reason) }
	if len(l.URLs()) == 0 {
		if l.URL+l.CA+l.BindDN+l.BindPassword+l.UserBase+l.UserDN+l.UserFilter+l.GroupBase+l.GroupFilter != "" {
			wrong("url", "is missing, although [ldap] has other settings")
		}
		return
	}
	if slices.ContainsFunc(l.URLs(), func(text string) bool { return !isLDAPServer(text) }) {
		wrong("url", "takes ldaps://HOST[:PORT] or ldap://HOST[:PORT], separated by commas, without a user or a DN")
	}
	switch {
	case l.UserDN == "" && (l.BindDN == "" || l.UserBase == ""):
		wrong("url", "needs either bind_dn, bind_password and user_base, or user_dn")
	case l.UserDN != "" && l.BindDN+l.BindPassword+l.UserBase != "":
		wrong("user_dn", "takes the place of bind_dn, bind_password and user_base; keep one of the two ways")
	case l.UserDN != "" && !strings.Contains(l.UserDN, "{user}"):
		wrong("user_dn", "lacks {user}, as in uid={user},ou=people,dc=example,dc=com")
	}
	if strings.Contains(l.UserFilter, "{user}") {
		wrong("user_filter", "takes no {user}: the name is always compared with user_attribute")
	}
	switch {
	case l.GroupFilter == "":
	case l.GroupBase == "":
		wrong("group_base", "is missing, although group_filter is set")
	case !strings.Contains(l.GroupFilter, "{dn}") && !strings.Contains(l.GroupFilter, "{user}"):
		wrong("group_filter", "has neither {dn} nor {user}, so every user would be in the same groups")
	}
}

func isLDAPServer(text string) bool {
	address, err := url.Parse(text)
	return err == nil && (address.Scheme == "ldaps" || address.Scheme == "ldap") && address.Hostname() != "" &&
		strings.TrimSuffix(text, "/") == address.Scheme+"://"+address.Host
}
