package completion

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/schema"
)

// cursor is where on a command line the next word goes.
type cursor struct {
	node      *kong.Node
	arguments int        // number of positional arguments so far
	flag      *kong.Flag // that waits for its value
	onlyArgs  bool       // behind --
	where     []string   // the flags that say where the cluster is, as they were typed
	unknown   string     // It is the last word that was neither a command nor a flag, without any value.
}

// walk follows words through the command tree. It skips unknown words, since the line is incomplete.
func walk(root *kong.Node, words []string) cursor {
	at := cursor{node: root}
	for _, word := range words {
		at.step(word)
	}
	return at
}

func (at *cursor) step(word string) {
	switch {
	case at.flag != nil:
		at.keep(at.flag, word)
		at.flag = nil
	case at.onlyArgs:
		at.arguments++
	case word == "--":
		at.onlyArgs = true
	case at.isNegativeValue(word):
		at.arguments++
	case len(word) > 1 && word[0] == '-':
		at.takeFlag(word)
	case at.isHelp(word):
	case len(at.node.Children) == 0:
		at.arguments++
	case find(at.node, word) != nil:
		at.node = find(at.node, word)
	default:
		at.arguments++
		at.unknown = word
	}
}

// isNegativeValue reports whether the word is a number such as -1 in the place of an argument named value.
func (at *cursor) isNegativeValue(word string) bool {
	return len(word) > 1 && strings.TrimRight(word, "0123456789") == "-" &&
		at.arguments < len(at.node.Positional) && at.node.Positional[at.arguments].Name == "value"
}

// isHelp reports whether the word is help in the place of a command, where it means --help.
func (at *cursor) isHelp(word string) bool {
	return word == "help" && at.flag == nil && !at.onlyArgs && len(at.node.Children) > 0
}

// FirstUnknown returns the first unknown command or flag, or "", and the command that the words before it
// select.
func FirstUnknown(root *kong.Node, words []string) (command *kong.Node, unknown string) {
	at := cursor{node: root}
	for i := 0; i < len(words) && at.unknown == ""; i++ {
		at.step(words[i])
	}
	return at.node, at.unknown
}

// Spellings returns all ways to write a flag, its name first.
func Spellings(flag *kong.Flag) []string {
	all := []string{"--" + flag.Name}
	if flag.Short != 0 {
		all = append(all, "-"+string(flag.Short))
	}
	for _, alias := range flag.Aliases {
		all = append(all, strings.Repeat("-", min(len(alias), 2))+alias)
	}
	return all
}

// FlagsFirst moves a command's flags before its positional arguments. kong needs those arguments to be
// adjacent, and would reject the last word of "topic set orders -p 3 retention.ms=1h".
func FlagsFirst(root *kong.Node, words []string) []string {
	at := cursor{node: root}
	var commands, flags, arguments []string
	for _, word := range words {
		before := at
		at.step(word)
		switch {
		case before.isHelp(word):
			flags = append(flags, "--help")
		case at.node != before.node:
			commands, flags = append(append(commands, flags...), word), nil
		case at.arguments > before.arguments:
			arguments = append(arguments, word)
		case at.onlyArgs && !before.onlyArgs: // it goes before all arguments
		default:
			flags = append(flags, word)
		}
	}
	looksLikeFlag := func(word string) bool { return len(word) > 1 && word[0] == '-' }
	if at.onlyArgs || slices.ContainsFunc(arguments, looksLikeFlag) {
		flags = append(flags, "--")
	}
	return slices.Concat(commands, flags, arguments)
}

func find(node *kong.Node, name string) *kong.Node {
	for _, child := range node.Children {
		if child.Name == name || slices.Contains(child.Aliases, name) {
			return child
		}
	}
	return nil
}

// takeFlag reads --name, --name=value, -n, -nvalue or several in one: -fn.
func (at *cursor) takeFlag(word string) {
	for len(word) > 2 && word[1] != '-' {
		if first := at.find(word[:2]); first == nil || !first.IsBool() {
			break
		}
		word = "-" + word[2:]
	}
	name, value, hasValue := strings.Cut(word, "=")
	if !strings.HasPrefix(word, "--") {
		name, value = word[:2], strings.TrimPrefix(word[2:], "=")
		hasValue = len(word) > 2
	}
	flag := at.find(name)
	switch {
	case flag == nil:
		at.unknown = name
	case hasValue:
		at.keep(flag, value)
	case flag.IsBool():
		at.keep(flag, "true")
	default:
		at.flag = flag
	}
}

// find returns the flag that is written --name or -n here.
func (at *cursor) find(written string) *kong.Flag {
	for _, flag := range slices.Concat(at.node.AllFlags(false)...) {
		if slices.Contains(Spellings(flag), written) {
			return flag
		}
	}
	return nil
}

// keep remembers a flag that says where the cluster is.
func (at *cursor) keep(flag *kong.Flag, value string) {
	if flag.Group != nil && (flag.Group.Key == session.Group || flag.Group.Key == session.RegistryGroup) {
		at.where = append(at.where, "--"+flag.Name+"="+value)
	}
}

// takes says what the word at the cursor is, by a placeholder such as TOPIC; "" if it is no value.
func (at *cursor) takes() (kind string, enum []string) {
	if at.flag != nil && strings.HasSuffix(at.flag.Name, "profile") {
		return "PROFILE", nil
	}
	if slices.Contains(at.node.Flags, at.flag) && at.node.Parent != nil && at.node.Parent.Name == "schema" {
		if choices := schemaChoices(at.flag.PlaceHolder); choices != nil {
			return "", choices
		}
	}
	if at.flag != nil {
		return kindOf(at.flag.PlaceHolder), enumOf(at.flag.Value)
	}
	if len(at.node.Positional) == 0 {
		return "", nil
	}
	argument := at.node.Positional[min(at.arguments, len(at.node.Positional)-1)]
	if at.arguments >= len(at.node.Positional) && !argument.IsCumulative() {
		return "", nil
	}
	if placeholder := argument.Tag.PlaceHolder; placeholder != "" {
		return kindOf(placeholder), enumOf(argument)
	}
	return kindOf(argument.Name), enumOf(argument)
}

// schemaChoices returns the values for a placeholder of the schema commands. Their flags are no enumerations,
// because they accept further spellings.
func schemaChoices(placeholder string) (choices []string) {
	switch placeholder {
	case "FORMAT":
		return []string{"avro", "protobuf", "json"}
	case "LEVEL":
		for _, level := range schema.Levels {
			choices = append(choices, string(level))
		}
	}
	return choices
}

// kindOf returns the first word of a placeholder: TOPIC of "TOPIC[:PARTITIONS]".
func kindOf(placeholder string) string {
	upper := strings.ToUpper(placeholder)
	end := strings.IndexFunc(upper, func(r rune) bool { return r < 'A' || r > 'Z' })
	if end < 0 {
		return upper
	}
	return upper[:end]
}

func enumOf(value *kong.Value) []string {
	if value.Enum == "" {
		return nil
	}
	return strings.Split(value.Enum, ",")
}
