package schemas

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Proposal is a schema that a user supplies.
type Proposal struct {
	Text       string
	File       string   // The name of the file that Text is from, if any.
	Type       string   // avro, protobuf or json. The default follows from File or Text.
	References []string // Each is NAME=SUBJECT:VERSION, or NAME=SUBJECT for the latest version.
	Normalize  bool
}

// resolve returns the proposal as the API takes it, with a version number in each reference.
func (p *Proposal) resolve(ctx context.Context, to *subject) (proposed sr.Schema, err error) {
	proposed.Schema = strings.ReplaceAll(textfile.TrimMark(p.Text), "\r\n", "\n")
	switch {
	case strings.TrimSpace(proposed.Schema) == "":
		return proposed, ops.Misuse("the schema is empty")
	case !utf8.ValidString(proposed.Schema): // Encoding the request would replace the invalid bytes.
		return proposed, ops.Misuse("the schema is not Unicode text; save it as UTF-8")
	}
	if proposed.Type, err = p.schemaType(ctx, proposed.Schema, to); err != nil {
		return proposed, err
	}
	for _, text := range p.References {
		reference, err := parseReference(text)
		if err != nil {
			return proposed, err
		}
		target := subject{serde.Qualify(serde.ContextOf(to.name), reference.Subject), to.client}
		found, err := target.version(ctx, reference.Version)
		if err != nil {
			return proposed, fmt.Errorf("reference %q: %w", reference.Name, err)
		}
		reference.Version = found.Version
		proposed.References = append(proposed.References, reference)
	}
	return proposed, nil
}

// withParams adds the proposal's parameters to the requests of a context.
func (p *Proposal) withParams(ctx context.Context) context.Context {
	if p.Normalize {
		return sr.WithParams(ctx, sr.Normalize)
	}
	return ctx
}

// referencePattern takes only a number or "latest" for a version, because a subject may contain colons.
var referencePattern = lazy.Regexp(`^([^=]+?)\s*=\s*(.+?)(?::(-?[0-9]+|(?i:latest)))?$`)

func parseReference(text string) (sr.SchemaReference, error) {
	parts := referencePattern().FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return sr.SchemaReference{}, ops.Misuse("the reference %.200q is not NAME=SUBJECT[:VERSION]", text)
	}
	version, err := ParseVersion(parts[3])
	return sr.SchemaReference{Name: parts[1], Subject: parts[2], Version: version}, err
}

// FormatReference returns a reference as Proposal.References has it.
func FormatReference(r sr.SchemaReference) string {
	return fmt.Sprintf("%s=%s:%d", r.Name, r.Subject, r.Version)
}

// typesByName has the names of the formats, which are also their file extensions.
var typesByName = map[string]sr.SchemaType{
	"avro": sr.TypeAvro, "avsc": sr.TypeAvro, "protobuf": sr.TypeProtobuf, "proto": sr.TypeProtobuf,
	"json": sr.TypeJSON, "jsonschema": sr.TypeJSON,
}

// schemaType takes the type from the first that has one: the user, the file extension, the text, the subject.
func (p *Proposal) schemaType(ctx context.Context, text string, to *subject) (sr.SchemaType, error) {
	if named, known := typesByName[strings.ToLower(strings.TrimSpace(p.Type))]; known {
		return named, nil
	}
	if p.Type != "" {
		return 0, ops.Misuse("the type %.40q is not avro, protobuf or json", p.Type)
	}
	extension := strings.ToLower(strings.TrimPrefix(path.Ext(p.File), "."))
	if named, known := typesByName[extension]; known && extension != "json" { // Avro is kept in .json files too.
		return named, nil
	}
	if detected := detectType(text); detected != "" {
		return typesByName[strings.ToLower(string(detected))], nil
	}
	latest, err := to.version(ctx, serde.Latest)
	if serde.HasCode(err, sr.ErrSubjectNotFound, sr.ErrVersionNotFound) {
		return 0, ops.Misuse("the type of the schema is not evident; give --type avro, protobuf or json")
	}
	return latest.Type, err
}

var (
	// stringOrComment matches strings too, so that the slashes of a URL do not count as a comment.
	stringOrComment = lazy.Regexp(`"(?:\\.|[^"\\])*"?|//.*|(?s:/\*.*?(?:\*/|$))`)
	protobufStart   = lazy.Regexp(`^(syntax|edition|package|import|option|message|enum|service)\b`)
)

// detectType returns the format of a schema, or "" if the text is invalid or fits both Avro and JSON Schema.
func detectType(text string) schema.Type {
	text = strings.TrimSpace(stringOrComment().ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '"' {
			return match
		}
		return " "
	}))
	if protobufStart().MatchString(text) {
		return schema.Protobuf
	}
	var document any
	if json.Unmarshal([]byte(text), &document) != nil {
		return ""
	}
	return typeOfDocument(document)
}

func typeOfDocument(document any) schema.Type {
	switch value := document.(type) {
	case string, []any:
		return schema.Avro
	case bool:
		return schema.JSON
	case map[string]any:
		name, _ := value["type"].(string)
		switch {
		case slices.Contains(strings.Fields("record error enum fixed map bytes int long float double"), name):
			return schema.Avro
		case value["$schema"] != nil, !slices.Contains([]string{"array", "string", "boolean", "null"}, name):
			return schema.JSON
		case name == "array":
			return typeOfDocument(value["items"])
		}
	}
	return ""
}
