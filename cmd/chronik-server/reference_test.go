package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/completion"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/tests/harness/page"
)

func parserOf(t *testing.T) *kong.Kong {
	t.Helper()
	return newParser(&commandLine{}, kong.Exit(func(int) {}))
}

// The page of commands is what the program knows.
func TestThePageOfCommandsIsComplete(t *testing.T) {
	var b strings.Builder
	root := parserOf(t).Model.Node
	fmt.Fprintf(&b, "Flags of every command:\n\n%s", flagsOf(root))
	fmt.Fprintf(&b, "\nFlags of the commands that ask a cluster, marked with *:\n\n%s", tableOf(whereFlags(t)))
	fmt.Fprintf(&b, "\nFurther flags of `schema`, `read`, `write`, `copy` and `profile add`:\n\n%s", tableOf(sharedFlags(t, new(session.RegistryFlags))))
	for _, leaf := range root.Leaves(true) {
		var inherited []*kong.Flag
		for group := leaf.Parent; group != nil && group.Parent != nil; group = group.Parent {
			inherited = append(inherited, group.Flags...)
		}
		own, mark := slices.DeleteFunc(append(inherited, leaf.Flags...), isWhere), ""
		if len(own) < len(inherited)+len(leaf.Flags) {
			mark = " *"
		}
		fmt.Fprintf(&b, "\n## `%s`%s\n\n%s\n", usage(leaf), mark, leaf.Help)
		if len(leaf.Aliases) > 0 {
			fmt.Fprintf(&b, "Also: `%s`.\n", strings.Join(leaf.Aliases, "`, `"))
		}
		if shown := tableOf(own); shown != "" {
			b.WriteString("\n" + shown)
		}
	}
	page.Compare(t, "../../docs/reference/commands.md", "commands", b.String())
}

func isWhere(flag *kong.Flag) bool {
	return flag.Group != nil && (flag.Group.Key == session.Group || flag.Group.Key == session.RegistryGroup)
}

// whereFlags are the flags that all commands in sessions share.
func whereFlags(t *testing.T) []*kong.Flag { return sharedFlags(t, new(session.Flags)) }

// sharedFlags returns the flags of a struct that several commands embed.
func sharedFlags(t *testing.T, embedded any) []*kong.Flag {
	t.Helper()
	parser, err := kong.New(embedded, whereGroup)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(parser.Model.Flags, func(flag *kong.Flag) bool { return !isWhere(flag) })
}

// usage is how a command is typed, without its flags.
func usage(leaf *kong.Node) string {
	words := []string{leaf.Name}
	for group := leaf.Parent; group != nil && group.Parent != nil; group = group.Parent {
		words = append([]string{group.Name}, words...)
	}
	for _, argument := range leaf.Positional {
		if !argument.Tag.Hidden {
			words = append(words, strings.ToUpper(argument.Name))
		}
	}
	return strings.Join(words, " ")
}

func flagsOf(node *kong.Node) string { return tableOf(node.Flags) }

func tableOf(flags []*kong.Flag) string {
	var b strings.Builder
	for _, flag := range flags {
		if flag.Name == "help" {
			continue
		}
		name := "`--" + flag.Name
		if !flag.IsBool() {
			name += " " + strings.ReplaceAll(flag.FormatPlaceHolder(), "|", "\\|")
		}
		name += "`"
		for _, other := range completion.Spellings(flag)[1:] {
			name += ", `" + other + "`"
		}
		if flag.Required {
			name += ", needed"
		}
		fmt.Fprintf(&b, "| %s | %s |\n", name, flag.Help)
	}
	if b.Len() == 0 {
		return ""
	}
	return "| flag | does |\n| --- | --- |\n" + b.String()
}

// typed finds command lines of the program in documents, after a prompt or in a code block.
var typed = regexp.MustCompile("(?m)^ *(?:node-[0-9]\\$ |\\$ )?(?:bin/)?chronik-server ([^#`|>&\\n]*)")

// What the documents tell people to type is understood.
func TestCommandsInDocumentsAreUnderstood(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, name := range append(pages, "../../README.md", "../../tests/cluster/README.md") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range typed.FindAllStringSubmatch(string(text), -1) {
			count++
			parser := parserOf(t)
			if _, err := parser.Parse(completion.FlagsFirst(parser.Model.Node, strings.Fields(match[1]))); err != nil {
				t.Errorf("%s: chronik-server %s: %v", name, match[1], err)
			}
		}
	}
	if count < 20 {
		t.Errorf("found %d commands in the documents, want at least 20: does the expression still fit?", count)
	}
}
