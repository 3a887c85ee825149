package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/completion"
)

func TestTheFirstHelpIsOneScreenWithAllCommandsAndThreeExamples(t *testing.T) {
	help := shell{t: t}.run(exitOK, "--help")
	lines := strings.Split(strings.TrimSpace(help), "\n")
	if len(lines) > 23 || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 80 }) ||
		strings.Count(help, "\n  chronik-server ") != 3 {
		t.Errorf("got this help, want three examples and room for a prompt in 24 lines of 80 columns:\n%s", help)
	}
	var listed, commands []string
	for _, section := range helpSections {
		listed = append(listed, strings.Fields(section.commands)...)
	}
	for _, command := range parserOf(t).Model.Children {
		commands = append(commands, command.Name)
	}
	slices.Sort(listed)
	if slices.Sort(commands); !slices.Equal(listed, commands) {
		t.Errorf("got %q in helpSections, want %q", listed, commands)
	}
}

func TestEachGroupHasItsCommandsAndExamplesInItsHelp(t *testing.T) {
	unwrapped := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	all := unwrapped(shell{t: t}.run(exitOK, "--help-all", "--data-dir", "--log-level", "--version", "CHRONIK_*"))
	var check func(group *kong.Node)
	check = func(group *kong.Node) {
		help := unwrapped(shell{t: t}.run(exitOK, pathOf(group)+" --help", "Examples:"))
		for _, command := range group.Children {
			if len(command.Children) > 0 {
				check(command)
			} else if expect(t, all, command.Summary(), command.Help); group.Parent != nil {
				expect(t, help, command.Summary(), command.Help)
			}
		}
	}
	check(parserOf(t).Model.Node)
}

func TestTheExamplesOfTheHelpAreUnderstood(t *testing.T) {
	for path, lines := range examples {
		shell{t: t}.run(exitOK, path+" --help", lines...)
		for _, line := range lines {
			parser := parserOf(t)
			words := strings.Fields(strings.ReplaceAll(line, "'", ""))
			if _, err := parser.Parse(completion.FlagsFirst(parser.Model.Node, words)); err != nil {
				t.Errorf("%s: %v", line, err)
			}
			if width := len("  chronik-server " + line); width > 80 {
				t.Errorf("%s: got %d columns, want at most 80", line, width)
			}
		}
	}
}
