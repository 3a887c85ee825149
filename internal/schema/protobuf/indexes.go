package protobuf

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxIndexes is above the deepest nesting of declarations that the compiler accepts.
const maxIndexes = 32

var errNoIndexes = errors.New("the payload does not begin with message indexes")

// MessageName returns the full name of the message that the indexes at the start of a payload select.
func (s *Schema) MessageName(payload []byte) (string, error) {
	message, _, err := s.splitPayload(payload)
	if err != nil {
		return "", err
	}
	return string(message.FullName()), nil
}

// AlternativeName returns the message that a payload stands for if its writer has counted map fields and
// groups. It is "" unless that message differs from the one of MessageName and the data fits it.
func (s *Schema) AlternativeName(payload []byte) string {
	indexes, data, err := readIndexes(payload)
	if err != nil {
		return ""
	}
	selected, other := s.messageAt(indexes, s.byText), s.messageAt(indexes, countingAll)
	if selected == nil || other == nil || other == selected || !s.fits(selected, data) || !s.fits(other, data) {
		return ""
	}
	return string(other.FullName())
}

// HasDisputedIndexes reports whether a reader that counts map fields and groups misses a message, which is
// named as for Encode.
func (s *Schema) HasDisputedIndexes(name string) bool {
	message, err := s.messageNamed(name)
	if err != nil {
		return false
	}
	indexes, _, _ := readIndexes(s.encodeIndexes(message)) // They are well-formed.
	return s.messageAt(indexes, countingAll) != message
}

// indexMessages sets s.indexed and s.byIndex. file is a result of s.descriptor, and is modified.
func (s *Schema) indexMessages(file *fileProto) (err error) {
	s.indexed = s.file
	isEmpty := len(file.MessageType)+len(file.EnumType)+len(file.Service)+len(file.Extension) == 0
	// For Confluent's Java library, a file that has only one public import stands for the imported file.
	if isEmpty && len(file.Dependency) == 1 && len(file.PublicDependency) == 1 {
		if s.indexed, err = s.files.FindFileByPath(file.Dependency[0]); err != nil {
			return err
		}
		file = protodesc.ToFileDescriptorProto(s.indexed)
		addPlaceholders(file, s.isDeclaredEntry)
	}
	messages := map[protoreflect.FullName]protoreflect.MessageDescriptor{}
	for _, message := range declarations[protoreflect.MessageDescriptor](s.indexed) {
		messages[message.FullName()] = message
	}
	sortByIndex(file)
	s.byIndex = map[protoreflect.FullName][]protoreflect.MessageDescriptor{}
	walkScopes(file, func(parent *scope, _ []*fieldProto) []*messageProto {
		for _, message := range parent.messages {
			s.byIndex[parent.name] = append(s.byIndex[parent.name], messages[parent.nameOf(message)])
		}
		return parent.messages
	})
	return nil
}

// splitPayload returns the message that a payload selects, and the bytes after the indexes.
//
// The stored text decides, as numbering.go explains. But Go's serializer counts map entries that its text
// does not declare, and a Java serializer may skip those that the text of a fixed ID declares. So if the
// indexes select no message, or one that the data does not fit, these two ways of counting are tried too.
func (s *Schema) splitPayload(payload []byte) (protoreflect.MessageDescriptor, []byte, error) {
	indexes, data, err := readIndexes(payload)
	if err != nil {
		return nil, nil, err
	}
	candidates := make([]protoreflect.MessageDescriptor, 0, 3)
	for _, count := range [...]counting{s.byText, countingAll, s.withoutMapEntries} {
		if message := s.messageAt(indexes, count); message != nil && !slices.Contains(candidates, message) {
			candidates = append(candidates, message)
		}
	}
	if len(candidates) == 0 {
		return nil, nil, fmt.Errorf("the message indexes %v select no message of the schema", indexes)
	}
	for i := 0; len(candidates) > 1 && i < len(candidates); i++ {
		if s.fits(candidates[i], data) {
			return candidates[i], data, nil
		}
	}
	return candidates[0], data, nil
}

// readIndexes reads a count and that many indexes, all as zigzag varints. A count of zero stands for [0].
func readIndexes(payload []byte) (indexes []int64, data []byte, err error) {
	count, size := binary.Varint(payload)
	if size <= 0 || count < 0 || count > maxIndexes {
		return nil, nil, errNoIndexes
	}
	indexes, data = make([]int64, max(count, 1)), payload[size:]
	for i := range count {
		if indexes[i], size = binary.Varint(data); size <= 0 || indexes[i] < 0 {
			return nil, nil, errNoIndexes
		}
		data = data[size:]
	}
	return indexes, data, nil
}

// container is a file or a message.
type container interface {
	FullName() protoreflect.FullName
	Messages() protoreflect.MessageDescriptors
}

// counting returns the message that has an index in parent, or nil. The index is below the number of
// messages.
type counting func(parent container, index int) protoreflect.MessageDescriptor

func (s *Schema) byText(parent container, index int) protoreflect.MessageDescriptor {
	if messages := s.byIndex[parent.FullName()]; index < len(messages) {
		return messages[index]
	}
	return nil
}

func countingAll(parent container, index int) protoreflect.MessageDescriptor {
	return parent.Messages().Get(index)
}

func (s *Schema) withoutMapEntries(parent container, index int) protoreflect.MessageDescriptor {
	if len(s.declaredEntries) == 0 {
		return nil
	}
	for _, message := range s.byIndex[parent.FullName()] {
		if message != nil && message.IsMapEntry() {
			continue
		}
		if index--; index < 0 {
			return message
		}
	}
	return nil
}

// messageAt returns nil if the indexes select nothing, a map entry or a placeholder.
func (s *Schema) messageAt(indexes []int64, count counting) (message protoreflect.MessageDescriptor) {
	var parent container = s.indexed
	for _, index := range indexes {
		if index >= int64(parent.Messages().Len()) {
			return nil
		}
		if message = count(parent, int(index)); message == nil || message.IsMapEntry() || isPlaceholder(message) {
			return nil
		}
		parent = message
	}
	return message
}

// firstMessage returns nil if the file has no message.
func (s *Schema) firstMessage() protoreflect.MessageDescriptor { return s.byText(s.indexed, 0) }

func (s *Schema) encodeIndexes(message protoreflect.MessageDescriptor) []byte {
	var indexes []int
	for ok := true; ok; message, ok = message.Parent().(protoreflect.MessageDescriptor) {
		indexes = append(indexes, slices.Index(s.byIndex[message.Parent().FullName()], message))
	}
	if slices.Equal(indexes, []int{0}) {
		return []byte{0}
	}
	encoded := binary.AppendVarint(nil, int64(len(indexes)))
	for _, index := range slices.Backward(indexes) {
		encoded = binary.AppendVarint(encoded, int64(index))
	}
	return encoded
}

// messageNamed finds a message of the file by its name, with or without the package. "" is the first message.
func (s *Schema) messageNamed(name string) (protoreflect.MessageDescriptor, error) {
	if s.firstMessage() == nil {
		return nil, errors.New("the schema declares no message")
	}
	if name = strings.TrimPrefix(strings.TrimSpace(name), "."); name == "" {
		return s.firstMessage(), nil
	}
	for _, fullName := range []string{name, string(s.indexed.Package()) + "." + name} {
		found, _ := s.files.FindDescriptorByName(protoreflect.FullName(fullName)) // The error is "not found".
		message, ok := found.(protoreflect.MessageDescriptor)
		if ok && message.ParentFile() == s.indexed && !message.IsMapEntry() && !isPlaceholder(message) {
			return message, nil
		}
	}
	return nil, fmt.Errorf("the schema declares no message %q; its first message is %s", name, s.Name())
}

// declarations returns the declarations of type T in a file, including the nested ones.
func declarations[T protoreflect.Descriptor](file protoreflect.FileDescriptor) []T {
	var found []T
	_ = walk.Descriptors(file, func(d protoreflect.Descriptor) error { // The function returns no error.
		if declaration, ok := d.(T); ok {
			found = append(found, declaration)
		}
		return nil
	})
	return found
}
