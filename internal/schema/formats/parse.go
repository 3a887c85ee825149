package formats

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/avro"
	"github.com/chronik-go/chronik/internal/schema/jsonschema"
	"github.com/chronik-go/chronik/internal/schema/protobuf"
	"github.com/chronik-go/chronik/internal/textfile"
)

var parsers = map[schema.Type]func(schema.Source, schema.Limits) (schema.Schema, error){
	schema.Avro:     avro.Parse,
	schema.Protobuf: protobuf.Parse,
	schema.JSON:     jsonschema.Parse,
}

// ParseType returns the type that text names, ignoring letter case and surrounding spaces. An empty text
// means Avro, as in the REST API.
func ParseType(text string) (schema.Type, error) {
	name := schema.Type(strings.ToUpper(strings.TrimSpace(text)))
	if name == "" {
		return schema.Avro, nil
	}
	if parsers[name] == nil {
		return "", fmt.Errorf("%.40q is not one of the schema types AVRO, PROTOBUF and JSON", text)
	}
	return name, nil
}

// Parse parses source with the parser of its type. The error wraps schema.ErrLimit if the schema exceeds a
// limit. Dependencies are registered already, so their size is bounded by schema.MaxLimits.
func Parse(source schema.Source, limits schema.Limits) (schema.Schema, error) {
	var err error
	if source.Type, err = ParseType(string(source.Type)); err != nil {
		return nil, err
	}
	if count := len(source.Dependencies); count > limits.References {
		return nil, fmt.Errorf("%w: the schema has %d direct and indirect references, and at most %d are allowed",
			schema.ErrLimit, count, limits.References)
	}
	if source.Text, err = checkText(source.Text, limits.Bytes); err != nil {
		return nil, err
	}
	source.Dependencies = slices.Clone(source.Dependencies)
	for i, dependency := range source.Dependencies {
		if source.Dependencies[i].Text, err = checkText(dependency.Text, schema.MaxLimits.Bytes); err != nil {
			return nil, fmt.Errorf("reference %q: %w", dependency.Name, err)
		}
	}
	return parsers[source.Type](source, limits)
}

// checkText checks the size and the encoding of text, and returns it without a byte order mark.
func checkText(text string, maxBytes int) (string, error) {
	text = textfile.TrimMark(text)
	switch {
	case len(text) > maxBytes:
		return "", fmt.Errorf("%w: the schema has %d bytes, and at most %d are allowed",
			schema.ErrLimit, len(text), maxBytes)
	case !utf8.ValidString(text):
		return "", errors.New("the schema is not valid UTF-8")
	case strings.TrimSpace(text) == "":
		return "", errors.New("the schema is empty")
	}
	return text, nil
}
