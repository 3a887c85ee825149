package protobuf

import (
	"fmt"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/chronik-go/chronik/schema"
)

// Schema is a parsed .proto file with its imports. It implements schema.Schema.
type Schema struct {
	file       protoreflect.FileDescriptor
	files      *protoregistry.Files // file and its direct and indirect imports
	types      *dynamicpb.Types     // of files
	canonical  string
	normalized string
}

// Parse returns the *Schema for the text of a .proto file or a FileDescriptorProto in base64. Dependencies
// can have either form too. Of the limits, Parse applies only Depth and Lenient.
func Parse(source schema.Source, limits schema.Limits) (_ schema.Schema, err error) {
	defer recoverAsError(&err)
	c := newCompiler(source.Dependencies)
	c.lenient = limits.Lenient
	path := c.rootPath()
	parsed, err := c.parse(path, source.Text, limits.Depth)
	if err != nil {
		return nil, err
	}
	s := &Schema{files: c.files}
	// Linking replaces the names and options as they were written, so the canonical text is printed first.
	if s.canonical, err = printFile(parsed.FileDescriptorProto(), nil, false); err != nil {
		return nil, err
	}
	if s.file, err = c.link(parsed); err != nil {
		return nil, err
	}
	if s.normalized, err = printFile(protodesc.ToFileDescriptorProto(s.file), s.files, true); err != nil {
		return nil, err
	}
	if max(len(s.canonical), len(s.normalized)) > schema.MaxLimits.Bytes {
		return nil, fmt.Errorf("%w: the formatted schema has more than %d bytes",
			schema.ErrLimit, schema.MaxLimits.Bytes)
	}
	s.types = dynamicpb.NewTypes(s.files)
	return s, nil
}

// Type returns schema.Protobuf.
func (s *Schema) Type() schema.Type { return schema.Protobuf }

// Name returns the full name of the first message, or "" if the file has no message.
func (s *Schema) Name() string {
	if s.file.Messages().Len() == 0 {
		return ""
	}
	return string(s.file.Messages().Get(0).FullName())
}

// Canonical returns the file without comments, in the layout of Confluent's registry.
func (s *Schema) Canonical() string { return s.canonical }

// Normalized returns the canonical text with full type names, and with imports, options, fields and enum
// values sorted.
func (s *Schema) Normalized() string { return s.normalized }

// recoverAsError turns a panic into an error. The libraries panic on some inputs that protoc never produces,
// such as a message named google.protobuf.Timestamp that has other fields.
func recoverAsError(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("malformed Protobuf input: %v", cause)
	}
}
