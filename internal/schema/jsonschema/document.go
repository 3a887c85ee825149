package jsonschema

import (
	"encoding/json"
	"slices"
	"strings"

	library "github.com/santhosh-tekuri/jsonschema/v6"
)

// walkSchemas visits a schema, or a list of schemas, and the subschemas. It skips data, such as a default.
func walkSchemas(value any, each func(map[string]any)) {
	list, _ := value.([]any)
	for _, item := range list {
		walkSchemas(item, each)
	}
	object, ok := value.(map[string]any)
	if !ok {
		return
	}
	each(object)
	for _, keyword := range sortedKeys(object) {
		switch member := object[keyword]; keyword {
		case "properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas":
			named, _ := member.(map[string]any)
			for _, name := range sortedKeys(named) {
				walkSchemas(named[name], each)
			}
		case "allOf", "anyOf", "oneOf", "not", "if", "then", "else", "items", "prefixItems", "contains",
			"additionalItems", "additionalProperties", "propertyNames", "unevaluatedItems",
			"unevaluatedProperties":
			walkSchemas(member, each)
		}
	}
}

// adapt prepares a document for the library. It caps counts, which the library would let overflow. A document
// that names no draft but has the boolean exclusive bounds of draft 4 gets that draft.
func adapt(document any) {
	isDraft4 := false
	walkSchemas(document, func(object map[string]any) {
		for keyword, member := range object {
			switch keyword {
			case "exclusiveMinimum", "exclusiveMaximum":
				isDraft4 = isDraft4 || typeOf(member) == booleanType
			case "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties",
				"minContains", "maxContains":
				number, _ := member.(json.Number)
				if count, _ := number.Float64(); count > unlimited { // Out of range, count is infinite.
					object[keyword] = unlimited
				}
			}
		}
	})
	if root, ok := document.(map[string]any); ok && isDraft4 && root["$schema"] == nil {
		root["$schema"] = library.Draft4.String()
	}
}

// sortSets sorts the arrays of a document whose order has no meaning.
func sortSets(document any) {
	walkSchemas(document, func(object map[string]any) {
		for keyword, member := range object {
			switch keyword {
			case "required", "type", "enum":
				sortScalars(member)
			case "dependencies", "dependentRequired":
				named, _ := member.(map[string]any)
				for _, names := range named {
					sortScalars(names)
				}
			}
		}
	})
}

// sortScalars sorts a list unless it has an item that a $ref could name by its index.
func sortScalars(value any) {
	list, _ := value.([]any)
	texts := map[any]string{}
	for _, item := range list {
		if typeOf(item)&(objectType|arrayType|booleanType) != 0 {
			return
		}
		texts[item] = normalText(item)
	}
	slices.SortFunc(list, func(a, b any) int { return strings.Compare(texts[a], texts[b]) })
}
