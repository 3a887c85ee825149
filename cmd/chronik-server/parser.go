package main

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/completion"
)

// commandAliases are the names that Kafka's tools and rpk have for commands, by name or by full path.
var commandAliases = map[string][]string{
	"show": {"describe"}, "write": {"produce"}, "read": {"consume"},
	"topic set": {"alter"}, "quota set": {"alter"}, "group seek": {"reset-offsets"},
	"cluster status": {"describe", "info", "health"}, "cluster remove-node": {"decommission"},
	"user list": {"describe"}, "quota list": {"describe"}, "acl list": {"describe"},
}

// newParser returns a parser that fills in line.
func newParser(line *commandLine, options ...kong.Option) *kong.Kong {
	parser := kong.Must(line, append(options,
		kong.Name("chronik-server"),
		kong.Description("A Kafka-compatible broker. "+
			"Settings come from a file, CHRONIK_* variables and flags, in rising precedence."),
		kong.Vars{"version": fmt.Sprint(admin.ReadBuild())},
		kong.Help(printHelp),
		whereGroup,
		kong.IgnoreFields(`^Scrub\.Config$`), // See storageCommand.
	)...)
	addSpellings(parser.Model.Node)
	return parser
}

// onlyChosenCommand makes a parser leave out all commands but the one that the arguments name, since building
// them all takes longer than the rest of a start. It leaves out nothing if the command is not spelled in
// full, or works on the whole tree of commands.
func onlyChosenCommand(args []string) kong.Option {
	for len(args) > 1 && slices.Contains([]string{"-d", "--data-dir", "-l", "--log-level"}, args[0]) {
		args = args[2:]
	}
	var others []string
	isChosen := false
	for field := range reflect.TypeFor[commandLine]().Fields() {
		if _, isCommand := field.Tag.Lookup("cmd"); !isCommand {
			continue
		}
		if len(args) > 0 && args[0] == strings.ToLower(field.Name) {
			isChosen = field.Name != "Help" && field.Name != "Completion"
		} else {
			others = append(others, field.Name)
		}
	}
	if !isChosen {
		return kong.IgnoreFields()
	}
	return kong.IgnoreFields(`^commandLine\.(` + strings.Join(others, "|") + `)$`)
}

// addSpellings gives a command and all below it their aliases, and enumerated values in any letter case. It
// also replaces the parser's errors for numbers, which name Go's types.
func addSpellings(command *kong.Node) {
	for _, alias := range slices.Concat(commandAliases[command.Name], commandAliases[pathOf(command)]) {
		if !slices.Contains(command.Aliases, alias) {
			command.Aliases = append(command.Aliases, alias)
		}
	}
	for _, value := range command.Values() {
		if decoder, expected := value.Mapper, describeNumber(value.Target.Type()); expected != "" {
			value.Mapper = kong.MapperFunc(func(c *kong.DecodeContext, target reflect.Value) error {
				given := c.Scan.Peek()
				err := decoder.Decode(c, target)
				if err != nil && given.IsValue() {
					err = fmt.Errorf("%q is not %s", given.String(), expected)
				}
				return err
			})
		} else if value.Enum != "" {
			value.Mapper = kong.MapperFunc(func(c *kong.DecodeContext, target reflect.Value) error {
				err := decoder.Decode(c, target)
				normalizeEnum(target, value.EnumSlice())
				return err
			})
		}
	}
	for _, child := range command.Children {
		addSpellings(child)
	}
}

// describeNumber says what a flag of a numeric type takes, and returns "" for other types.
func describeNumber(kind reflect.Type) string {
	if kind.Kind() == reflect.Pointer || kind.Kind() == reflect.Slice {
		kind = kind.Elem()
	}
	switch reflect.Zero(kind).Interface().(type) {
	case time.Duration:
		return "a duration such as 500ms, 30s, 5m or 2h"
	case int, int16, int32, int64, uint, uint32, uint64:
		return "a whole number, or is out of range"
	case float64:
		return "a number"
	}
	return ""
}

func normalizeEnum(target reflect.Value, choices []string) {
	switch target = reflect.Indirect(target); target.Kind() {
	case reflect.Slice:
		for i := range target.Len() {
			normalizeEnum(target.Index(i), choices)
		}
	case reflect.String:
		for _, choice := range choices {
			if strings.EqualFold(choice, strings.TrimSpace(target.String())) {
				target.SetString(choice)
			}
		}
	}
}

// checkVersionFlag refuses --version in a schema command, where users mean the version of a subject. The
// parser would print the version of the program and exit with status 0.
func checkVersionFlag(root *kong.Node, args []string) error {
	command, _ := completion.FirstUnknown(root, args)
	isVersion := func(word string) bool { return word == "-V" || strings.HasPrefix(word+"=", "--version=") }
	if strings.HasPrefix(pathOf(command), "schema ") && slices.ContainsFunc(args, isVersion) {
		return errors.New("--version is the version of this program; " +
			"show, diff and delete take the version of a subject as an argument: schema show SUBJECT 3")
	}
	return nil
}

// pathOf returns the words that select a command, such as "topic list".
func pathOf(command *kong.Node) string {
	if command.Parent == nil {
		return ""
	}
	return strings.TrimSpace(pathOf(command.Parent) + " " + command.Name)
}
