package convert

import (
	"cmp"
	"maps"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
)

// maxEntries bounds the lists of listeners, mechanisms and voters.
const maxEntries = 100

var securityProtocols = []string{"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"}

// endpoint is a listener of the Kafka broker. Its name and its security protocol are in lower case.
type endpoint struct {
	name, security  string
	bind, advertise string
	mechanisms      []string
	controller      bool
}

func (e endpoint) prefix() string  { return "listener.name." + e.name + "." }
func (e endpoint) encrypted() bool { return strings.HasSuffix(e.security, "ssl") }

// lookup returns a property as it applies to one listener.
func (c *conversion) lookup(e endpoint, name string) (property, value string) {
	return c.file.Lookup(e.prefix()+name, name)
}

// list returns the elements of the first of the properties that is set, in lower case.
func (c *conversion) list(names ...string) []string {
	elements := c.file.List(names...)
	if len(elements) > maxEntries {
		c.refuse(names[0], "has more than %d entries", maxEntries)
		return nil
	}
	for i := range elements {
		elements[i] = strings.ToLower(elements[i])
	}
	return elements
}

// pairs returns the elements of a property, split at a separator.
func (c *conversion) pairs(name, separator string) map[string]string {
	all := map[string]string{}
	// The list is split at blanks too, so the parts of "NAME : VALUE" have to be joined again.
	text := strings.ReplaceAll(strings.Join(c.list(name), " "), " "+separator, separator)
	for element := range strings.FieldsSeq(strings.ReplaceAll(text, separator+" ", separator)) {
		key, value, found := strings.Cut(element, separator)
		if _, twice := all[key]; twice || !found {
			c.refuse(name, "each entry needs a name of its own, followed by %s", separator)
			break
		}
		all[key] = value
	}
	return all
}

func (c *conversion) readEndpoints() (all []endpoint) {
	bound, advertised := c.list("listeners"), c.pairs("advertised.listeners", "://")
	if len(bound) == 0 { // Kafka before 3.0 has these properties too.
		port := cmp.Or(c.file.Get("port"), "9092")
		bound = []string{"plaintext://" + net.JoinHostPort(c.file.Get("host.name"), port)}
	}
	protocols, controllers := c.pairs("listener.security.protocol.map", ":"), c.list("controller.listener.names")
	// A malformed entry can hide the protocol of another listener, which would then go by its name.
	for _, name := range slices.Sorted(maps.Keys(protocols)) {
		if !slices.Contains(securityProtocols, protocols[name]) || strings.ContainsAny(name, `"'`) {
			c.refuse("listener.security.protocol.map", "has no valid protocol for the listener %s", name)
			return nil
		}
	}
	for i, element := range bound {
		name, address, _ := strings.Cut(element, "://")
		one := endpoint{
			name: name, security: cmp.Or(protocols[name], name), bind: address, advertise: advertised[name],
			controller: slices.Contains(controllers, name),
		}
		delete(advertised, name)
		switch _, _, err := net.SplitHostPort(address); {
		case err != nil:
			c.refuse("listeners", "entry %d is not NAME://HOST:PORT", i+1)
		case slices.Contains(securityProtocols, one.security):
		case one.controller && len(protocols) == 0:
			one.security = "plaintext"
		default:
			c.refuse("listener.security.protocol.map", "has no valid protocol for the listener %s", name)
		}
		if strings.HasPrefix(one.security, "sasl") {
			enabled := c.list(one.prefix()+"sasl.enabled.mechanisms", "sasl.enabled.mechanisms")
			one.mechanisms = strings.Fields(cmp.Or(strings.ToUpper(strings.Join(enabled, " ")), "GSSAPI"))
		}
		all = append(all, one)
	}
	if len(advertised) > 0 {
		c.refuse("advertised.listeners", "names a listener that listeners does not have")
	}
	if !slices.ContainsFunc(all, func(one endpoint) bool { return !one.controller }) {
		c.refuse("listeners", "has no listener for clients")
	}
	return all
}

func (c *conversion) convertListeners(endpoints []endpoint) {
	for _, one := range endpoints {
		if one.controller {
			continue
		}
		listener := table{"name": one.name, "bind": one.bind, "advertise": one.advertise}
		if one.name == "admin" { // The HTTP listener has this name.
			listener["name"] = "admin-kafka"
		}
		if one.mechanisms != nil {
			listener["sasl"] = c.convertMechanisms(one)
		}
		if one.encrypted() {
			c.convertTLS(one, listener)
		}
		if c.env != nil {
			listener["advertise"], listener["users"] = c.advertisedAddress(one), c.convertUsers(one)
		}
		c.listeners = append(c.listeners, listener)
	}
	if slices.ContainsFunc(c.listeners, func(one table) bool {
		return one["sasl"] != nil || one["tls.clients"] == config.CertificatesRequired
	}) {
		c.loginCause = "listeners"
	}
	c.reportSharedNames()
	c.reportKerberosNames(endpoints)
}

// reportSharedNames says that a token no longer acts as the user of its name who logs in otherwise.
func (c *conversion) reportSharedNames() {
	const property, text = mechanismsProperty, "Unlike in Kafka, a token is refused if a user with a " +
		`password has its name, or a super user who may have a certificate. To allow that, set %s.`
	var tokens, others bool
	for _, one := range c.listeners {
		mechanisms, _ := one["sasl"].([]string) // A listener without SASL has none.
		tokens = tokens || slices.Contains(mechanisms, config.OAuthBearer)
		others = others || slices.ContainsFunc(mechanisms, config.IsPasswordMechanism) || one["tls.ca"] != nil
	}
	switch {
	case !tokens || !others || c.native.Names("oauth."+config.UserPrefixKey):
	case c.env == nil:
		c.task(property, text, `oauth.user_prefix = ""`)
	default:
		c.env.warn(property, text, `CHRONIK_OAUTH_USER_PREFIX='""'`)
	}
}

// advertisedAddress fills in the name of the machine where Kafka would. A voter has a better default, its
// host in the list of voters.
func (c *conversion) advertisedAddress(e endpoint) string {
	host, port, err := net.SplitHostPort(cmp.Or(e.advertise, e.bind))
	if err != nil || host != "" || len(c.peers) > 0 {
		return e.advertise
	}
	host, _ = os.Hostname() // Without a name, localhost is advertised.
	return net.JoinHostPort(host, port)
}

// convertMechanisms returns at least one mechanism, so that the listener never becomes anonymous.
func (c *conversion) convertMechanisms(e endpoint) (kept []string) {
	property, _ := c.lookup(e, "sasl.enabled.mechanisms")
	property = cmp.Or(property, "sasl.enabled.mechanisms")
	hasIssuer := c.settings["oauth.issuer"] != nil && c.settings["oauth.audience"] != nil ||
		c.native.OAuth.Issuer != "" || len(c.native.Issuers) > 0
	for _, one := range e.mechanisms {
		switch {
		case one == config.OAuthBearer && !hasIssuer:
			c.task(property, "OAUTHBEARER was left out of %s: it needs oauth.issuer and oauth.audience.", e.name)
		case one == config.OAuthBearer, one == config.GSSAPI, config.IsPasswordMechanism(one):
			kept = append(kept, one)
		default:
			c.task(property, "%s is not supported; the clients of %s need another mechanism.", one, e.name)
		}
	}
	if len(kept) == 0 {
		kept = []string{config.ScramSHA512}
	}
	if slices.ContainsFunc(kept, config.IsPasswordMechanism) {
		c.remind(property, "Passwords were not copied. Set CHRONIK_ACCESS_FIRST_USER=NAME:PASSWORD for the "+
			"first start, and create the other users with chronik-server user set.")
	}
	return kept
}
