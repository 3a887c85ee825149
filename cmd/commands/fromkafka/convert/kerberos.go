package convert

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/namerule"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/lazy"
)

const (
	mechanismsProperty = "sasl.enabled.mechanisms"
	serviceProperty    = "sasl.kerberos.service.name"
	rulesProperty      = "sasl.kerberos.principal.to.local.rules"
	keytabKey          = "kerberos.keytab"
	// defaultKeytab is where Java looks if Krb5LoginModule has no keyTab.
	defaultKeytab = "/etc/krb5.keytab"
)

var (
	servicePrincipal = lazy.Regexp(`^([^/@]+)/([^/@]+)(@[^/@]+)?$`)
	realmOption      = lazy.Regexp(`.*-Djava\.security\.krb5\.realm=["']?([^\s"']+)`)
	krb5ConfOption   = lazy.Regexp(`.*-Djava\.security\.krb5\.conf=["']?([^\s"']+)`)
	defaultRealm     = lazy.Regexp(`(?m)^\s*default_realm\s*=\s*"?([^\s"]+)`)
)

// convertKerberos fills [kerberos], which all listeners with GSSAPI share.
func (c *conversion) convertKerberos(all []endpoint) {
	endpoints := offering(all, config.GSSAPI)
	if len(endpoints) == 0 {
		return
	}
	var hosts []string
	for _, e := range endpoints {
		hosts = append(hosts, c.convertKerberosModule(e)...)
	}
	if slices.Sort(hosts); len(hosts) > 0 {
		c.set("kerberos.hosts", strings.Join(slices.Compact(hosts), ","), mechanismsProperty)
	}
	// The principal has the name that clients ask for. Kafka needs the property to connect to other brokers.
	service := c.sharedValue(all, config.GSSAPI, serviceProperty)
	if c.settings["kerberos.service_name"] == nil && service != "" {
		c.set("kerberos.service_name", service, serviceProperty)
	}
	rules := c.sharedValue(all, config.GSSAPI, rulesProperty)
	if _, err := namerule.ParseKerberos(rules); err != nil {
		c.refuse(rulesProperty, "%v", err)
	} else if rules != "" {
		c.set("kerberos.principal_rules", rules, rulesProperty)
	}
	c.convertRealm()
}

// convertKerberosModule takes the keytab and the service of a listener's login module, and returns its host.
func (c *conversion) convertKerberosModule(e endpoint) (hosts []string) {
	property, modules := c.loginModules(e, config.GSSAPI)
	isKerberos := func(m properties.LoginModule) bool { return m.Class == properties.KerberosModule }
	i := slices.IndexFunc(modules, isKerberos)
	if i < 0 || !strings.EqualFold(modules[i].Options["useKeyTab"], "true") {
		if c.native.Kerberos.Keytab == "" {
			c.task(mechanismsProperty, "GSSAPI at %s needs a keytab, and no %s with useKeyTab=true was found. "+
				"Set %s%s.", e.name, properties.KerberosModule, keytabKey, c.jaasAdvice())
			c.set(keytabKey, cmp.Or[any](c.settings[keytabKey], defaultKeytab), mechanismsProperty)
		}
		return nil
	}
	agree := func(key, value string) {
		if earlier := c.settings[key]; earlier != nil && earlier != value && c.origins[key] != mechanismsProperty {
			c.refuse(property, "gives another %s than %s, but all listeners share one here", key, c.origins[key])
		}
		c.set(key, value, property)
	}
	keytab, principal := cmp.Or(modules[i].Options["keyTab"], defaultKeytab), modules[i].Options["principal"]
	name := servicePrincipal().FindStringSubmatch(principal)
	if name == nil || strings.Contains(keytab+principal, "${") {
		c.refuse(property, "%s needs a keyTab and a principal like kafka/HOST@REALM, without placeholders",
			properties.KerberosModule)
		return nil
	}
	if keytab = strings.TrimPrefix(keytab, "file:"); c.env != nil {
		keytab = c.mountedFile(keytab)
	}
	agree(keytabKey, keytab)
	agree("kerberos.service_name", name[1])
	return []string{name[2]}
}

func (c *conversion) jaasAdvice() string {
	if c.env != nil {
		return " with CHRONIK_KERBEROS_KEYTAB"
	}
	return ", or name the broker's JAAS file with --jaas"
}

// convertRealm finds the realm of the rule DEFAULT where the JVM of a container would.
func (c *conversion) convertRealm() {
	if c.env == nil {
		c.remind(rulesProperty, "DEFAULT maps the realm of the service principal. If default_realm in the "+
			"broker's krb5.conf is another, set kerberos.realm.")
		return
	}
	options, path := c.env.javaOptions, "/etc/krb5.conf"
	if named := krb5ConfOption().FindStringSubmatch(options); named != nil {
		path = c.mountedFile(named[1])
	}
	realm := realmOption().FindStringSubmatch(options)
	if realm == nil {
		text, _ := c.env.read(path) // The image of the node may lack a file that Kafka's had.
		realm = defaultRealm().FindStringSubmatch(text)
	}
	if realm != nil {
		c.set("kerberos.realm", realm[1], "opts")
	} else if c.native.Kerberos.Realm == "" {
		c.env.warn(rulesProperty, "no default_realm was found in %s, so DEFAULT maps the realm of the service "+
			"principal; CHRONIK_KERBEROS_REALM names another", path)
	}
}

// reportKerberosNames says that a principal no longer acts as the user of its name who logs in otherwise.
func (c *conversion) reportKerberosNames(endpoints []endpoint) {
	const text = "Unlike in Kafka, a Kerberos principal is refused if a user with a password has its name, " +
		"or a super user who may have a certificate. To allow that, set %s."
	hasOthers := slices.ContainsFunc(c.listeners, func(one table) bool {
		mechanisms, _ := one["sasl"].([]string) // A listener without SASL has none.
		return slices.ContainsFunc(mechanisms, config.IsPasswordMechanism) || one["tls.ca"] != nil
	})
	switch {
	case !hasOthers || len(offering(endpoints, config.GSSAPI)) == 0 || c.native.Names("kerberos.share_names"):
	case c.env == nil:
		c.task(mechanismsProperty, text, "kerberos.share_names = true")
	default:
		c.env.warn(mechanismsProperty, text, "CHRONIK_KERBEROS_SHARE_NAMES=true")
	}
}
