package protobuf

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// A message index is a position among the messages of a file or of a message. A map field and a group each
// declare a message implicitly, and clients disagree on whether it has a position:
//
//	client        counts, when it writes                   counts, when it reads
//	Java          the message declarations of the text     the same, in the stored text
//	Python, .NET  all messages of the descriptor it sends  the messages of the served descriptor, if any
//	Go            all messages, although it sends text     all messages of the stored text
//
// The message declarations of the stored text decide. Where a client has counted an implicit message, the
// text declares an empty placeholder at that position, and the implicit message moves behind all declared
// ones. Every way of counting then gives the same index. Writing a map entry as a message would do the same
// for Java, but Go's parser refuses such a text, and a group cannot be written in that way.

// placeholderSuffix follows the name of the implicit message for which a placeholder stands.
const placeholderSuffix = "_Placeholder"

// mapEntryOption marks a message as the entry of a map.
const mapEntryOption = "map_entry"

type fileProto = descriptorpb.FileDescriptorProto

// nameSet is a set of messages.
type nameSet map[protoreflect.FullName]bool

// walkScopes replaces the list of messages of a file and of each message by the result of reorder.
func walkScopes(file *fileProto, reorder func(*scope, []*fieldProto) []*messageProto) {
	var descend func(protoreflect.FullName, []*messageProto, []*fieldProto) []*messageProto
	descend = func(name protoreflect.FullName, messages []*messageProto, fields []*fieldProto) []*messageProto {
		if len(messages) == 0 {
			return nil
		}
		s := new(printer).newScope(name, messages, fields) // Printing the file reports a misplaced group.
		messages = reorder(s, fields)
		for _, message := range messages {
			message.NestedType = descend(s.nameOf(message), message.NestedType,
				slices.Concat(message.Field, message.Extension))
		}
		return messages
	}
	file.MessageType = descend(protoreflect.FullName(file.GetPackage()), file.MessageType, file.Extension)
}

func (s *scope) nameOf(message *messageProto) protoreflect.FullName {
	return s.name.Append(protoreflect.Name(message.GetName()))
}

func (s *scope) positions() map[string]int {
	positions := make(map[string]int, len(s.messages))
	for i, message := range s.messages {
		positions[message.GetName()] = i
	}
	return positions
}

// addPlaceholders gives a placeholder to each counted implicit message that precedes a declared one, and
// reports whether there was any.
func addPlaceholders(file *fileProto, isCounted func(protoreflect.FullName) bool) (added bool) {
	walkScopes(file, func(s *scope, _ []*fieldProto) []*messageProto {
		end := len(s.messages)
		for s.isImplicit[end-1] {
			end--
		}
		var moved []*messageProto
		positions := s.positions()
		for i, message := range s.messages[:end] {
			if !s.isImplicit[i] || !isCounted(s.nameOf(message)) {
				continue
			}
			name := message.GetName() + placeholderSuffix
			for _, isTaken := positions[name]; isTaken; _, isTaken = positions[name] {
				name += placeholderSuffix
			}
			s.messages[i], moved, added = &messageProto{Name: &name}, append(moved, message), true
		}
		return slices.Insert(s.messages, end, moved...)
	})
	return added
}

func countsAll(protoreflect.FullName) bool { return true }

// sortByIndex makes the position of each message its index. An implicit message takes the position of its
// placeholder, or else follows the declared messages.
func sortByIndex(file *fileProto) {
	walkScopes(file, func(s *scope, _ []*fieldProto) []*messageProto {
		var sorted []*messageProto
		positions, isPlaced := s.positions(), map[int]bool{}
		for i, message := range s.messages {
			if s.isImplicit[i] {
				continue
			}
			name, hasSuffix := strings.CutSuffix(message.GetName(), placeholderSuffix)
			if target, found := positions[name]; hasSuffix && found && s.isImplicit[target] &&
				len(message.Field)+len(message.NestedType)+len(message.EnumType) == 0 {
				message, isPlaced[target] = s.messages[target], true
			}
			sorted = append(sorted, message)
		}
		for i, message := range s.messages {
			if s.isImplicit[i] && !isPlaced[i] {
				sorted = append(sorted, message)
			}
		}
		return sorted
	})
}

func isPlaceholder(message protoreflect.MessageDescriptor) bool {
	return message.Fields().Len() == 0 && strings.HasSuffix(string(message.Name()), placeholderSuffix)
}

// renameMapEntries gives each map entry of an unlinked file the name that protoc gives it, and adds the
// entries that the text declares as messages to declared. Confluent's Java library names the entry of the
// field labels "labelsEntry". The name is in no payload.
func renameMapEntries(file *fileProto, declared nameSet) {
	walkScopes(file, func(s *scope, fields []*fieldProto) []*messageProto {
		positions := s.positions()
		for _, field := range fields {
			typeName := field.GetTypeName()
			i, found := positions[typeName[strings.LastIndexByte(typeName, '.')+1:]]
			if !found || field.Extendee != nil {
				continue
			}
			entry := s.messages[i]
			isDeclared := slices.ContainsFunc(entry.GetOptions().GetUninterpretedOption(), isMapEntryOption)
			isLocal := strings.HasSuffix("."+string(s.nameOf(entry)), "."+strings.TrimPrefix(typeName, "."))
			if !isLocal || !isDeclared && !entry.GetOptions().GetMapEntry() {
				continue
			}
			if name := camelCase("_"+field.GetName()) + "Entry"; name != entry.GetName() {
				entry.Name = &name
				field.TypeName = new("." + string(s.nameOf(entry)))
			}
			if isDeclared {
				declared[s.nameOf(entry)] = true
			}
		}
		return s.messages
	})
}

func isMapEntryOption(option *descriptorpb.UninterpretedOption) bool {
	return optionName(option) == mapEntryOption && option.GetIdentifierValue() == "true"
}
