package convert

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/textfile"
)

const (
	plainPrefix   = "KAFKA_"
	bitnamiPrefix = "KAFKA_CFG_"

	maxFileBytes = 1 << 20
)

// environment holds the variables of a Kafka container as properties. Those of an image itself are among
// them: KAFKA_CLIENT_USERS is client.users.
type environment struct {
	root      string
	bitnami   bool
	values    map[string]string // It has the value of each property, including the defaults of the image.
	variables map[string]string // It has the variable from which a property has come.
	implied   []string          // It lists the properties that the image has filled in.
	jaasFile  string            // It is the JAAS file that a variable other than KAFKA_OPTS names.
	warnings  []string

	javaOptions string // It has the options of the JVM from all variables, the later one overriding.
}

var (
	// serviceVariable matches what Kubernetes injects for a Service whose name begins with kafka.
	serviceVariable = lazy.Regexp(
		`^\w+_(SERVICE_(HOST|PORT\w*)=|PORT_\d+_(TCP|UDP|SCTP)\w*=|PORT=(tcp|udp|sctp)://)`)
	// fileVariable matches the variables for which Bitnami's image reads the value from a file.
	fileVariable = lazy.Regexp(
		`_(USERS?|PASSWORDS?|OPTS|TLS_TYPE|TLS_CLIENT_AUTH|SASL_ENABLED_MECHANISMS)_FILE$`)
	variableName = lazy.Regexp(`^[\s\x{feff}]*(KAFKA_[\w.-]+)\s*=`)
	listenerName = lazy.Regexp(`([\w-]+)://`)

	separators = strings.NewReplacer("___", "-", "__", "_", "scram_sha_", "scram-sha-", "_", ".")
	lineEnds   = strings.NewReplacer("\\\r\n", "\\\n", "\\\n", "\\\n", "\r", " ", "\n", " ")
)

// kafkaVariables returns the KAFKA_ variables that have a value. Quotes belong only to a password.
func kafkaVariables(environ []string) map[string]string {
	variables := map[string]string{}
	for _, pair := range environ {
		match := variableName().FindStringSubmatch(pair)
		if match == nil || serviceVariable().MatchString(pair) {
			continue
		}
		switch name, value := match[1], config.Variable([]string{pair}, match[1]); {
		case value == "":
			delete(variables, name)
		case isPassword(name):
			variables[name] = strings.TrimSpace(pair[len(match[0]):])
		default:
			variables[name] = value
		}
	}
	return variables
}

func isPassword(name string) bool {
	return strings.HasSuffix(strings.TrimSuffix(name, "S"), "_PASSWORD")
}

func (c *conversion) readVariables(variables map[string]string) {
	var listeners []string
	for name, value := range variables {
		c.env.bitnami = c.env.bitnami || strings.HasPrefix(name, bitnamiPrefix)
		if strings.HasSuffix(name, "_LISTENERS") {
			for _, match := range listenerName().FindAllStringSubmatch(strings.ToLower(value), maxEntries) {
				listeners = append(listeners, match[1])
			}
		}
	}
	slices.SortFunc(listeners, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		property, value, err := propertyOf(name, listeners), variables[name], error(nil)
		switch {
		case fileVariable().MatchString(name): // It comes after the variable that it overrides.
			property = strings.TrimSuffix(property, ".file")
			delete(c.env.values, property)
			value, err = c.env.read(value)
		case strings.Contains(value, `\`) && !isPassword(name): // The images write it into a properties file.
			var file *properties.File
			if file, err = properties.Parse([]byte("value=" + lineEnds.Replace(value))); err == nil {
				value = file.Get("value")
			}
		}
		if other, twice := c.env.values[property]; twice && other != value {
			err = fmt.Errorf("differs from %s; remove one of them", c.env.variables[property])
		}
		if err != nil {
			c.refuse(property, "%v", err)
		}
		c.env.values[property], c.env.variables[property] = value, name
	}
}

// propertyOf returns the property of a variable. An underscore in the name of a listener need not be doubled,
// as Bitnami's image has it for SASL_SSL. The longest names come first in listeners.
func propertyOf(variable string, listeners []string) string {
	name := strings.TrimPrefix(strings.TrimPrefix(variable, plainPrefix), "CFG_")
	name = separators.Replace(strings.ToLower(name))
	for _, listener := range listeners {
		dotted, prefix := strings.NewReplacer("_", ".", "-", ".").Replace(listener), "listener.name."+listener+"."
		if name == "tls."+dotted+".client.auth" { // This spelling is Bitnami's.
			return prefix + "ssl.client.auth"
		}
		if rest, found := strings.CutPrefix(name, "listener.name."+dotted+"."); found {
			return prefix + rest
		}
	}
	return name
}

// variable returns the variable that has set a property, or else the one that would.
func (e *environment) variable(property string) string {
	prefix := plainPrefix
	if e.bitnami && !bitnamiOwn().MatchString(property) {
		prefix = bitnamiPrefix
	}
	return cmp.Or(e.variables[property], prefix+strings.ToUpper(strings.ReplaceAll(property, ".", "_")))
}

// origin returns the origin of a property, as config.Problem has it. It is empty for the empty property.
func (e *environment) origin(property string) string {
	if property == "" {
		return ""
	}
	return "environment " + e.variable(property)
}

func (e *environment) warn(property, format string, values ...any) {
	if text := e.variable(property) + ": " + fmt.Sprintf(format, values...); !slices.Contains(e.warnings, text) {
		e.warnings = append(e.warnings, text)
	}
}

func (e *environment) exists(path string) bool {
	_, err := os.Stat(e.root + path)
	return err == nil
}

// read returns the text of a small file, without the blanks around it.
func (e *environment) read(path string) (string, error) {
	file, err := os.Open(e.root + path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if len(text) > maxFileBytes {
		return "", fmt.Errorf("%s has more than %d bytes", path, maxFileBytes)
	}
	if err != nil {
		return "", err
	}
	if text, err = textfile.Decode(text); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return strings.TrimSpace(string(text)), nil
}
