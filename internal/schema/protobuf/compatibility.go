package protobuf

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/chronik-go/chronik/internal/schema"
)

// maxIncompatibilities bounds the list of reasons.
const maxIncompatibilities = 100

type (
	messagePair struct {
		reader, writer protoreflect.MessageDescriptor
	}
	fieldSet map[protoreflect.FieldNumber]protoreflect.FieldDescriptor
)

// comparison compares each pair of messages once, so recursive and shared types add no cost.
type comparison struct {
	readerFields map[protoreflect.FullName]fieldSet
	writerFields map[protoreflect.FullName]fieldSet
	queue        []messagePair
	isQueued     map[messagePair]bool
	found        []schema.Incompatibility
}

// CheckReads returns up to 100 reasons why s cannot read all data of writer. It matches messages by name and
// fields by number, and follows fields into imported files.
func (s *Schema) CheckReads(writer schema.Schema) []schema.Incompatibility {
	c := &comparison{isQueued: map[messagePair]bool{}}
	w, ok := writer.(*Schema)
	if !ok {
		c.report("SCHEMA_TYPE_CHANGED", "schema", "the reader is %s and the writer %s", s.Type(), writer.Type())
		return c.found
	}
	c.readerFields, c.writerFields = s.fieldsByMessage(), w.fieldsByMessage()
	if s.file.Package() != w.file.Package() {
		c.report("PACKAGE_CHANGED", "package", "the reader's package is %q and the writer's is %q",
			s.file.Package(), w.file.Package())
	}
	readers := map[string]protoreflect.MessageDescriptor{}
	for _, message := range declarations[protoreflect.MessageDescriptor](s.file) {
		readers[localName(message)] = message
	}
	for _, message := range declarations[protoreflect.MessageDescriptor](w.file) {
		switch reader := readers[localName(message)]; {
		case message.IsMapEntry(): // A map entry is compared as a part of its field.
		case reader == nil && isPlaceholder(message):
		case reader == nil || reader.IsMapEntry():
			c.report("MESSAGE_REMOVED", message.FullName(), "the reader lacks this message of the writer")
		default:
			c.enqueue(messagePair{reader, message})
		}
	}
	for i := 0; i < len(c.queue) && len(c.found) < maxIncompatibilities; i++ {
		c.messages(c.queue[i])
	}
	return c.found
}

// fieldsByMessage returns the fields and extensions of all messages, including the imported ones.
func (s *Schema) fieldsByMessage() map[protoreflect.FullName]fieldSet {
	sets := map[protoreflect.FullName]fieldSet{}
	for file := range s.files.RangeFiles {
		for _, field := range declarations[protoreflect.FieldDescriptor](file) {
			name := field.ContainingMessage().FullName()
			if sets[name] == nil {
				sets[name] = fieldSet{}
			}
			sets[name][field.Number()] = field
		}
	}
	return sets
}

// localName returns the name of a message without its package.
func localName(message protoreflect.MessageDescriptor) string {
	return strings.TrimPrefix(string(message.FullName()), string(message.ParentFile().Package())+".")
}

func (c *comparison) report(kind string, path protoreflect.FullName, format string, arguments ...any) {
	if len(c.found) < maxIncompatibilities {
		reason := fmt.Sprintf(format, arguments...)
		c.found = append(c.found, schema.Incompatibility{Kind: kind, Path: string(path), Reason: reason})
	}
}

func (c *comparison) enqueue(pair messagePair) {
	if !c.isQueued[pair] {
		c.isQueued[pair] = true
		c.queue = append(c.queue, pair)
	}
}

func (c *comparison) messages(pair messagePair) {
	readers, writers := c.readerFields[pair.reader.FullName()], c.writerFields[pair.writer.FullName()]
	for _, number := range slices.Sorted(maps.Keys(writers)) {
		reader, writer := readers[number], writers[number]
		if reader != nil {
			c.fields(reader.FullName(), reader, writer)
		} else if isRequired(writer) {
			c.report("REQUIRED_FIELD_REMOVED", writer.FullName(),
				"the reader lacks the writer's required field %d", number)
		}
	}
	for i := range pair.writer.Oneofs().Len() {
		c.removedFromOneof(pair.reader, pair.writer.Oneofs().Get(i))
	}
	for i := range pair.reader.RequiredNumbers().Len() {
		if number := pair.reader.RequiredNumbers().Get(i); !isRequired(writers[number]) {
			c.report("REQUIRED_FIELD_ADDED", readers[number].FullName(),
				"the reader requires field %d, which the writer can omit", number)
		}
	}
	for i := range pair.reader.Oneofs().Len() {
		c.oneof(pair.reader.Oneofs().Get(i), writers)
	}
}

func isRequired(field protoreflect.FieldDescriptor) bool {
	return field != nil && field.Cardinality() == protoreflect.Required
}

// oneofName returns "" for a field outside a oneof, which includes an optional field of proto3.
func oneofName(field protoreflect.FieldDescriptor) protoreflect.Name {
	if field == nil || field.ContainingOneof() == nil || field.ContainingOneof().IsSynthetic() {
		return ""
	}
	return field.ContainingOneof().Name()
}

// removedFromOneof reports the fields of a writer's oneof that the reader lacks, unless the reader has
// neither the oneof nor any of its fields.
func (c *comparison) removedFromOneof(
	reader protoreflect.MessageDescriptor, writer protoreflect.OneofDescriptor,
) {
	var removed []protoreflect.FieldDescriptor
	for i := range writer.Fields().Len() {
		if field := writer.Fields().Get(i); reader.Fields().ByNumber(field.Number()) == nil {
			removed = append(removed, field)
		}
	}
	isGone := len(removed) == writer.Fields().Len() && reader.Oneofs().ByName(writer.Name()) == nil
	if isGone || writer.IsSynthetic() {
		return
	}
	for _, field := range removed {
		c.report("ONEOF_FIELD_REMOVED", field.FullName(),
			"the reader lacks field %d of the writer's oneof %s", field.Number(), writer.Name())
	}
}

// oneof reports the fields of a reader's oneof that the writer can set at the same time.
func (c *comparison) oneof(reader protoreflect.OneofDescriptor, writers fieldSet) {
	var shared []protoreflect.FieldDescriptor
	var existing protoreflect.FieldDescriptor // a field that the writer has in the same oneof
	kind := "MULTIPLE_FIELDS_MOVED_TO_ONEOF"
	for i := range reader.Fields().Len() {
		if writer := writers[reader.Fields().Get(i).Number()]; writer != nil {
			shared = append(shared, writer)
			if oneofName(writer) == reader.Name() {
				existing, kind = writer, "FIELD_MOVED_TO_EXISTING_ONEOF"
			}
		}
	}
	for _, writer := range shared {
		other := cmp.Or(existing, shared[0])
		isExclusive := oneofName(writer) != "" && oneofName(writer) == oneofName(other)
		if writer != other && !isExclusive {
			c.report(kind, writer.FullName(),
				"the writer can set both %s and %s, but the reader's oneof %s keeps only one",
				other.Name(), writer.Name(), reader.Name())
		}
	}
}

func (c *comparison) fields(path protoreflect.FullName, reader, writer protoreflect.FieldDescriptor) {
	kind := ""
	switch isMessage := reader.Message() != nil; {
	case reader.IsMap() && writer.IsMap():
		c.fields(path+".key", reader.MapKey(), writer.MapKey())
		c.fields(path+".value", reader.MapValue(), writer.MapValue())
	case reader.IsMap() != writer.IsMap(), isMessage != (writer.Message() != nil),
		isMessage && reader.Kind() != writer.Kind():
		kind = "FIELD_KIND_CHANGED"
	case isMessage && localName(reader.Message()) != localName(writer.Message()):
		kind = "FIELD_NAMED_TYPE_CHANGED"
	case isMessage:
		c.enqueue(messagePair{reader.Message(), writer.Message()})
	case encoding(reader) != encoding(writer):
		kind = "FIELD_SCALAR_KIND_CHANGED"
	case encoding(reader) == protoreflect.BytesKind, reader.IsList() == writer.IsList():
	case writer.IsList(), writer.HasOptionalKeyword(), isRequired(writer):
		// A singular field cannot read a packed list. Confluent's registry refuses the other direction too if
		// the singular field has a label.
		kind = "FIELD_NUMERIC_LABEL_CHANGED"
	}
	if kind != "" {
		c.report(kind, path, "the reader expects %s, but the writer writes %s",
			describeType(reader), describeType(writer))
	}
}

// encoding returns the same kind for all scalar types that can replace each other, following "Updating A
// Message Type" in the Protobuf language guide.
func encoding(field protoreflect.FieldDescriptor) protoreflect.Kind {
	switch field.Kind() {
	case protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind,
		protoreflect.EnumKind:
		return protoreflect.Int64Kind
	case protoreflect.Sint32Kind:
		return protoreflect.Sint64Kind
	case protoreflect.Sfixed32Kind:
		return protoreflect.Fixed32Kind
	case protoreflect.Sfixed64Kind:
		return protoreflect.Fixed64Kind
	case protoreflect.StringKind:
		return protoreflect.BytesKind
	}
	return field.Kind()
}

func describeType(field protoreflect.FieldDescriptor) string {
	text := field.Kind().String()
	switch {
	case field.IsMap():
		return "a map"
	case field.Message() != nil:
		text += " " + string(field.Message().FullName())
	case field.Enum() != nil:
		text += " " + string(field.Enum().FullName())
	}
	if field.IsList() {
		return "repeated " + text
	}
	return text
}
