package jsonschema

import (
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// Confluent's registry does not check a schema against its metaschema. It reads only the keywords that apply
// to the schema's type, and only the definitions that are used. This file removes from a copy of a document
// what a metaschema refuses, without changing which values are valid.

// annotations have no effect on which values are valid.
var annotations = []string{
	"title", "description", "default", "examples", "$comment", "readOnly", "writeOnly", "deprecated", "format",
	"contentEncoding", "contentMediaType", "contentSchema", "$vocabulary",
}

// keywordsByType are the keywords that apply only to values of one type.
var keywordsByType = map[string][]string{
	"string": {"minLength", "maxLength", "pattern"},
	"number": {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"},
	"array":  {"items", "additionalItems", "minItems", "maxItems", "uniqueItems", "contains"},
	"object": {
		"properties", "required", "additionalProperties", "patternProperties", "minProperties", "maxProperties",
	},
}

// draftPaths are the values of $schema that name a draft, without their scheme and empty fragment.
var draftPaths = []string{
	"json-schema.org/draft-04/schema", "json-schema.org/draft-06/schema", "json-schema.org/draft-07/schema",
	"json-schema.org/draft/2019-09/schema", "json-schema.org/draft/2020-12/schema", "json-schema.org/schema",
}

// repairer repairs the documents of one schema.
type repairer struct {
	pointerParts map[string]bool // the names in the fragments of all values of $ref
}

func newRepairer(documents []any) *repairer {
	r := &repairer{pointerParts: map[string]bool{}}
	for _, document := range documents {
		walkObjects(document, func(object map[string]any) {
			_, fragment, _ := strings.Cut(stringMember(object, "$ref"), "#")
			if unescaped, err := url.PathUnescape(fragment); err == nil {
				fragment = unescaped
			}
			for part := range strings.SplitSeq(fragment, "/") {
				r.pointerParts[strings.ReplaceAll(strings.ReplaceAll(part, "~1", "/"), "~0", "~")] = true
			}
		})
	}
	return r
}

// walkObjects visits every object within a value.
func walkObjects(value any, each func(map[string]any)) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			walkObjects(item, each)
		}
	case map[string]any:
		each(value)
		for _, member := range value {
			walkObjects(member, each)
		}
	}
}

// repair modifies a document.
func (r *repairer) repair(document any) {
	root, _ := document.(map[string]any)
	r.keepUsedDefinitions(root)
	hasAnchors := strings.Contains(stringMember(root, "$schema"), "/draft/20")
	seen := map[string]bool{}
	walkSchemas(document, func(object map[string]any) {
		maps.DeleteFunc(object, func(keyword string, member any) bool {
			return slices.Contains(annotations, keyword) || member == nil && keyword != "const"
		})
		_, path, _ := strings.Cut(strings.TrimSuffix(stringMember(object, "$schema"), "#"), "://")
		if !slices.Contains(draftPaths, path) {
			delete(object, "$schema")
		}
		repairIDs(object, hasAnchors, seen)
		removeInapplicable(object)
		repairLists(object)
		repairBounds(object)
	})
}

// keepUsedDefinitions removes the definitions of the root that no $ref can name. It also lets a $ref find
// under $defs what is under definitions, as Confluent's registry does.
func (r *repairer) keepUsedDefinitions(root map[string]any) {
	definitions, _ := root["definitions"].(map[string]any)
	defs, _ := root["$defs"].(map[string]any)
	for _, named := range []map[string]any{definitions, defs} {
		maps.DeleteFunc(named, func(name string, definition any) bool {
			isUsed := r.pointerParts[name]
			walkObjects(definition, func(object map[string]any) {
				for _, keyword := range []string{"$id", "id", "$anchor", "$dynamicAnchor"} {
					isUsed = isUsed || stringMember(object, keyword) != ""
				}
			})
			return !isUsed
		})
	}
	if len(definitions) > 0 && r.pointerParts["$defs"] {
		merged := withNormalNumbers(definitions).(map[string]any) // This is a copy.
		maps.Copy(merged, defs)
		root["$defs"] = merged
	}
}

// repairIDs removes identifiers that are repeated, or that only spell out the position of their schema.
func repairIDs(object map[string]any, hasAnchors bool, seen map[string]bool) {
	if anchor, found := strings.CutPrefix(stringMember(object, "$id"), "#"); found && hasAnchors {
		if delete(object, "$id"); anchor != "" && !strings.Contains(anchor, "/") && object["$anchor"] == nil {
			object["$anchor"] = anchor
		}
	}
	for _, keyword := range []string{"$id", "id", "$anchor"} {
		id := stringMember(object, keyword)
		if id == "" || id == "#" || strings.Contains(id, "#/") || seen[keyword+id] {
			delete(object, keyword)
		}
		seen[keyword+id] = true
	}
}

// removeInapplicable removes the keywords of the types that the schema excludes. It keeps objects, into which
// a $ref may point.
func removeInapplicable(object map[string]any) {
	types, isList := object["type"].([]any)
	if name, ok := object["type"].(string); ok {
		types = []any{name}
	} else if !isList {
		return
	}
	for name, keywords := range keywordsByType {
		if slices.Contains(types, any(name)) || name == "number" && slices.Contains(types, any("integer")) {
			continue
		}
		for _, keyword := range keywords {
			if _, isObject := object[keyword].(map[string]any); !isObject {
				delete(object, keyword)
			}
		}
	}
}

// repairLists removes repeated items, and replaces empty lists by what they mean.
func repairLists(object map[string]any) {
	if _, isDraft3 := object["required"].(bool); isDraft3 {
		delete(object, "required")
	}
	for _, keyword := range []string{"required", "type", "enum"} {
		removeRepeats(object, keyword)
	}
	for _, keyword := range []string{"dependencies", "dependentRequired"} {
		named, _ := object[keyword].(map[string]any)
		for name := range named {
			if removeRepeats(named, name); isEmptyList(named[name]) {
				delete(named, name)
			}
		}
	}
	if isEmptyList(object["items"]) && object["additionalItems"] != nil {
		object["items"] = object["additionalItems"]
		delete(object, "additionalItems")
	}
	for _, keyword := range []string{"required", "allOf", "items", "prefixItems"} {
		if isEmptyList(object[keyword]) {
			delete(object, keyword)
		}
	}
	for _, keyword := range []string{"enum", "anyOf", "oneOf"} {
		if isEmptyList(object[keyword]) {
			delete(object, keyword)
			object["not"] = map[string]any{}
		}
	}
}

func isEmptyList(value any) bool {
	list, ok := value.([]any)
	return ok && len(list) == 0
}

func removeRepeats(object map[string]any, keyword string) {
	if list, ok := object[keyword].([]any); ok {
		seen := map[string]bool{}
		object[keyword] = slices.DeleteFunc(list, func(item any) bool {
			text := normalText(item)
			isRepeat := seen[text]
			seen[text] = true
			return isRepeat
		})
	}
}

// repairBounds removes the bounds that exclude nothing.
func repairBounds(object map[string]any) {
	for _, keyword := range []string{"minLength", "minItems", "minProperties"} {
		if number, _ := object[keyword].(json.Number); strings.HasPrefix(string(number), "-") {
			delete(object, keyword)
		}
	}
	bounds := map[string]string{"exclusiveMinimum": "minimum", "exclusiveMaximum": "maximum"}
	for exclusive, bound := range bounds {
		if isExclusive, ok := object[exclusive].(bool); ok && (!isExclusive || object[bound] == nil) {
			delete(object, exclusive)
		}
	}
}
