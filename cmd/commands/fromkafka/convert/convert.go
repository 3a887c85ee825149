package convert

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/lazy"
)

// table is a TOML table whose keys may be dotted.
type table map[string]any

// Report is the result of the conversion of a file.
type Report struct {
	Configuration string    `json:"configuration"`
	ToDo          []Finding `json:"to_do"`
	NoCounterpart []Finding `json:"no_counterpart"`
}

// Finding is a remark about a property.
type Finding struct {
	Property string `json:"property"`
	Text     string `json:"text"`
}

// conversion is the state while the properties of one broker are converted.
type conversion struct {
	Report
	file             *properties.File
	settings         table
	origins          map[string]string // It has the property from which each setting has come.
	listeners, peers []table
	problems         []Finding
	loginCause       string // It is the property that turns on authentication or ACLs, if any.

	// jaas has the sections of the JAAS file that belongs to a converted file.
	jaas map[string][]properties.LoginModule

	env    *environment  // It is nil if a file is converted.
	native config.Config // It is what the node's other sources say, and empty if a file is converted.
}

// File converts a server.properties. jaas has the sections of the broker's JAAS file, and may be nil. check
// returns the reasons for which a node would refuse the result.
func File(
	file *properties.File, jaas map[string][]properties.LoginModule, check func(config.Config) []string,
) (Report, error) {
	c := conversion{file: file, jaas: jaas, settings: table{}, origins: map[string]string{}}
	c.ToDo, c.NoCounterpart = []Finding{}, []Finding{}
	known := func(name string) bool { return kafkaconfig.Broker.Lookup(name) != nil }
	if !slices.ContainsFunc(file.Unused(), known) || len(file.Servers()) > 0 {
		return Report{}, errors.New("is not the configuration of a Kafka broker")
	}
	c.suggestDataDir()
	if c.convert(); len(c.problems) == 0 {
		c.listUnused()
		c.validate(check)
	}
	var failures []error
	for _, problem := range c.problems {
		failures = append(failures, fmt.Errorf("%s: %s", problem.Property, problem.Text))
	}
	return c.Report, errors.Join(failures...)
}

// convert does what files and environments have in common, and returns the broker's listeners.
func (c *conversion) convert() []endpoint {
	if strings.EqualFold(c.file.Get("process.roles"), "controller") {
		c.refuse("process.roles", "no node is only a controller here; keep only the brokers")
		return nil
	}
	endpoints := c.readEndpoints()
	c.convertSettings(endpoints)
	c.convertAccess()
	c.convertKerberos(endpoints)
	if len(c.problems) == 0 {
		c.convertQuorum(endpoints)
		c.convertListeners(endpoints)
		c.keepPlaintextQuorum()
	}
	return endpoints
}

func (c *conversion) set(key string, value any, property string) {
	c.settings[key], c.origins[key] = value, property
}

// task records what the operator has to do before the result is equivalent. No node starts from an
// environment that has a task.
func (c *conversion) task(property, format string, values ...any) {
	if task := (Finding{property, fmt.Sprintf(format, values...)}); !slices.Contains(c.ToDo, task) {
		c.ToDo = append(c.ToDo, task)
	}
}

// remind records a task that only the conversion of a file leaves.
func (c *conversion) remind(property, text string) {
	if c.env == nil {
		c.task(property, "%s", text)
	}
}

func (c *conversion) refuse(property, format string, values ...any) {
	c.problems = append(c.problems, Finding{property, fmt.Sprintf(format, values...)})
}

// protective matches the properties whose loss may let clients do more than before.
var protective = lazy.Regexp(
	`(^|\.)(ssl|sasl|security|principal|authorizer|delegation|policy\.class|reauth)\.`)

// listUnused accounts for the remaining properties. It prints none of their values, which may be secret.
func (c *conversion) listUnused() {
	for _, name := range c.file.Unused() {
		definition := kafkaconfig.Broker.Lookup(name)
		active := definition != nil && definition.Effect == kafkaconfig.Active
		one := Finding{name, "There is no such setting."}
		switch {
		case active && strings.EqualFold(definition.Default, c.file.Get(name)):
			one.Text = "This value is the default."
		case strings.HasSuffix(name, "sasl.jaas.config"):
			one.Text = "Users are stored in the cluster."
		case strings.HasPrefix(name, "zookeeper."):
			one.Text = "There is no ZooKeeper."
		case strings.Contains(name, "sasl.kerberos.") && !strings.HasSuffix(name, rulesProperty):
			one.Text = "Nodes do not log in to each other with Kerberos."
		case protective().MatchString(name):
			one.Text = "This security setting is NOT applied; check that you can do without it."
			c.ToDo = append(c.ToDo, one)
		case active && definition.Dynamic:
			c.task(name, "Set it on the running cluster, before any import: kafka-configs.sh --alter "+
				"--entity-type brokers --entity-default --add-config %s=VALUE", name)
			continue
		case definition != nil && !active:
			one.Text = definition.Documentation()
		}
		c.NoCounterpart = append(c.NoCounterpart, one)
	}
}

// essential matches the settings whose defaults would weaken security, delete records or change the node.
var essential = lazy.Regexp(`^(access\.|oauth\.|kerberos\.|log\.retention_(time|bytes)|node_id)`)

// validate loads the result as a node would. A refused setting becomes a task, unless it is essential.
func (c *conversion) validate(check func(config.Config) []string) {
	c.Configuration = c.render()
	loaded, notes, err := config.Load(config.Source{Path: "result", Text: []byte(c.Configuration)})
	if refused, is := errors.AsType[*config.Error](err); is {
		key, reason := refused.Problems[0].Key, refused.Problems[0].Reason
		property, converted := c.origins[key]
		if !converted || essential().MatchString(key) {
			c.refuse(cmp.Or(property, key), "%s", reason)
			return
		}
		c.task(property, "%s = %v was left out: %s.", key, c.settings[key], reason)
		delete(c.settings, key)
		delete(c.origins, key)
		c.validate(check)
		return
	}
	for _, reason := range check(loaded) {
		c.refuse("the result", "%s", reason)
	}
	for _, exposure := range loaded.Exposures() {
		notes = append(notes, exposure.Key+" "+exposure.Reason)
	}
	for _, note := range notes {
		c.task("the result", "%s.", note)
	}
}

func (c *conversion) render() string {
	var text strings.Builder
	for _, one := range config.Settings() {
		c.settings.write(&text, one.Key)
	}
	for _, one := range c.listeners {
		text.WriteString("\n[[listeners]]\n")
		one.write(&text, "name", "bind", "advertise", "sasl",
			"tls.cert", "tls.clients", "tls.ca", "tls.names")
	}
	for _, one := range c.peers {
		text.WriteString("\n[[peers]]\n")
		one.write(&text, "id", "kafka", "raft")
	}
	return text.String()
}

// write prints those of the keys that have a value.
func (t table) write(text *strings.Builder, keys ...string) {
	for _, key := range keys {
		if t[key] != nil && t[key] != "" {
			line, _ := toml.Marshal(table{"v": t[key]}) // Text, numbers and lists can always be encoded.
			text.WriteString(key + strings.TrimPrefix(string(line), "v"))
		}
	}
}
