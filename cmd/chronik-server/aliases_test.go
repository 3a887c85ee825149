//test:race

package main

import (
	"reflect"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/cmd/commands/completion"
)

// An alias parses like the name that the help shows, also between arguments, which are reordered first.
func TestAliasesParseLikeTheirNames(t *testing.T) {
	parse := func(text string) (line commandLine, command string) {
		parser := newParser(&line)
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
		{"NAME orders", "write", "produce"},
		{"NAME orders", "read", "consume"},
		{"topic NAME orders", "show", "describe"},
		{"group NAME billing", "show", "describe"},
		{"config NAME", "show", "describe"},
		{"topic show a NAME h:1 b", "--server", "--bootstrap-server"},
		{"topic show a NAME h:1 b", "--server", "-b"},
		{"read orders NAME file", "--command-config", "--consumer.config"},
		{"cluster automatic-moves NAME", "off", "OFF"},
		{"import --without=NAME", "acls,groups", "ACLs,Groups"},
		{"cluster NAME --without 3", "bootstrap", "found"},
	} {
		want, wantCommand := parse(strings.Replace(test.line, "NAME", test.name, 1))
		got, gotCommand := parse(strings.Replace(test.line, "NAME", test.alias, 1))
		if gotCommand != wantCommand || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %s does not parse like %s", test.line, test.alias, test.name)
		}
	}
}
