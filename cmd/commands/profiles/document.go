package profiles

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

// document is the file while it is edited. Each edit changes both the text and the decoded profiles, so that
// result can check the one against the other.
type document struct {
	*session.Profiles
	body string // It is empty or ends with a line end.
	eol  string
}

func newDocument(file *session.Profiles) *document {
	d := &document{Profiles: file, body: file.Text, eol: "\n"}
	if strings.Contains(d.body, "\r\n") {
		d.eol = "\r\n"
	}
	if d.body != "" && !strings.HasSuffix(d.body, "\n") {
		d.body += d.eol
	}
	if d.Profile == nil {
		d.Profile = map[string]session.Profile{}
	}
	return d
}

func (d *document) add(name string, profile session.Profile) {
	d.Profile[name] = profile
	text := mustEncode(map[string]any{"profile": map[string]any{name: profile}})
	if d.body != "" && !strings.HasSuffix(d.body, d.eol+d.eol) {
		d.body += d.eol
	}
	d.body += strings.ReplaceAll(strings.TrimPrefix(text, "[profile]\n"), "\n", d.eol)
}

// remove deletes the lines of a profile. Comments on lines of their own stay.
func (d *document) remove(name string) {
	delete(d.Profile, name)
	for _, one := range slices.Backward(d.statements()) {
		if len(one.key) > 1 && one.key[1] == name {
			begin := strings.LastIndexByte(d.body[:one.begin], '\n') + 1
			_, rest, _ := strings.Cut(d.body[one.end:], "\n")
			d.body = d.body[:begin] + rest
		}
	}
}

// use sets the default profile, or none if the name is empty.
func (d *document) use(name string) {
	d.Use = name
	line := strings.TrimSpace(mustEncode(map[string]any{"use": name}))
	for _, one := range d.statements() {
		if strings.EqualFold(one.key[0], "use") {
			d.body = d.body[:one.begin] + line + d.body[one.end:]
			return
		}
	}
	d.body = line + d.eol + d.eol + d.body
}

// result returns the edited file, unless its text means anything else than was intended.
func (d *document) result() (*session.Profiles, error) {
	got, err := session.ParseProfiles(d.Path, d.body)
	same := func(a, b session.Profile) bool { return reflect.DeepEqual(a, b) }
	if err != nil || got.Use != d.Use || !maps.EqualFunc(got.Profile, d.Profile, same) {
		return nil, fmt.Errorf("nothing was changed: %s cannot be edited safely; "+
			"write each profile as a table [profile.NAME]", d.Path)
	}
	return got, nil
}

// statement is a table header or a key with its value. The offsets of a header are those of its last key.
type statement struct {
	key        []string // It is the full path, including the table.
	begin, end int
}

// statements ends at a syntax error, which result then reports.
func (d *document) statements() (all []statement) {
	var parser unstable.Parser
	var table []string
	for parser.Reset([]byte(d.body)); parser.NextExpression(); {
		expression := parser.Expression()
		var key []string
		var raw unstable.Range
		for parts := expression.Key(); parts.Next(); {
			key, raw = append(key, string(parts.Node().Data)), parts.Node().Raw
		}
		if expression.Kind == unstable.KeyValue {
			key, raw = slices.Concat(table, key), expression.Raw
		} else {
			table = key
		}
		all = append(all, statement{key, int(raw.Offset), int(raw.Offset + raw.Length)})
	}
	return all
}

func mustEncode(value map[string]any) string {
	text, err := toml.Marshal(value)
	if err != nil {
		panic("BUG: got " + err.Error() + ", want that a profile can be encoded")
	}
	return string(text)
}
