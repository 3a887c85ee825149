package convert

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/lazy"
)

// Switch is the variable that stands for --kafka-env. Every command in a container sees it.
const Switch = "CHRONIK_KAFKA_ENV"

// Environment adds the KAFKA_ variables of source.Environ to the source, if flag or Switch asks for that. The
// warnings name the variables that are not applied. The error is a *config.Error that names those without
// which the node must not start.
func Environment(source *config.Source, flag bool) (warnings []string, err error) {
	choice := config.Variable(source.Environ, Switch)
	enabled, err := strconv.ParseBool(strings.ToLower(cmp.Or(choice, "false")))
	if err != nil {
		problem := config.Problem{Origin: "environment " + Switch, Reason: "is neither true nor false"}
		return nil, &config.Error{Problems: []config.Problem{problem}}
	}
	if enabled || flag {
		return applyEnvironment(source, "")
	}
	if problems := Unapplied(source.Environ); len(problems) > 0 && !source.Asking {
		return nil, &config.Error{Problems: problems}
	}
	if names := slices.Sorted(maps.Keys(kafkaVariables(source.Environ))); len(names) > 0 {
		warnings = []string{"Kafka's variables are NOT applied without --kafka-env or " + Switch + "=true: " +
			strings.Join(names, ", ")}
	}
	return warnings, nil
}

// Unapplied returns a problem for each KAFKA_ variable without which a node would let more clients in, or
// delete more records. It is for a start without --kafka-env, and finds none if Switch has a value.
func Unapplied(environ []string) (problems []config.Problem) {
	if config.Variable(environ, Switch) != "" {
		return nil
	}
	variables := kafkaVariables(environ)
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if guards(propertyOf(name, nil), variables[name]) {
			problems = append(problems, config.Problem{
				Origin: "environment " + name,
				Reason: "would be ignored, although it protects access or records; " + Switch + "=true applies " +
					"Kafka's variables, and " + Switch + "=false starts without them",
			})
		}
	}
	return problems
}

// applyEnvironment looks for all files below root, which is empty outside of tests.
func applyEnvironment(source *config.Source, root string) ([]string, error) {
	env := &environment{root: root, values: map[string]string{}, variables: map[string]string{}}
	c := conversion{env: env, file: properties.New(env.values), settings: table{}, origins: map[string]string{}}
	c.native, _, _ = config.Load(*source) // It may be incomplete by itself. The caller loads the whole.
	c.readVariables(kafkaVariables(source.Environ))
	env.jaasFile = c.otherJAASFile(source.Environ)
	for _, name := range javaOptionVariables {
		env.javaOptions += config.Variable(source.Environ, name) + " "
	}
	env.javaOptions = strings.Join(strings.Fields(env.javaOptions+env.values["opts"]), " ")
	c.applyImageDefaults()
	c.chooseDataDir(source)
	endpoints := c.convert()
	if len(c.problems) == 0 {
		c.checkIgnored(endpoints)
		if c.file.Get("listeners", "port", "host.name") == "" && endpoints[0].security == "plaintext" {
			c.listeners = nil // Kafka's default listener is the node's, which other sources may replace.
		}
	}
	problems := c.merge(source)
	if len(problems) == 0 && c.loginCause != "" {
		merged, _, _ := config.Load(*source) // merge has found no problem.
		c.settleLogins(&merged, endpoints, source.Asking)
		problems = c.merge(source)
	}
	if len(problems) > 0 {
		return nil, &config.Error{Problems: problems}
	}
	return env.warnings, nil
}

// dispensable matches the settings that keep their defaults if Kafka's value is out of their range.
var dispensable = lazy.Regexp(`^(limits\.|log\.(compaction|index)_)`)

// merge puts the result into the source, and returns the problems of the whole with their variables.
func (c *conversion) merge(source *config.Source) (problems []config.Problem) {
	for _, finding := range slices.Concat(c.problems, c.ToDo) {
		problems = append(problems, config.Problem{Origin: c.env.origin(finding.Property), Reason: finding.Text})
	}
	if len(problems) > 0 {
		return problems
	}
	source.Converted = c.values()
	values, _, err := config.InForce(*source)
	if refused, is := errors.AsType[*config.Error](err); is {
		lists := map[string]string{"listeners": "listeners", "peers": votersProperty}
		for i, problem := range refused.Problems {
			property := c.origins[problem.Key]
			if property != "" && dispensable().MatchString(problem.Key) {
				c.env.warn(property, "it is ignored: %s: %s", problem.Key, problem.Reason)
				delete(c.settings, problem.Key)
				delete(c.origins, problem.Key)
				return c.merge(source)
			}
			list, _, _ := strings.Cut(problem.Key, ".")
			if property = cmp.Or(property, lists[list]); problem.Origin == "" && c.env.values[property] != "" {
				refused.Problems[i].Origin = c.env.origin(property)
			}
		}
		return refused.Problems
	}
	for _, value := range values {
		if property := c.origins[value.Key]; property != "" && value.Origin != c.env.origin(property) {
			c.env.warn(property, "%s overrides it for %s", value.Origin, value.Key)
		}
		if value.Key == "bind.kafka" && value.Text != config.Off && len(c.listeners) > 0 {
			c.env.warn("listeners", "%s adds a listener without TLS or SASL at %s", value.Origin, value.Text)
		}
	}
	return nil
}

func (c *conversion) values() (values []config.Value) {
	add := func(key, text, property string) {
		values = append(values, config.Value{Key: key, Text: text, Origin: c.env.origin(property)})
	}
	for _, key := range slices.Sorted(maps.Keys(c.settings)) {
		add(key, fmt.Sprint(c.settings[key]), c.origins[key])
	}
	for _, listener := range c.listeners {
		add("listeners", listener.inline(), "listeners")
	}
	for _, peer := range c.peers {
		add("peers", peer.inline(), votersProperty)
	}
	return values
}

// inline returns the table as an inline table of TOML.
func (t table) inline() string {
	var lines strings.Builder
	t.write(&lines, slices.Sorted(maps.Keys(t))...)
	return "{" + strings.ReplaceAll(strings.TrimSpace(lines.String()), "\n", ", ") + "}"
}
