package config

import (
	"slices"
	"strings"
	"time"
)

// Kerberos is the table [kerberos], for the listeners that offer GSSAPI. Only chronik-server has that
// mechanism: an embedded node does not start with a Keytab.
type Kerberos struct {
	Keytab         string        `toml:"keytab" scope:"node" is:"path" help:"keytab with the AES keys of this node's service principal, for GSSAPI; it is read again when it changes"`
	ServiceName    string        `toml:"service_name" scope:"node" default:"kafka" help:"first component of the service principal (sasl.kerberos.service.name)"`
	Hosts          string        `toml:"hosts" scope:"node" help:"second components of the service principals that this node accepts tickets for, separated by commas; empty: the only one in the keytab"`
	Realm          string        `toml:"realm" scope:"cluster" help:"the realm whose principals the rule DEFAULT maps; empty: that of the service principal"`
	PrincipalRules string        `toml:"principal_rules" scope:"cluster" default:"DEFAULT" help:"rules that map a Kerberos principal to a user, separated by commas (sasl.kerberos.principal.to.local.rules)"`
	ShareNames     bool          `toml:"share_names" scope:"cluster" default:"false" help:"let a Kerberos principal act as the user of the same name who has a password, a certificate or an OAuth token"`
	ClockSkew      time.Duration `toml:"clock_skew" scope:"node" default:"5m" range:"1s..1h" help:"clock skew that is allowed between this node, its clients and the KDC; a ticket and its sessions last that much longer"`
}

// HostList returns the elements of Hosts.
func (k *Kerberos) HostList() []string { return splitList(k.Hosts) }

// TakesPasswords reports whether the listener offers PLAIN or SCRAM.
func (l *Listener) TakesPasswords() bool { return slices.ContainsFunc(l.SASL, IsPasswordMechanism) }

// NeedsPasswords reports whether the listener has SASL, and no mechanism other than PLAIN and SCRAM.
func (l *Listener) NeedsPasswords() bool {
	return l.TakesPasswords() && !slices.Contains(l.SASL, OAuthBearer) && !slices.Contains(l.SASL, GSSAPI)
}

// IsPasswordMechanism reports whether a SASL mechanism is PLAIN or SCRAM.
func IsPasswordMechanism(name string) bool {
	return name == Plain || name == ScramSHA256 || name == ScramSHA512
}

// OffersKerberos reports whether some listener has the mechanism GSSAPI.
func (c *Config) OffersKerberos() bool {
	return slices.ContainsFunc(c.Listeners, func(l Listener) bool { return slices.Contains(l.SASL, GSSAPI) })
}

// RivalsKerberos reports whether the tokens of an issuer could act as the users who log in with Kerberos,
// although no setting allows that.
func (c *Config) RivalsKerberos(o OAuth) bool {
	return o.UserPrefix == "" && c.OffersKerberos() && !c.Kerberos.ShareNames
}

// completeKerberos checks [kerberos]. The listeners are complete by then.
func (c *Config) completeKerberos(found *problems) (notes []string) {
	switch k := &c.Kerberos; {
	case !c.OffersKerberos() && *k != defaults.Kerberos:
		return []string{"[kerberos] has no effect: no listener has GSSAPI in sasl"}
	case !c.OffersKerberos():
	case k.Keytab == "":
		found.add("", "kerberos.keytab", "is missing; GSSAPI needs the keys of this node's service principal")
	case k.ServiceName == "" || strings.ContainsAny(k.ServiceName, "/@"):
		found.add("", "kerberos.service_name", "has to be the part of the principal before the slash, like kafka")
	}
	return nil
}
