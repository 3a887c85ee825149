package jsonschema

import (
	"slices"

	"github.com/chronik-go/chronik/internal/schema"
)

// absent is an element of a typeSet that stands for a property which is left out.
const absent typeSet = objectType << 1

func (p *parsed) FieldType(name, _ string) schema.FieldType {
	b, ofValues := validationBudget(p.bytes, len(name)), map[*node]typeSet{}
	types := combinedTypes(p.root, map[*node]typeSet{}, func(object *node) typeSet {
		types := allTypes | absent
		if object.types&objectType == 0 {
			return 0
		}
		for _, property := range b.property(object, name) {
			types &= combinedTypes(property, ofValues, ownTypes) | absent
		}
		if slices.Contains(object.required, name) {
			types &^= absent
		}
		return types
	})
	return schema.FieldType{
		Text: types&stringType != 0, Nested: types&(arrayType|objectType) != 0 && types&allTypes != allTypes,
		Nullable: types&nullType != 0, Optional: types&absent != 0,
	}
}

// ownTypes returns the types that a node allows, apart from its combinators.
func ownTypes(n *node) typeSet {
	if n.enum == nil {
		return n.types
	}
	var listed typeSet
	for _, value := range n.enum {
		listed |= typeOf(value)
	}
	return n.types & listed
}

// combinedTypes combines what own returns for a node and for those of its allOf, anyOf and oneOf. The results
// are cached, since references can lead to one node on exponentially many paths.
func combinedTypes(n *node, cache map[*node]typeSet, own func(*node) typeSet) typeSet {
	if n == nil {
		return allTypes | absent
	}
	if types, known := cache[n]; known {
		return types
	}
	types := own(n)
	for _, part := range n.allOf {
		types &= combinedTypes(part, cache, own)
	}
	for _, alternatives := range [][]*node{n.anyOf, n.oneOf} {
		var some typeSet
		for _, alternative := range alternatives {
			some |= combinedTypes(alternative, cache, own)
		}
		if len(alternatives) > 0 {
			types &= some
		}
	}
	cache[n] = types
	return types
}
