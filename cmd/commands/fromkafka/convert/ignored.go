package convert

import (
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/lazy"
)

var (
	// guarding matches, beside protective, the properties of access and retention. It goes by words, so that
	// it also matches properties that are misspelled, new, or of a vendor.
	guarding = lazy.Regexp(`retention|cleanup|compaction\.lag|cleaner\.enable|delete\.topic|` +
		`(^|\.)(acls?|o?auth\w*|jaas|ssl|tls|sasl|users?|passwords?)(\.|$)`)

	// critical matches the further properties that a conversion must not ignore, such as those of the quorum.
	critical = lazy.Regexp(`timestamp|quorum|controllers|zookeeper\.connect|listeners|` +
		`config\.providers|per\.ip|schema\.validation`)

	// namesProtocols matches the properties whose values have security protocols, and secureProtocol matches
	// such a value unless all of them are PLAINTEXT.
	namesProtocols = lazy.Regexp(`listeners$|(^|\.)security\..*protocol(\.map)?$`)
	secureProtocol = lazy.Regexp(`(?i)(sasl\w*|ssl)["'\s]*(://|,|$)`)

	// harmless matches the exceptions.
	harmless = lazy.Regexp(strings.Join([]string{
		// These say how a broker logs in to others, or tune what does not exist here.
		`inter\.broker\.|^controller\.(user|password)$|^sasl\.mechanism|^client\.sasl\.mechanism$`,
		`^zookeeper\.(ssl|tls|sasl|set|user|password|connection)|^security\.protocol$|^early\.start`,
		`^(jmx|log4j|rest|metadata\.max|confluent\.(metrics|license|balancer|support))\.`,
		`^controller\.quorum\..*\.(ms|bytes)$|sasl\.(login|kerberos)\.|token\.endpoint\.url$|backoff|delay\.ms$`,
		`ssl\.(endpoint\.identification\.algorithm|protocol|secure\.random\.implementation)$`,
		// These were read if a listener needs them.
		`ssl\.(keystore|truststore|key)\.|^ssl\.(client\.auth|principal\.mapping\.rules)$`,
		`^sasl\.enabled\.mechanisms$`,
	}, "|"))

	builtInHandler = lazy.Regexp(`^org\.apache\.kafka\.common\.security\.[a-z.]+` +
		`((OAuthBearerValidator|PlainServer|ScramServer)CallbackHandler|DefaultKafkaPrincipalBuilder)$`)
)

// checkIgnored accounts for the variables that the conversion has not read. It prints none of their values.
func (c *conversion) checkIgnored(endpoints []endpoint) {
	var ignored []string
	for _, property := range slices.Sorted(maps.Keys(c.env.values)) {
		definition := kafkaconfig.Broker.Lookup(property)
		switch value := c.env.values[property]; {
		case c.file.IsUsed(property), slices.Contains(c.env.implied, property):
		case definition != nil && strings.EqualFold(definition.Default, value),
			isHarmless(property, value, endpoints):
			ignored = append(ignored, c.env.variable(property))
		case strings.HasSuffix(property, jaasProperty), property == "client.users", property == "client.passwords":
			c.task(property, "No SASL listener uses it, so its users could not log in.")
		case definition != nil && definition.Effect == kafkaconfig.Active && definition.Dynamic:
			c.task(property, "It cannot be applied at the start. Remove it, and before clients connect, run "+
				"kafka-configs.sh --alter --entity-type brokers --entity-default --add-config %s=VALUE", property)
		default:
			c.task(property, "This setting of security, retention or the quorum cannot be applied. Remove it if "+
				"you can do without it.")
		}
	}
	if len(ignored) > 0 {
		c.env.warnings = append(c.env.warnings, "these variables are ignored: "+strings.Join(ignored, ", "))
	}
}

func isHarmless(property, value string, endpoints []endpoint) bool {
	// The controller's listener becomes the Raft port, which securePeers protects.
	isOfController := func(e endpoint) bool { return e.controller && strings.HasPrefix(property, e.prefix()) }
	switch {
	case harmless().MatchString(property), builtInHandler().MatchString(value):
		return true
	case slices.ContainsFunc(endpoints, isOfController) && !strings.Contains(property, ".ssl."):
		return true
	case strings.HasSuffix(property, jaasProperty):
		return !strings.Contains(value, "user_")
	case strings.HasSuffix(property, "ssl.enabled.protocols"): // No listener accepts an older version.
		return strings.Contains(strings.ToLower(value), "tlsv1.2")
	}
	return !guards(property, value) && !critical().MatchString(property)
}

// guards reports whether a node without the property may let more clients in, or delete more records.
func guards(property, value string) bool {
	if namesProtocols().MatchString(property) {
		return secureProtocol().MatchString(value)
	}
	return protective().MatchString(property) || guarding().MatchString(property)
}
