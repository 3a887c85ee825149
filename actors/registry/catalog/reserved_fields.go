package catalog

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/chronik-go/chronik/internal/schema"
)

// reservedProperty is a metadata property with names, separated by commas, that no top-level field may have.
const reservedProperty = "confluent:reserved"

func (c Contract) reservedFields() map[string]bool {
	names := map[string]bool{}
	for name := range strings.SplitSeq(c.Property(reservedProperty), ",") {
		if name = strings.TrimSpace(name); name != "" {
			names[name] = true
		}
	}
	return names
}

// checkReservedFields returns the reasons why the config validateFields refuses the candidate.
func (n *candidate) checkReservedFields() (reasons []string) {
	if n.config.ValidateFields == nil || !*n.config.ValidateFields {
		return nil
	}
	reserved := n.definition.Contract().reservedFields()
	if latest := n.catalog.find(n.Subject, Latest, Live); latest != nil {
		for _, name := range slices.Sorted(maps.Keys(latest.Contract().reservedFields())) {
			if !reserved[name] {
				reasons = append(reasons, fmt.Sprintf("the field %.100q is no longer in %s", name, reservedProperty))
			}
		}
	}
	if len(reserved) == 0 {
		return reasons
	}
	fields, err := topLevelFields(n.parsed())
	if err != nil {
		return append(reasons, fmt.Sprintf("the fields cannot be compared with %s: %v", reservedProperty, err))
	}
	for _, name := range fields {
		if reserved[name] {
			reasons = append(reasons, fmt.Sprintf("the field %.100q is reserved by %s", name, reservedProperty))
		}
	}
	return reasons
}

func topLevelFields(parsed schema.Schema) (names []string, err error) {
	if serializable, ok := parsed.(interface{ Serialized() (string, error) }); ok {
		text, err := serializable.Serialized()
		if err != nil {
			return nil, err
		}
		return messageFields(text)
	}
	var root any
	err = json.Unmarshal([]byte(parsed.Canonical()), &root)
	object, _ := root.(map[string]any)
	if parsed.Type() == schema.JSON {
		properties, _ := object["properties"].(map[string]any)
		return slices.Sorted(maps.Keys(properties)), err
	}
	fields, _ := object["fields"].([]any)
	for _, field := range fields {
		attributes, _ := field.(map[string]any)
		names = append(names, fmt.Sprint(attributes["name"]))
	}
	return names, err
}

// messageFields returns the fields of the top-level messages of a Protobuf descriptor in base64.
func messageFields(descriptor string) (names []string, err error) {
	var file descriptorpb.FileDescriptorProto
	data, err := base64.StdEncoding.DecodeString(descriptor)
	if err == nil {
		err = proto.Unmarshal(data, &file)
	}
	for _, message := range file.GetMessageType() {
		for _, field := range message.GetField() {
			names = append(names, field.GetName())
		}
	}
	return names, err
}
