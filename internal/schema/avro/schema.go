package avro

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/avro"

	"github.com/chronik-go/chronik/internal/schema"
)

// parsed implements schema.Schema. It does not change after Parse.
type parsed struct {
	root      *node
	document  int // the number of the schema's own text, as in node.document
	textBytes int // of the schema and its dependencies
}

// Parse parses an Avro schema, which may use all named types of its dependencies. The error wraps
// schema.ErrLimit if the text is nested too deeply.
func Parse(source schema.Source, limits schema.Limits) (schema.Schema, error) {
	b := builder{named: map[string]*node{}}
	textBytes := len(source.Text)
	for _, dependency := range source.Dependencies {
		if _, err := b.addDocument(dependency.Text, schema.MaxLimits.Depth); err != nil {
			return nil, fmt.Errorf("reference %q: %w", dependency.Name, err)
		}
		textBytes += len(dependency.Text)
	}
	root, err := b.addDocument(source.Text, limits.Depth)
	if err != nil {
		return nil, err
	}
	p := &parsed{root: root, document: b.document, textBytes: textBytes}
	if err := p.checkStructure(limits.Lenient); err != nil {
		return nil, err
	}
	if !limits.Lenient {
		if err := checkDefaults(b.records, textBytes); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// checkStructure has the library parse the schema without defaults and properties. The library would refuse
// invalid logical types, which the specification says to ignore, and the invalid defaults of old schemas.
func (p *parsed) checkStructure(lenient bool) error {
	checkName := avro.JavaNaming
	if lenient {
		checkName = nil
	}
	out := printer{form: formStructure, lenient: lenient, document: p.document, defined: map[*node]bool{}}
	text := string(appendJSON(nil, out.node(p.root, ""), false))
	if _, err := avro.Parse(text, avro.WithLaxNames(checkName)); err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "avro: "))
	}
	return nil
}

func checkDefaults(records []*node, textBytes int) error {
	e := newEncoder(textBytes)
	for _, record := range records {
		for _, f := range record.fields {
			if !f.hasDefault {
				continue
			}
			e.out = e.out[:0]
			if err := e.fieldDefault(f, 0); err != nil {
				return fmt.Errorf("invalid default of %w", within(record.shortName()+"."+f.name, err))
			}
		}
	}
	return nil
}

func (p *parsed) Type() schema.Type  { return schema.Avro }
func (p *parsed) Canonical() string  { return p.print(formCanonical) }
func (p *parsed) Normalized() string { return p.print(formNormalized) }

// Resolved returns the canonical text with the definitions of the referenced types in it. The error wraps
// schema.ErrLimit if those definitions are nested too deeply.
func (p *parsed) Resolved() (string, error) {
	out := printer{form: formResolved, defined: map[*node]bool{}}
	value := out.node(p.root, "")
	if out.tooDeep {
		return "", errTooDeep
	}
	return string(appendJSON(nil, value, false)), nil
}

func (p *parsed) Name() string {
	if p.root.kind.isNamed() {
		return p.root.name
	}
	return ""
}
