package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

const (
	flagsFile    = "flags.txt"
	settingsFile = "settings.txt"
	tablesFile   = "tables.txt"
)

// Every command keeps its flags and arguments, and every setting its names and its default.
func TestCommandsAndSettingsAreCompatible(t *testing.T) {
	t.Parallel()
	declared := probe(t)
	addDefaults(t, declared.Settings, "default")
	addDefaults(t, declared.Settings, "default in a cluster of three", "CHRONIK_NODE_ID=1",
		"CHRONIK_CLUSTER_PEERS=a.example:9192:9291:5101,b.example:9192:9291:5101,c.example:9192:9291:5101")
	expandAliases(declared.Commands)
	compare(t, flagsFile, declared.Commands)
	compare(t, settingsFile, declared.Settings)
	compare(t, tablesFile, declared.Tables)
}

// expandAliases repeats the facts of each flag and command under its aliases, so that a released name may become
// the alias of a new one.
func expandAliases(commands baseline) {
	for command, facts := range maps.Clone(commands) {
		facts = slices.Clone(facts) // add may write to the original.
		aliases := map[string]string{}
		for _, fact := range facts {
			if name, alias, found := strings.Cut(fact, " has the alias "); found {
				aliases[alias] = name
			}
		}
		for alias, name := range aliases {
			for _, fact := range facts {
				if rest, found := strings.CutPrefix(fact, name+" "); found && !strings.HasPrefix(rest, "has the alias ") {
					commands.add(command, alias+" "+rest)
				}
			}
		}
		for alias, name := range aliases {
			if words := strings.Fields(command); slices.Contains(words, name) {
				words[slices.Index(words, name)] = alias
				commands.add(strings.Join(words, " "), commands[command]...)
			}
		}
	}
}

// declarations are what the parsers of the command line and of the configuration accept.
type declarations struct{ Commands, Settings, Tables baseline }

// probe builds the server with testdata/probe.go, and asks it for its declarations.
func probe(t *testing.T) (declared declarations) {
	t.Helper()
	program := buildWith(t, *tree, "cmd/chronik-server/released_probe.go", readFile(t, "testdata/probe.go"))
	if err := json.Unmarshal(mustExecute(t, program, nil), &declared); err != nil {
		t.Fatal(err)
	}
	for _, one := range []baseline{declared.Commands, declared.Settings, declared.Tables} {
		for subject := range one {
			one.add(subject) // This sorts the facts.
		}
	}
	return declared
}

// addDefaults adds the values that the server would start with. Some defaults are computed from other settings.
// No node is started, and no address is contacted.
func addDefaults(t *testing.T, settings baseline, title string, environment ...string) {
	t.Helper()
	var values []struct{ Key, Value string }
	if err := json.Unmarshal(mustExecute(t, *server, environment, "config", "show", "--json"), &values); err != nil {
		t.Fatal(err)
	}
	for _, one := range values {
		if _, declared := settings[one.Key]; declared {
			settings.add(one.Key, fmt.Sprintf("%s %q", title, one.Value))
		}
	}
}
