package jsonschema

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/schema"
)

// parsed implements schema.Schema. It is immutable.
type parsed struct {
	root         *node
	dependencies []schema.Dependency
	title        string
	canonical    string
	normalized   string
	bytes        int // of the canonical text and of the dependencies
}

// Parse parses a JSON schema. The error wraps schema.ErrLimit if the schema is too deep or too complex.
func Parse(source schema.Source, limits schema.Limits) (schema.Schema, error) {
	document, _, err := decodeJSON([]byte(source.Text), limits.Depth)
	if err != nil {
		return nil, err
	}
	root, err := compile(document, source.Dependencies, repairNothing)
	if err != nil && !errors.Is(err, schema.ErrLimit) && (limits.Lenient || len(source.Dependencies) > 0) {
		scope := repairDependencies // They are registered already.
		if limits.Lenient {
			scope = repairAll
		}
		if repaired, repairErr := compile(document, source.Dependencies, scope); repairErr == nil {
			root, err = repaired, nil
		}
	}
	if err != nil {
		return nil, err
	}
	canonical, err := compact([]byte(source.Text))
	if err != nil {
		return nil, err
	}
	sortSets(document)
	p := &parsed{
		root: root, title: stringMember(document, "title"), bytes: len(canonical),
		canonical: string(canonical), normalized: normalText(document),
		dependencies: slices.Clone(source.Dependencies),
	}
	for _, dependency := range source.Dependencies {
		p.bytes += len(dependency.Text)
	}
	return p, nil
}

func (p *parsed) Type() schema.Type  { return schema.JSON }
func (p *parsed) Name() string       { return p.title }
func (p *parsed) Canonical() string  { return p.canonical }
func (p *parsed) Normalized() string { return p.normalized }

func (p *parsed) Validate(payload []byte) error {
	value, members, err := decodeJSON(payload, maxPayloadDepth)
	if err != nil {
		return err
	}
	if countMembers(value) != members {
		return errors.New("an object has the same property twice") // Parsers disagree on which one counts.
	}
	b := validationBudget(p.bytes, len(payload))
	found := b.validate(p.root, value, nil)
	if b.err != nil {
		return fmt.Errorf("cannot validate the value: %w", b.err)
	}
	if found != nil {
		return found
	}
	return nil
}

// Decode shows a payload even if a pattern cannot be evaluated, so that the records remain readable.
func (p *parsed) Decode(payload []byte) ([]byte, error) {
	if err := p.Validate(payload); err != nil && !errors.Is(err, errUnsupportedPattern) {
		return nil, err
	}
	return compact(payload)
}

func (p *parsed) Encode(json []byte, message string) ([]byte, error) {
	if message != "" {
		return nil, fmt.Errorf("a JSON schema has no message %q: only Protobuf has messages", message)
	}
	if err := p.Validate(json); err != nil {
		return nil, err
	}
	return compact(json)
}

// NormalJSON returns any JSON text with sorted keys and one spelling of each string and number. It returns ""
// if the text is invalid or exceeds a limit.
func NormalJSON(text string) string {
	value, _, err := decodeJSON([]byte(text), schema.MaxLimits.Depth)
	if err != nil {
		return ""
	}
	return normalText(value)
}
