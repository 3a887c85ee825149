package main

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"
)

// helpSections sorts all top-level commands by subject, so that the first help fits 24 lines of 80 columns.
var helpSections = []struct{ title, commands string }{
	{"Run a node", "start init dev config"},
	{"Topics and records", "topic read write copy schema"},
	{"Applications", "group queue transaction client"},
	{"Access", "user acl role tenant quota cert"},
	{"Cluster", "cluster disk storage recover kubernetes"},
	{"Copies of data", "backup restore encryption mirror import"},
	{"Test and debug", "chaos ping bench debug tree fault"},
	{"This program", "profile completion version help"},
}

// printHelp implements kong.HelpPrinter. The examples of a command come last, where a terminal still shows
// them after a long list of flags.
func printHelp(options kong.HelpOptions, c *kong.Context) error {
	command := c.Selected()
	if command == nil {
		_, err := fmt.Fprint(c.Stdout, overview(c.Model))
		return err
	}
	if err := kong.DefaultHelpPrinter(options, c); err != nil {
		return err
	}
	_, err := fmt.Fprint(c.Stdout, formatExamples(c.Model, pathOf(command)))
	return err
}

// overview returns the help of the program itself.
func overview(program *kong.Application) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s%s\n\n", program.Name, program.Summary())
	b.WriteString("A Kafka-compatible broker, and the tool to manage it.\n\nCommands:\n")
	for _, section := range helpSections {
		fmt.Fprintf(&b, "  %-21s%s\n", section.title, strings.ReplaceAll(section.commands, " ", ", "))
	}
	b.WriteString(formatExamples(program, ""))
	fmt.Fprintf(&b, "\nRun \"%s <command> --help\" for its subcommands, flags and examples.\n", program.Name)
	fmt.Fprintf(&b, "Run \"%s --help-all\" for all subcommands and the common flags.\n", program.Name)
	return b.String()
}

// formatExamples returns the examples of the command with this path, or "" if it has none.
func formatExamples(program *kong.Application, path string) string {
	if len(examples[path]) == 0 {
		return ""
	}
	prefix := "\n  " + program.Name + " "
	return "\nExamples:" + prefix + strings.Join(examples[path], prefix) + "\n"
}

// fullHelpFlag is like --help, but lists every subcommand in the place of the overview.
type fullHelpFlag bool

// BeforeReset is called by the parser if the flag is given.
func (fullHelpFlag) BeforeReset(c *kong.Context) error {
	options := kong.HelpOptions{ValueFormatter: kong.DefaultHelpValueFormatter}
	if err := kong.DefaultHelpPrinter(options, c); err != nil {
		return err
	}
	c.Exit(exitOK)
	return nil
}
