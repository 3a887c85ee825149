package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Serialized returns the file's FileDescriptorProto in base64. The position of each message in it is its
// index. It omits options that no file defines, because they have no field number.
func (s *Schema) Serialized() (string, error) {
	file, _ := s.descriptor()
	sortByIndex(file)
	err := walkDeclarations(file, func(_ protoreflect.FullName, declaration proto.Message) error {
		if field, ok := declaration.(*descriptorpb.FieldDescriptorProto); ok && !hasCustomJSONName(field) {
			field.JsonName = nil
		}
		if options := optionsOf(declaration).ProtoReflect(); options.IsValid() {
			options.Clear(options.Descriptor().Fields().ByName(uninterpretedField))
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	serialized, err := marshal(file)
	return base64.StdEncoding.EncodeToString(serialized), err
}

// NormalizedDescriptor returns the normalized text of the result of Serialized. It has the same indexes as
// Normalized, but map fields and groups may have moved behind the declared messages.
func (s *Schema) NormalizedDescriptor() (string, error) {
	file, _ := s.descriptor()
	sortByIndex(file)
	addPlaceholders(file, countsAll)
	return printFile(file, s.files, true)
}

// NormalizedAsCompiled returns the normalized text of the descriptor that protoc makes of the file. It is the
// same for all spellings of a file, however they number its messages. It is "" if no declared message follows
// a map field or a group, because all spellings then have the same indexes.
func (s *Schema) NormalizedAsCompiled() (string, error) {
	file := s.plainDescriptor()
	if slices.ContainsFunc(declarations[protoreflect.MessageDescriptor](s.file), isPlaceholder) {
		sortByIndex(file)
	}
	if !addPlaceholders(file, countsAll) {
		return "", nil
	}
	return printFile(file, s.files, true)
}

// decodeBase64 returns false for the text of a .proto file, in which every statement has a semicolon or a
// brace.
func decodeBase64(text string) ([]byte, bool) {
	text = strings.TrimRight(strings.TrimSpace(text), "=")
	serialized, err := base64.RawStdEncoding.DecodeString(text)
	return serialized, err == nil
}

// descriptorText converts a serialized FileDescriptorProto to the text of a .proto file, in which the
// index of each message is its position in the descriptor.
func (c *compiler) descriptorText(path string, serialized []byte) (string, error) {
	source := new(descriptorpb.FileDescriptorProto)
	// The empty resolver keeps the extensions that are linked into the program from changing the result.
	err := unmarshal(serialized, source, new(protoregistry.Types))
	if err != nil || len(serialized) == 0 || len(source.ProtoReflect().GetUnknown()) > 0 {
		return "", errors.New("the schema is neither a .proto file nor a FileDescriptorProto in base64")
	}
	source.Name, source.SourceCodeInfo = &path, nil
	if err := checkSizes(source); err != nil {
		return "", err
	}
	if _, err := c.loadImports(source); err != nil {
		return "", err
	}
	if renameMapEntries(source, nameSet{}); c.repair != nil { // The text is checked in place of the descriptor.
		addPlaceholders(source, countsAll)
		return printFile(source, c.files, false)
	}
	file, err := protodesc.NewFile(source, c.files)
	if err != nil {
		return "", fmt.Errorf("invalid FileDescriptorProto: %w", err)
	}
	files := new(protoregistry.Files)
	for imported := range c.files.RangeFiles {
		if err := files.RegisterFile(imported); err != nil {
			return "", err
		}
	}
	if err := files.RegisterFile(file); err != nil {
		return "", err
	}
	source = protodesc.ToFileDescriptorProto(file)
	addPlaceholders(source, countsAll)
	return printFile(source, files, false)
}

func hasCustomJSONName(field *descriptorpb.FieldDescriptorProto) bool {
	return field.JsonName != nil && field.Extendee == nil && field.GetJsonName() != camelCase(field.GetName())
}

// camelCase removes each underscore and capitalizes the letter behind it.
func camelCase(name string) string {
	words := strings.Split(name, "_")
	for i, word := range words {
		if i > 0 && word != "" {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}
