package properties

import (
	"cmp"
	"errors"
	"strings"
)

// readKerberos reads the options of Krb5LoginModule, or else librdkafka's properties.
func (f *File) readKerberos(c *Client, class string, options *File) error {
	k := &c.Kerberos
	k.Service = cmp.Or(options.Get("servicename"), k.Service)
	switch class {
	case "":
		// As in librdkafka, the principal only selects a key: the cache has the tickets of whoever ran kinit.
		if k.Keytab = f.Get("sasl.kerberos.keytab"); k.Keytab != "" {
			c.User = f.Get("sasl.kerberos.principal")
		}
		return nil
	case KerberosModule:
	default:
		return errors.New("sasl.jaas.config needs " + KerberosModule + " for the sasl.mechanism GSSAPI")
	}
	// These say how a JVM keeps its tickets.
	options.Get("storekey", "renewtgt", "renewticket", "donotprompt", "refreshkrb5config", "debug",
		"isinitiator", "client")
	isOn := func(name string) bool { return strings.EqualFold(options.Get(name), "true") }
	keytab, cache := options.Get("keytab"), options.Get("ticketcache")
	c.User = options.Get("principal")
	switch usesKeytab, usesCache := isOn("usekeytab"), isOn("useticketcache"); {
	case usesKeytab && keytab != "":
		k.Keytab = keytab
	case usesCache:
		k.Cache = cache
	default:
		return errors.New("sasl.jaas.config needs useKeyTab=true with a keyTab, or useTicketCache=true")
	}
	return nil
}
