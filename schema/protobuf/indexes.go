package protobuf

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/walk"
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

// splitPayload returns the message that a payload selects, and the bytes after the indexes.
//
// Serializers that work from a descriptor count map entries among the nested messages, and those that work
// from text do not. If the two ways select different messages, the first way is used unless the data fits
// only the second.
func (s *Schema) splitPayload(payload []byte) (protoreflect.MessageDescriptor, []byte, error) {
	indexes, data, err := readIndexes(payload)
	if err != nil {
		return nil, nil, err
	}
	message := s.messageAt(indexes, true)
	if len(indexes) > 1 {
		other := s.messageAt(indexes, false)
		if message == nil {
			message = other
		} else if other != nil && other != message && !s.fits(message, data) && s.fits(other, data) {
			message = other
		}
	}
	if message == nil {
		return nil, nil, fmt.Errorf("the message indexes %v select no message of the schema", indexes)
	}
	return message, data, nil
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

// messageAt returns nil if the indexes select nothing or a map entry.
func (s *Schema) messageAt(indexes []int64, countMapEntries bool) protoreflect.MessageDescriptor {
	var message protoreflect.MessageDescriptor
	messages := s.file.Messages()
	for _, index := range indexes {
		position := int(min(index, int64(messages.Len())))
		for i := 0; !countMapEntries && i <= position && i < messages.Len(); i++ {
			if messages.Get(i).IsMapEntry() {
				position++
			}
		}
		if position >= messages.Len() || messages.Get(position).IsMapEntry() {
			return nil
		}
		message = messages.Get(position)
		messages = message.Messages()
	}
	return message
}

func encodeIndexes(message protoreflect.Descriptor) []byte {
	var indexes []int
	for d := message; d.Parent() != nil; d = d.Parent() {
		indexes = append(indexes, d.Index())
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
	if s.file.Messages().Len() == 0 {
		return nil, errors.New("the schema declares no message")
	}
	if name = strings.TrimPrefix(strings.TrimSpace(name), "."); name == "" {
		return s.file.Messages().Get(0), nil
	}
	for _, fullName := range []string{name, string(s.file.Package()) + "." + name} {
		found, _ := s.files.FindDescriptorByName(protoreflect.FullName(fullName)) // The error is "not found".
		message, ok := found.(protoreflect.MessageDescriptor)
		if ok && message.ParentFile() == s.file && !message.IsMapEntry() {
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
