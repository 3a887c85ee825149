package config

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/chronik-go/chronik/internal/textfile"
)

// tomlFile applies the keys of one TOML text to a Config. It walks the syntax tree rather than decoding
// into the struct, so that every value goes through the same setter as those of the environment and the
// command line, and every problem knows its line.
type tomlFile struct {
	name     string
	parser   unstable.Parser
	config   *Config
	problems *problems
	origins  origins
	secrets  []secretPlace // those that the text has given so far

	unnumbered bool // The text is not that of a file, so its origins have no line.
}

// apply reads the text. Wrong syntax is one problem and nothing of the file is used then.
func (f *tomlFile) apply(text []byte) {
	text, err := textfile.DecodeUTF8(text)
	if err != nil {
		f.problems.add(f.name, "", err.Error())
		return
	}
	if !bytes.Contains(text, []byte("\n")) { // TOML does not know CR as a line end.
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	// The library's own decoder first: it knows all of TOML's rules, such as keys given twice.
	if err := toml.Unmarshal(text, &map[string]any{}); err != nil {
		origin, line := f.syntaxOrigin(err, text)
		reason := strings.TrimPrefix(err.Error(), "toml: ")
		if cause := describeTypographic(line); cause != "" {
			reason = cause
		}
		f.problems.add(origin, "", reason)
		return
	}
	f.parser.Reset(text)
	table, known := "", true
	for f.parser.NextExpression() && !f.problems.full() {
		node := f.parser.Expression()
		switch node.Kind {
		case unstable.Table, unstable.ArrayTable:
			table, known = f.enter(node)
		case unstable.KeyValue:
			if known { // the header of an unknown table is reported once, not again for each key
				f.keyValue(table, node)
			}
		}
	}
	if err := f.parser.Error(); err != nil {
		f.problems.add(f.name, "", err.Error())
	}
}

// syntaxOrigin returns where the syntax is wrong, and the line.
func (f *tomlFile) syntaxOrigin(err error, text []byte) (origin, line string) {
	var decode *toml.DecodeError
	if !errors.As(err, &decode) {
		return f.name, ""
	}
	number, _ := decode.Position()
	if lines := strings.Split(string(text), "\n"); number > 0 && number <= len(lines) {
		line = lines[number-1]
	}
	return fmt.Sprintf("%s:%d", f.name, number), line
}

// enter handles a table's header and returns the prefix of the keys below it, and whether there is such a
// table.
func (f *tomlFile) enter(node *unstable.Node) (prefix string, known bool) {
	name := keyOf(node)
	if list, rest := listOf(name); list != "" {
		return name + ".", f.enterList(node, list, rest)
	}
	switch {
	case node.Kind == unstable.ArrayTable:
		f.problems.add(f.origin(node), name, "is not a list; write ["+name+"]")
	case isTable(name):
		return name + ".", true
	default:
		f.unknown(node, name)
	}
	return "", false
}

func (f *tomlFile) keyValue(prefix string, node *unstable.Node) {
	key, value := prefix+keyOf(node), node.Value()
	list, rest := listOf(key)
	switch {
	case list != "":
		f.listValue(node, list, rest)
	case value.Kind == unstable.InlineTable && isTable(key):
		for inner := value.Children(); inner.Next(); {
			f.keyValue(key+".", inner.Node())
		}
	case !f.secret(node, "", key):
		f.leaf(key, node)
	}
}

func (f *tomlFile) leaf(key string, node *unstable.Node) {
	s, found := find(key)
	switch {
	case found:
	case isTable(key):
		f.problems.add(f.origin(node), key, "is a table; write ["+key+"]")
		return
	default:
		f.unknown(node, key)
		return
	}
	value := node.Value()
	if s.isPaths && value.Kind == unstable.Array {
		f.paths(s, node)
		return
	}
	if !fits(s.Kind, value.Kind) && !(s.isSwitch && value.Kind == unstable.Bool) {
		given := strings.ToLower(value.Kind.String())
		f.problems.add(f.origin(node), key, fmt.Sprintf("takes a %s, not a TOML %s", s.Kind, given))
		return
	}
	f.origins.add(s.Key, f.origin(node))
	if err := s.set(f.config, string(value.Data)); err != nil {
		f.problems.add(f.origin(node), key, err.Error())
	}
}

// paths sets a list of directories from a TOML array.
func (f *tomlFile) paths(s Setting, node *unstable.Node) {
	var paths []string
	for entries := node.Value().Children(); entries.Next(); {
		entry := entries.Node()
		if entry.Kind != unstable.String || strings.Contains(string(entry.Data), ",") {
			f.problems.add(f.origin(node), s.Key, "takes paths in quotes, each without a comma")
			return
		}
		paths = append(paths, string(entry.Data))
	}
	f.origins.add(s.Key, f.origin(node))
	if err := s.set(f.config, strings.Join(paths, ",")); err != nil {
		f.problems.add(f.origin(node), s.Key, err.Error())
	}
}

// fits reports whether a kind of setting accepts a TOML type. A size is a number of bytes or a string with a
// unit. A duration is always a string.
func fits(kind string, value unstable.Kind) bool {
	switch kind {
	case "switch":
		return value == unstable.Bool
	case "number":
		return value == unstable.Integer
	case "size":
		return value == unstable.Integer || value == unstable.String
	}
	return value == unstable.String
}

// unknown reports a key or table that does not exist, with the nearest that does.
func (f *tomlFile) unknown(node *unstable.Node, key string) {
	reason := "is not a setting"
	written := keyOf(node)
	if _, isSetting := find(written); isSetting && written != key {
		reason = fmt.Sprintf("is not a setting; the line belongs to the table [%s] above it, so move %s above "+
			"the first table of the file", strings.TrimSuffix(key, "."+written), written)
	} else if near, found := suggest(key); found {
		reason += "; did you mean " + near + "?"
	}
	f.problems.add(f.origin(node), key, reason)
}

// origin is "file:line" of the first key part below node.
func (f *tomlFile) origin(node *unstable.Node) string {
	key := node.Key()
	if f.unnumbered || !key.Next() {
		return f.name
	}
	return fmt.Sprintf("%s:%d", f.name, f.parser.Shape(f.parser.Range(key.Node().Data)).Start.Line)
}

func keyOf(node *unstable.Node) string {
	var parts []string
	for key := node.Key(); key.Next(); {
		parts = append(parts, string(key.Node().Data))
	}
	return strings.Join(parts, ".")
}

func lastPart(key string) string { return key[strings.LastIndexByte(key, '.')+1:] }

// isTable reports whether some setting's key lies below name.
func isTable(name string) bool {
	return slices.ContainsFunc(settings, func(s Setting) bool { return strings.HasPrefix(s.Key, name+".") })
}
