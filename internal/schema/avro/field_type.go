package avro

import "github.com/chronik-go/chronik/internal/schema"

// FieldType describes an unknown field as text, so that Encode gets to refuse it.
func (p *parsed) FieldType(name, _ string) schema.FieldType {
	position, known := p.root.positions[name]
	if p.root.kind != kindRecord || !known {
		return schema.FieldType{Text: true}
	}
	f := p.root.fields[position]
	found, branches := schema.FieldType{Optional: f.hasDefault}, []*node{f.node}
	if f.node.kind == kindUnion {
		found.Nested, branches = f.node.soleBranch() == nil, f.node.branches // Such a union takes tagged values.
	}
	for _, branch := range branches {
		switch branch.kind {
		case kindNull:
			found.Nullable = true
		case kindString, kindEnum, kindBytes, kindFixed:
			found.Text = found.Text || branch.logical.decimal == nil && !branch.logical.isDuration
		case kindRecord, kindArray, kindMap:
			found.Nested = true
		}
	}
	return found
}
