package protobuf

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/chronik-go/chronik/internal/datetime"
	"github.com/chronik-go/chronik/internal/schema"
)

// These types take any JSON string, or are 64-bit integers. The keys are results of typeNameOf.
var (
	textTypes = map[string]bool{
		"string": true, "bytes": true, "google.protobuf.StringValue": true, "google.protobuf.BytesValue": true,
		"google.protobuf.FieldMask": true, "google.protobuf.Value": true,
	}
	longTypes = map[string]bool{
		"int64": true, "uint64": true, "sint64": true, "fixed64": true, "sfixed64": true,
		"google.protobuf.Int64Value": true, "google.protobuf.UInt64Value": true,
	}
)

// FieldType describes an unknown field as text, so that Encode gets to refuse it. No field is Nullable, since
// ProtoJSON leaves out a field that is not set.
func (s *Schema) FieldType(name, message string) schema.FieldType {
	var field protoreflect.FieldDescriptor
	if descriptor, err := s.messageNamed(message); err == nil {
		field = s.fieldNamed(descriptor, name)
	}
	if field == nil {
		return schema.FieldType{Text: true}
	}
	return schema.FieldType{
		Text:     textTypes[typeNameOf(field)] && !field.IsList(),
		Nested:   typeNameOf(field) == "google.protobuf.Value",
		Optional: field.Cardinality() != protoreflect.Required,
	}
}

// Unquote replaces the strings that ProtoJSON has for 64-bit integers by json.Number, in place. The argument
// value is what encoding/json makes of the result of Decode for payload.
func (s *Schema) Unquote(payload []byte, value any) any {
	message, _, err := s.messageOf(payload)
	if err != nil {
		return value
	}
	return s.replaceStrings(message, value, func(typeName, text string) any {
		if longTypes[typeName] {
			return json.Number(text)
		}
		return text
	})
}

// respellTimes returns the JSON of a message with all its timestamps in RFC 3339, or nil if none changes.
func (s *Schema) respellTimes(message protoreflect.MessageDescriptor, text []byte) []byte {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(text))
	// The decoder alone would drop a repeated name and replace invalid UTF-8.
	if decoder.UseNumber(); !jsontext.Value(text).IsValid() || decoder.Decode(&value) != nil {
		return nil
	}
	changed := false
	value = s.replaceStrings(message, value, func(typeName, text string) any {
		if typeName != "google.protobuf.Timestamp" {
			return text
		}
		when, err := datetime.Parse(text, time.Local)
		if err != nil {
			return text
		}
		changed = true
		return when.UTC().Format(time.RFC3339Nano)
	})
	if !changed {
		return nil
	}
	respelled, _ := json.Marshal(value) // The value has come from JSON.
	return respelled
}

// replacer returns the value that takes the place of a JSON string of a type.
type replacer func(typeName, text string) any

// replaceStrings applies replace to each string in the parsed JSON of a message.
func (s *Schema) replaceStrings(message protoreflect.MessageDescriptor, value any, replace replacer) any {
	if text, isString := value.(string); isString {
		return replace(string(message.FullName()), text)
	}
	members, _ := value.(map[string]any)
	if url, _ := members["@type"].(string); message.FullName() == "google.protobuf.Any" {
		content, err := s.types.FindMessageByURL(url)
		if err != nil {
			return value
		}
		message = content.Descriptor()
		if inner, has := members["value"]; has && message.FullName().Parent() == "google.protobuf" {
			members["value"] = s.replaceStrings(message, inner, replace)
			return value
		}
	}
	for name, member := range members {
		if field := s.fieldNamed(message, name); field != nil {
			members[name] = s.replaceInField(field, member, replace)
		}
	}
	return value
}

func (s *Schema) replaceInField(field protoreflect.FieldDescriptor, value any, replace replacer) any {
	entries, _ := value.(map[string]any)
	elements, isList := value.([]any)
	switch text, isString := value.(string); {
	case field.IsMap():
		for key, entry := range entries {
			entries[key] = s.replaceInField(field.MapValue(), entry, replace)
		}
	case isList:
		for i, element := range elements {
			elements[i] = s.replaceInField(field, element, replace)
		}
	case isString:
		return replace(typeNameOf(field), text)
	case field.Message() != nil:
		return s.replaceStrings(field.Message(), value, replace)
	}
	return value
}

// fieldNamed returns the field or the extension that has a name in ProtoJSON, or nil.
func (s *Schema) fieldNamed(message protoreflect.MessageDescriptor, name string,
) protoreflect.FieldDescriptor {
	if strings.HasPrefix(name, "[") {
		if found, err := s.types.FindExtensionByName(protoreflect.FullName(strings.Trim(name, "[]"))); err == nil {
			return found.TypeDescriptor()
		}
	}
	return cmp.Or(message.Fields().ByJSONName(name), message.Fields().ByTextName(name))
}

// typeNameOf returns the full name of a field's message, or else the name of its kind.
func typeNameOf(field protoreflect.FieldDescriptor) string {
	if field.Message() != nil {
		return string(field.Message().FullName())
	}
	return field.Kind().String()
}
