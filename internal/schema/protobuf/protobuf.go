package protobuf

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/chronik-go/chronik/internal/schema"
)

// Schema is a parsed .proto file with its imports. It implements schema.Schema.
type Schema struct {
	file       protoreflect.FileDescriptor
	files      *protoregistry.Files // file and its direct and indirect imports
	types      *dynamicpb.Types     // of files
	canonical  string
	normalized string

	flawed          *fileProto // the file as it was written, if file is a repaired copy
	declaredEntries nameSet    // the map entries that have an index, because the text declares them
	// indexed is the file whose messages records name. byIndex has its messages by the name of their parent.
	indexed protoreflect.FileDescriptor
	byIndex map[protoreflect.FullName][]protoreflect.MessageDescriptor
}

// Parse returns the *Schema for the text of a .proto file or a FileDescriptorProto in base64. Dependencies
// can have either form too, and may always have the flaws that Lenient admits. Of the limits, Parse applies
// only Depth and Lenient.
func Parse(source schema.Source, limits schema.Limits) (schema.Schema, error) {
	c := newCompiler(source.Dependencies, limits)
	s, err := c.compile(source)
	if err == nil {
		return s, nil
	}
	if (limits.Lenient || c.hasFlawedImport) && !errors.Is(err, schema.ErrLimit) {
		c = newCompiler(source.Dependencies, limits)
		c.repair = &repairResolver{c.files, map[protoreflect.FullName]protoreflect.EnumDescriptor{}}
		if s, repairErr := c.compile(source); repairErr == nil {
			return s, nil
		}
	}
	return nil, err
}

func (c *compiler) compile(source schema.Source) (_ *Schema, err error) {
	defer recoverAsError(&err)
	parsed, err := c.parse(c.rootPath(), source.Text, c.limits)
	if err != nil {
		return nil, err
	}
	s := &Schema{files: c.files, declaredEntries: c.declaredEntries}
	// Linking replaces the names and options as they were written, so the canonical text is printed first.
	if s.canonical, err = printFile(parsed.FileDescriptorProto(), nil, false); err != nil {
		return nil, err
	}
	if s.file, err = c.link(parsed); err != nil {
		return nil, err
	}
	if c.repair != nil {
		s.flawed = parsed.FileDescriptorProto()
	}
	file, isRenumbered := s.descriptor()
	if isRenumbered = isRenumbered && source.SkipsMapEntries; isRenumbered {
		s.declaredEntries = nil
		file, _ = s.descriptor()
	}
	if s.normalized, err = printFile(file, s.files, true); err != nil {
		return nil, err
	}
	if isRenumbered { // The text as it was written would give the client's indexes another meaning.
		s.canonical = s.normalized
	}
	if max(len(s.canonical), len(s.normalized)) > schema.MaxLimits.Bytes {
		return nil, fmt.Errorf("%w: the formatted schema has more than %d bytes",
			schema.ErrLimit, schema.MaxLimits.Bytes)
	}
	s.types = dynamicpb.NewTypes(s.files)
	return s, s.indexMessages(file)
}

// descriptor returns a copy of the file in which placeholders stand for the map entries that the text
// declares, and reports whether it needed any.
func (s *Schema) descriptor() (file *fileProto, hasNewPlaceholders bool) {
	file = s.plainDescriptor()
	return file, addPlaceholders(file, s.isDeclaredEntry)
}

// plainDescriptor returns a copy of the file.
func (s *Schema) plainDescriptor() *fileProto {
	if s.flawed != nil {
		return proto.CloneOf(s.flawed)
	}
	return protodesc.ToFileDescriptorProto(s.file)
}

func (s *Schema) isDeclaredEntry(name protoreflect.FullName) bool { return s.declaredEntries[name] }

// Type returns schema.Protobuf.
func (s *Schema) Type() schema.Type { return schema.Protobuf }

// Name returns the full name of the first message, or "" if the file has no message.
func (s *Schema) Name() string {
	if first := s.firstMessage(); first != nil {
		return string(first.FullName())
	}
	return ""
}

// Canonical returns the file without comments, in the layout of Confluent's registry.
func (s *Schema) Canonical() string { return s.canonical }

// Normalized returns the canonical text with full type names, and with imports, options, fields and enum
// values sorted. Every message has the index that it has in the canonical text.
func (s *Schema) Normalized() string { return s.normalized }

// recoverAsError turns a panic into an error. The libraries panic on some inputs that protoc never produces,
// such as a message named google.protobuf.Timestamp that has other fields.
func recoverAsError(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("malformed Protobuf input: %v", cause)
	}
}
