package convert

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/config/settingtags"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/redact"
)

// propertiesOf returns the broker properties for a setting, in Kafka's order of precedence.
func propertiesOf(setting settingtags.Setting) (names []string) {
	list := setting.Tag.Get("property")
	switch {
	case list == "-", list == "" && setting.Kafka == "":
		return nil
	case list != "":
		return strings.Split(list, ",")
	}
	names = []string{setting.Kafka}
	for _, synonym := range kafkaconfig.Broker.Lookup(setting.Kafka).Synonyms {
		if synonym.Name != setting.Kafka {
			names = append(names, synonym.Name)
		}
	}
	return names
}

func (c *conversion) convertSettings(endpoints []endpoint) {
	for _, setting := range settingtags.All {
		names := propertiesOf(setting)
		name, text := c.file.Lookup(names...)
		if strings.HasPrefix(setting.Key, "oauth.") && names != nil {
			name, text = names[0], c.sharedValue(endpoints, config.OAuthBearer, names[0])
		}
		value, err := parseValue(setting, name, text)
		switch {
		case text == "" || setting.Key == "node_id" && text == "-1":
		case strings.Contains(text, "${"):
			c.refuse(name, "has a placeholder; write the value in its place")
		case err != nil:
			c.refuse(name, "%v", err)
		case c.env == nil && strings.Contains(text, "://") && redact.URL(text) != text:
			c.task(name, "The URL may contain a secret, and was not copied; set %s.", setting.Env[0])
		default:
			c.set(setting.Key, value, name)
		}
	}
	if c.settings["node_id"] == nil {
		c.remind("node.id", "It is not set; give each node of a cluster its own node_id.")
	}
	if strings.EqualFold(c.file.Get(kafkaconfig.RemoteSystem), "true") && c.native.Remote.URL == "" {
		c.task(kafkaconfig.RemoteSystem, "Set remote.url to a new bucket or prefix.")
	}
}

// sharedValue returns a property on which all listeners with a mechanism have to agree, since they share
// [oauth] or [kerberos].
func (c *conversion) sharedValue(endpoints []endpoint, mechanism, name string) string {
	var values []string
	for _, one := range offering(endpoints, mechanism) {
		ofMechanism := one.prefix() + strings.ToLower(mechanism) + "." + name
		values = append(values, c.file.Get(ofMechanism, one.prefix()+name, name))
	}
	if values = slices.Compact(values); len(values) > 1 {
		c.refuse(name, "differs between listeners, but all listeners accept the same %s logins here", mechanism)
	}
	return cmp.Or(values...)
}

// offering returns the listeners for clients that have a mechanism.
func offering(endpoints []endpoint, mechanism string) []endpoint {
	return slices.DeleteFunc(slices.Clone(endpoints), func(e endpoint) bool {
		return e.controller || !slices.Contains(e.mechanisms, mechanism)
	})
}

// parseValue converts the text of a property to a value of the setting's kind.
func parseValue(setting settingtags.Setting, name, text string) (any, error) {
	kind := setting.Kind
	switch lower := strings.ToLower(text); {
	case strings.HasSuffix(name, ".url") && strings.HasPrefix(text, "file:/"):
		return "/" + strings.TrimLeft(text[len("file:"):], "/"), nil
	case kind == "text":
		return text, nil
	case kind == "switch" && lower != "true" && lower != "false":
		return nil, errors.New("is neither true nor false")
	case kind == "switch":
		return lower == "true" != setting.Inverted, nil
	}
	number, err := strconv.ParseInt(text, 10, 64)
	if rate, failed := strconv.ParseFloat(text, 64); name == kafkaconfig.CleanerRate && failed == nil {
		if number, err = int64(rate), nil; rate >= math.MaxInt64 {
			number = 0 // Kafka's default becomes the default here
		}
	}
	switch {
	case err != nil:
		return nil, errors.New("is not a whole number")
	case kind == "number":
		return number, nil
	case number < 0, number == 0 && name == "connections.max.reauth.ms":
		return "unlimited", nil
	case kind == "size":
		return config.Size(number).String(), nil
	}
	return formatDuration(number, name), nil
}

// timeUnits has the suffixes of a duration, the largest unit first.
var timeUnits = []struct {
	suffix string
	length time.Duration
}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"m", time.Minute}, {"s", time.Second}}

func formatDuration(count int64, property string) string {
	length := settingtags.Unit(property)
	if count > int64(math.MaxInt64/length) { // More than 292 years is a way to write "for ever".
		return "unlimited"
	}
	length *= time.Duration(count)
	for _, unit := range timeUnits {
		if length > 0 && length%unit.length == 0 {
			return fmt.Sprintf("%d%s", length/unit.length, unit.suffix)
		}
	}
	return fmt.Sprintf("%dms", length.Milliseconds())
}

func (c *conversion) suggestDataDir() {
	name, list := c.file.Lookup("log.dirs", "log.dir")
	var dirs []string
	for _, dir := range splitDirs(list) {
		dirs = append(dirs, strings.TrimRight(dir, "/")+"-chronik")
	}
	if len(dirs) == 0 {
		return
	}
	c.settings["data_dir"] = dirs[0]
	if len(dirs) > 1 {
		c.settings["data_dirs"] = strings.Join(dirs[1:], ",")
	}
	c.task(name, "A node cannot open Kafka's directories. Check that each new one is on the right disk, and "+
		"copy the topics with chronik-server import.")
}

// builtInAuthorizer matches Kafka's own authorizers, which decide by ACLs alone.
var builtInAuthorizer = lazy.Regexp(`^(org\.apache\.)?kafka\..*(Standard|Acl)Authorizer$`)

func (c *conversion) convertAccess() {
	if name, class := c.file.Lookup("authorizer.class.name"); class != "" {
		c.set("access.acls", true, name)
		c.loginCause = name
		if !builtInAuthorizer().MatchString(class) {
			delete(c.settings, "access.open_unruled")
			c.task(name, "Plugins cannot be loaded. The standard authorizer denies everything until you write "+
				"the plugin's rules as ACLs.")
		} else if c.settings["access.open_unruled"] == true {
			c.remind("allow.everyone.if.no.acl.found", "Everything is allowed until the ACLs have been imported.")
		}
	}
	if name, key := c.file.Lookup("delegation.token.secret.key", "delegation.token.master.key"); key != "" {
		c.remind(name, "The secret was not copied; set CHRONIK_ACCESS_TOKEN_SECRET.")
		if c.env != nil {
			c.set("access.token_secret", key, name)
		}
	}
}
