package main

import (
	"bytes"
	"testing"

	"github.com/alecthomas/kong"
)

func TestTheParserOfOneCommandHasTheSameHelpAsThatOfAll(t *testing.T) {
	help := func(command string, options ...kong.Option) (text string, commands int) {
		var out bytes.Buffer
		parser := newParser(new(commandLine), append(options, kong.Writers(&out, &out), kong.Exit(func(int) {}))...)
		_, _ = parser.Parse([]string{command, "--help"}) // It goes on after the help, and misses arguments.
		return out.String(), len(parser.Model.Children)
	}
	for _, command := range newParser(new(commandLine)).Model.Children {
		want, all := help(command.Name)
		got, built := help(command.Name, onlyChosenCommand([]string{"-d", "data", command.Name}))
		if needsAll := command.Name == "help" || command.Name == "completion"; got != want ||
			needsAll && built != all || !needsAll && built != 1 {
			t.Errorf("%s: got %d commands and\n%s\nwant\n%s", command.Name, built, got, want)
		}
	}
}
