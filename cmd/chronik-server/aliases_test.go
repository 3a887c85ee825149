package main

import (
	"reflect"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/completion"
)

// An alias parses like the name that the help shows, also between arguments, which are reordered first.
func TestAliasesParseLikeTheirNames(t *testing.T) {
	parse := func(text string) (line commandLine, command string) {
		parser := kong.Must(&line, whereGroup)
		parsed, err := parser.Parse(completion.FlagsFirst(parser.Model.Node, strings.Fields(text)))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		return line, parsed.Command()
	}
	for _, test := range []struct{ line, name, alias string }{
		{"topic create orders NAME 3 retention.ms=1h", "--replication-factor", "--copies"},
		{"bench NAME 3 --partitions 2", "--replication-factor", "--copies"},
		{"import NAME 3 --from old.example", "--replication-factor", "--copies"},
		{"cluster ready NAME --wait 1s", "--replicas", "--copies"},
		{"cluster remove-node NAME 3", "--fewer-replicas", "--fewer-copies"},
		{"cluster NAME --within 1m", "add-replicas", "raise-copies"},
		{"cluster NAME --without 3", "bootstrap", "found"},
	} {
		want, wantCommand := parse(strings.Replace(test.line, "NAME", test.name, 1))
		got, gotCommand := parse(strings.Replace(test.line, "NAME", test.alias, 1))
		if gotCommand != wantCommand || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %s does not parse like %s", test.line, test.alias, test.name)
		}
	}
}
