package settings

import (
	"slices"

	"github.com/chronik-go/chronik/actors/config"
)

// closedByDefault names the defaults that let a node start but shut out some of its callers or need room,
// each with its step. A file that names the setting has made its choice.
func closedByDefault(c *config.Config) (notes []string) {
	note := func(applies bool, key, text string) {
		if applies && !c.Names(key) {
			notes = append(notes, key+" "+text)
		}
	}
	if c.IsLocalByDefault() {
		notes = append(notes, "bind.kafka is "+c.Bind.Kafka+" by default, and the host of the schema registry "+
			`follows it: other machines and containers cannot connect until you set advertise.kafka, or `+
			`bind.kafka = "0.0.0.0"`)
	}
	isPlain := func(bind, cert string) bool {
		return c.HasLogins() && bind != config.Off && cert == "" && !config.IsLoopback(bind)
	}
	note(c.HasLogins() && c.Bind.Metrics != config.Off, "admin.require_login",
		"is on by default: commands on this machine and Prometheus need a user or admin.api_key")
	note(isPlain(c.Bind.Metrics, c.Admin.TLS.Cert), "admin.require_tls",
		"is on by default: other machines cannot log in to the HTTP listener until you set admin.tls.cert")
	note(isPlain(c.Registry.Bind, c.Registry.TLS.Cert), "admin.require_tls",
		"is on by default: other machines cannot log in to the schema registry until you set registry.tls.cert")
	note(slices.ContainsFunc(c.Listeners, func(l config.Listener) bool { return len(l.SASL) > 0 }),
		"access.disconnect_revoked", "is on by default: a new password or an expired token closes a user's "+
			"connections, so move applications to a second user before you change a password")
	note(c.OffersKerberos(), "kerberos.share_names", "is off by default: a principal is refused if its user "+
		"has a password, or is a super user who may have a certificate")
	isLocal := func(bind, cert string) bool { return cert == "" && config.IsLoopback(bind) }
	note(isLocal(c.Bind.Metrics, c.Admin.TLS.Cert) || isLocal(c.Registry.Bind, c.Registry.TLS.Cert),
		"admin.hosts", "is empty: if a proxy reaches HTTP on loopback under its own host name, list that name")
	note(c.Remote.URL != "", "remote.backup_topics", "is all by default: the bucket needs room for the records "+
		`of every topic, unless you exclude some with remote.backup.enable=false, or set "compacted"`)
	return append(notes, refusedTokens(c)...)
}

// refusedTokens has a note for each prefix that an issuer lacks. The check cannot see the stored names.
func refusedTokens(c *config.Config) (notes []string) {
	for _, one := range c.TokenIssuers() {
		note := func(lacks bool, key, which string) {
			if lacks && !c.SharesNames(one.Issuer, key) {
				notes = append(notes, "the issuer "+one.Issuer+" has no "+key+": a token is refused if "+which+
					"; if they are meant to be the same, set "+key+` = ""`)
			}
		}
		note(one.UserPrefix == "", config.UserPrefixKey,
			"its name is that of a user with a password, or of a super user who may have a certificate")
		note(one.GroupPrefix == "" && one.GroupsClaim != "", config.GroupPrefixKey,
			"one of its groups has the name of a stored role")
	}
	return notes
}
