package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/lazy"
)

const jaasProperty = "sasl.jaas.config"

var jaasFileOption = lazy.Regexp(`-Djava\.security\.auth\.login\.config==?["']?(?:file:)?([^\s"']+)`)

// javaOptionVariables reach the JVM of a broker, as KAFKA_OPTS does. A later one overrides an earlier one.
var javaOptionVariables = []string{
	"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS",
	"KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "EXTRA_ARGS", "_JAVA_OPTIONS",
}

var quotedList = lazy.Regexp(`^(".*"|'.*')$`)

// convertUsers returns the value of config.Listener.Users.
func (c *conversion) convertUsers(e endpoint) string {
	passwords, takesPasswords := map[string]string{}, false
	for _, mechanism := range e.mechanisms {
		takesPasswords = takesPasswords || config.IsPasswordMechanism(mechanism)
		property, modules := c.loginModules(e, mechanism)
		for _, module := range modules {
			if err := module.Check(); err != nil {
				c.task(property, "It %v.", err)
			}
			for option, value := range module.Options {
				name, isUser := strings.CutPrefix(option, "user_")
				switch {
				case isUser && module.Class != "PlainLoginModule":
					c.env.warn(property, "as in Kafka, only PlainLoginModule defines users")
				case isUser && mechanism == config.Plain:
					c.addUser(passwords, property, name, value)
				case strings.HasPrefix(option, "unsecuredValidator"), strings.HasPrefix(option, "oauth."):
					c.task(property, "Its rules for tokens cannot be applied; write them as settings of [oauth].")
				}
			}
		}
	}
	if takesPasswords {
		c.addBitnamiUsers(passwords, e)
	}
	var entries []string
	for _, name := range slices.Sorted(maps.Keys(passwords)) {
		entries = append(entries, `"`+strings.ReplaceAll(name+":"+passwords[name], `"`, `""`)+`",`)
	}
	return strings.Join(entries, "")
}

// loginModules returns the JAAS configuration of a mechanism: that of the listener's property, or else of
// the JAAS file, as in Kafka. For PLAIN and GSSAPI, a property without the prefix is the last resort.
func (c *conversion) loginModules(e endpoint, mechanism string) (string, []properties.LoginModule) {
	property, text := c.file.Lookup(e.prefix() + strings.ToLower(mechanism) + "." + jaasProperty)
	if text == "" {
		modules := c.modulesInFile(e)
		if len(modules) > 0 || mechanism != config.Plain && mechanism != config.GSSAPI {
			return c.jaasOrigin(), modules
		}
		if property, text = c.lookup(e, jaasProperty); text == "" {
			return "", nil
		}
	}
	module, err := properties.ParseLoginModule(text)
	if err != nil {
		c.task(property, "It %v.", err)
		return "", nil
	}
	return property, []properties.LoginModule{module}
}

func (c *conversion) modulesInFile(e endpoint) []properties.LoginModule {
	sections := c.jaas
	if c.env != nil {
		sections = c.readJAASFile()
	}
	if modules := sections[e.name+".kafkaserver"]; modules != nil {
		return modules
	}
	return sections["kafkaserver"]
}

// jaasOrigin stands for the JAAS file in a finding.
func (c *conversion) jaasOrigin() string {
	if c.env == nil {
		return "--jaas"
	}
	return "opts"
}

// readJAASFile returns the sections of a container's JAAS file, if it has one.
func (c *conversion) readJAASFile() map[string][]properties.LoginModule {
	path := cmp.Or(c.env.jaasFile, c.bitnamiFile("kafka_jaas.conf"))
	if named := jaasFileIn(c.env.values["opts"]); named != "" {
		c.file.Get("opts")
		path = c.mountedFile(named)
	} else if !c.env.exists(path) {
		return nil
	}
	text, unreadable := c.env.read(path)
	sections, malformed := properties.ParseJAASFile(text)
	if err := cmp.Or(unreadable, malformed); err != nil {
		c.task("opts", "The JAAS file %s cannot be used: %v.", path, err)
	}
	return sections
}

// jaasFileIn returns the JAAS file that some options of Java name, or "".
func jaasFileIn(options string) (path string) {
	for _, match := range jaasFileOption().FindAllStringSubmatch(options, -1) {
		path = match[1]
	}
	return path
}

// otherJAASFile returns the existing JAAS file that one of javaOptionVariables names, or "".
func (c *conversion) otherJAASFile(environ []string) (path string) {
	for _, name := range javaOptionVariables {
		if named := c.mountedFile(jaasFileIn(config.Variable(environ, name))); named != "" && c.env.exists(named) {
			path = named
		}
	}
	return path
}

// addBitnamiUsers never adds the default user of the image, whose password is public. A JAAS configuration
// with users replaces the one that the image would make for PLAIN.
func (c *conversion) addBitnamiUsers(passwords map[string]string, e endpoint) {
	if len(passwords) > 0 && len(e.mechanisms) == 1 {
		return
	}
	split := func(property string) []string {
		return strings.Fields(strings.NewReplacer(",", " ", ";", " ").Replace(c.file.Get(property)))
	}
	names, secrets := split("client.users"), split("client.passwords")
	if len(names) == 0 && len(secrets) > 0 {
		names = []string{"user"}
	}
	if len(names) != len(secrets) {
		c.task("client.passwords", "It needs one password for each name in %s.", c.env.variable("client.users"))
		return
	}
	if len(secrets) > 1 && quotedList().MatchString(c.file.Get("client.passwords")) {
		c.task("client.passwords", "The quotes around the list would be part of two passwords; remove them.")
		return
	}
	for i, name := range names {
		c.addUser(passwords, "client.users", name, secrets[i])
	}
	replication := cmp.Or(c.file.Get("inter.broker.listener.name", "security.inter.broker.protocol"), "internal")
	if strings.EqualFold(e.name, replication) {
		if property, password := c.file.Lookup("inter.broker.password"); password != "" {
			c.addUser(passwords, property, cmp.Or(c.file.Get("inter.broker.user"), "user"), password)
		}
	}
	if c.env.bitnami && len(passwords) == 0 && c.native.Access.FirstUser == "" {
		c.task("client.users", "Set it and KAFKA_CLIENT_PASSWORDS. There is no default user.")
	}
}

func (c *conversion) addUser(passwords map[string]string, property, name, password string) {
	switch problem := problemOfUser(name, password); {
	case problem != "":
		c.task(property, "%s", problem)
	case passwords[name] != "" && passwords[name] != password:
		c.task(property, "The user %q has two passwords at one listener.", name)
	default:
		passwords[name] = password
	}
}

// problemOfUser says why a user could not log in, or returns "".
func problemOfUser(name, password string) string {
	switch {
	case users.Key{User: name, Mechanism: users.SHA256}.Check() != nil, strings.Contains(name, ":"):
		return "The name of a user is empty, too long, or has a colon."
	case password == "", strings.Contains(password, "${"), strings.ContainsFunc(password, unicode.IsControl):
		return fmt.Sprintf("The password of %q is empty, or has a placeholder or a control character.", name)
	}
	return ""
}
