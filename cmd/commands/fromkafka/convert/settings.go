package convert

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/redact"
)

// kafkaName finds the Kafka config that the help of a setting names in parentheses.
var kafkaName = regexp.MustCompile(`\(([a-z]+(?:\.[a-z]+)+)\)`)

// exceptions has the properties of settings whose help names none. Those with nil are no plain copies.
var exceptions = map[string][]string{
	"node_id":               {"node.id", "broker.id"},
	"min_insync_replicas":   {"min.insync.replicas"},
	"limits.fetch_sessions": {kafkaconfig.FetchSessionSlots},
	"topics.protect_all":    {kafkaconfig.DeleteTopics},

	"data_dir": nil, "data_dirs": nil, "advertise.kafka": nil, "admin.tls.names": nil,
	"access.acls": nil, "access.token_secret": nil,
}

// propertiesOf returns the broker properties for a setting, in Kafka's order of precedence.
func propertiesOf(setting config.Setting) []string {
	names, special := exceptions[setting.Key]
	match := kafkaName.FindStringSubmatch(setting.Help)
	if special || match == nil {
		return names
	}
	topic := kafkaconfig.Topic.Lookup(match[1])
	if topic == nil {
		return match[1:]
	}
	for _, synonym := range topic.Synonyms {
		names = append(names, synonym.Name)
	}
	return names
}

func (c *conversion) convertSettings(endpoints []endpoint) {
	for _, setting := range config.Settings() {
		names := propertiesOf(setting)
		name, text := c.file.Lookup(names...)
		if strings.HasPrefix(setting.Key, "oauth.") && names != nil {
			name, text = names[0], c.oauthValue(endpoints, names[0])
		}
		value, err := parseValue(setting.Kind, name, text)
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

// oauthValue returns a property on which all OAUTHBEARER listeners have to agree, since they share [oauth].
func (c *conversion) oauthValue(endpoints []endpoint, name string) string {
	var values []string
	for _, one := range endpoints {
		if !one.controller && slices.Contains(one.mechanisms, config.OAuthBearer) {
			values = append(values, c.file.Get(one.prefix()+"oauthbearer."+name, one.prefix()+name, name))
		}
	}
	if values = slices.Compact(values); len(values) > 1 {
		c.refuse(name, "differs between listeners, but all listeners accept the same tokens here")
	}
	return cmp.Or(values...)
}

// parseValue converts the text of a property to a value of a config.Setting's kind.
func parseValue(kind, name, text string) (any, error) {
	switch lower := strings.ToLower(text); {
	case strings.HasSuffix(name, ".url") && strings.HasPrefix(text, "file:/"):
		return "/" + strings.TrimLeft(text[len("file:"):], "/"), nil
	case kind == "text":
		return text, nil
	case kind == "switch" && lower != "true" && lower != "false":
		return nil, errors.New("is neither true nor false")
	case name == kafkaconfig.DeleteTopics: // The setting says the opposite.
		return lower == "false", nil
	case kind == "switch":
		return lower == "true", nil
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

// timeUnits has the suffixes of a unit in the name of a property and in a duration, the largest unit first.
var timeUnits = []struct {
	property, duration string
	length             time.Duration
}{
	{".days", "d", 24 * time.Hour}, {".hours", "h", time.Hour}, {".minutes", "m", time.Minute},
	{".seconds", "s", time.Second},
}

func formatDuration(count int64, property string) string {
	length := time.Millisecond
	for _, unit := range timeUnits {
		if strings.HasSuffix(property, unit.property) {
			length = unit.length
		}
	}
	if count > int64(math.MaxInt64/length) { // More than 292 years is a way to write "for ever".
		return "unlimited"
	}
	length *= time.Duration(count)
	for _, unit := range timeUnits {
		if length > 0 && length%unit.length == 0 {
			return fmt.Sprintf("%d%s", length/unit.length, unit.duration)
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
var builtInAuthorizer = regexp.MustCompile(`^(org\.apache\.)?kafka\..*(Standard|Acl)Authorizer$`)

func (c *conversion) convertAccess() {
	if name, class := c.file.Lookup("authorizer.class.name"); class != "" {
		c.set("access.acls", true, name)
		c.loginCause = name
		if !builtInAuthorizer.MatchString(class) {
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
