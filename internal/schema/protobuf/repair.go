package protobuf

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Confluent's registry checks little more than that a file parses and that its types exist. This file links
// what protoc refuses, by keeping only those parts of a file that decide how a payload is read.

type enumProto = descriptorpb.EnumDescriptorProto

// toleratedSyntax are the errors of the parser that do not affect a payload.
var toleratedSyntax = []string{
	"is in disallowed reserved range", "oneof must contain at least one field", "is already reserved",
	"extend sections must define at least one extension",
}

// wellKnownFiles define the types that Confluent's registry finds without an import.
var wellKnownFiles = []string{"any", "duration", "empty", "field_mask", "struct", "timestamp", "wrappers"}

// repairResolver resolves the names in repaired files. Their enums are built apart from them, because
// Protobuf's Java library scopes a value in its enum, and so lets two enums have values of one name.
type repairResolver struct {
	*protoregistry.Files
	enums map[protoreflect.FullName]protoreflect.EnumDescriptor
}

// FindDescriptorByName implements protodesc.Resolver.
func (r *repairResolver) FindDescriptorByName(name protoreflect.FullName) (protoreflect.Descriptor, error) {
	if enum := r.enums[name]; enum != nil {
		return enum, nil
	}
	return r.Files.FindDescriptorByName(name)
}

// openEnum lets a proto3 field use an enum that breaks the rules for proto3 enums.
type openEnum struct{ protoreflect.EnumDescriptor }

// IsClosed implements protoreflect.EnumDescriptor.
func (openEnum) IsClosed() bool { return false }

// linkRepaired is like link for a file with flaws. It also resolves the field types of parsed, which keeps
// its flaws.
func (c *compiler) linkRepaired(parsed parser.Result) (protoreflect.FileDescriptor, error) {
	source := parsed.FileDescriptorProto()
	if _, err := c.loadImports(source); err != nil {
		return nil, err
	}
	if _, err := options.InterpretUnlinkedOptions(parsed); err != nil {
		return nil, err
	}
	repaired := proto.CloneOf(source)
	if err := c.repairFile(repaired); err != nil {
		return nil, err
	}
	file, err := protodesc.NewFile(repaired, c.repair)
	if err != nil {
		return nil, err
	}
	fields := map[protoreflect.FullName]protoreflect.FieldDescriptor{}
	for _, field := range declarations[protoreflect.FieldDescriptor](file) {
		fields[field.FullName()] = field
	}
	err = walk.DescriptorProtos(source, func(name protoreflect.FullName, declaration proto.Message) error {
		if field, ok := declaration.(*fieldProto); ok && fields[name] != nil {
			linked := protodesc.ToFieldDescriptorProto(fields[name])
			field.Type, field.TypeName, field.Extendee = linked.Type, linked.TypeName, linked.Extendee
		}
		return nil
	})
	return file, cmp.Or(err, c.register(file))
}

func (c *compiler) repairFile(file *fileProto) error {
	isProto3 := file.GetSyntax() == "proto3"
	err := walk.DescriptorProtos(file, func(name protoreflect.FullName, declaration proto.Message) error {
		switch d := declaration.(type) {
		case *enumProto:
			return c.addEnum(file.GetName(), name, proto.CloneOf(d))
		case *fieldProto:
			repairField(d, isProto3)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if serialized, _ := marshal(file); bytes.Contains(serialized, []byte("google.protobuf.")) {
		for _, name := range wellKnownFiles {
			_ = c.load("google/protobuf/" + name + ".proto") // It fails if a reference defines the same types.
		}
	}
	// A file can use the types of indirect imports too.
	paths := map[string]bool{}
	for imported := range c.files.RangeFiles {
		paths[imported.Path()] = true
	}
	file.Dependency, file.PublicDependency, file.WeakDependency = slices.Sorted(maps.Keys(paths)), nil, nil
	file.EnumType, file.Service, file.Extension = nil, nil, payloadExtensions(file.Extension, isProto3)
	for _, message := range file.MessageType {
		repairMessage(message, isProto3)
	}
	return nil
}

// addEnum builds an enum in a file of its own, which has the path of the file that declares it.
func (c *compiler) addEnum(path string, name protoreflect.FullName, enum *enumProto) error {
	numbers := map[int32]bool{}
	for _, value := range enum.Value {
		numbers[value.GetNumber()] = true
	}
	enum.Options = &descriptorpb.EnumOptions{AllowAlias: new(len(numbers) < len(enum.Value))}
	enum.ReservedName, enum.ReservedRange = nil, nil
	if !numbers[0] { // Java has the same name for a number that an enum lacks.
		unknown := fmt.Sprintf("UNKNOWN_ENUM_VALUE_%s_0", enum.GetName())
		enum.Value = append(enum.Value, &descriptorpb.EnumValueDescriptorProto{Name: &unknown, Number: new(int32)})
	}
	slices.SortStableFunc(enum.Value, func(a, b *descriptorpb.EnumValueDescriptorProto) int {
		return cmp.Compare(uint32(a.GetNumber()), uint32(b.GetNumber())) // Zero comes first.
	})
	file, err := protodesc.NewFile(
		&fileProto{Name: &path, Package: new(string(name.Parent())), EnumType: []*enumProto{enum}}, nil)
	if err == nil {
		c.repair.enums[name] = openEnum{file.Enums().Get(0)}
	}
	return err
}

func repairField(field *fieldProto, isProto3 bool) {
	field.DefaultValue = nil
	if isProto3 && field.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REQUIRED {
		field.Label = descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum()
	}
	if field.Options != nil {
		field.Options.Packed = nil // A reader accepts both encodings.
	}
}

func repairMessage(message *messageProto, isProto3 bool) {
	message.EnumType, message.ReservedName, message.ReservedRange = nil, nil, nil
	if message.Extension = payloadExtensions(message.Extension, isProto3); isProto3 {
		message.ExtensionRange = nil
	}
	uses, oneofs := map[string]int{}, message.OneofDecl
	positions := map[int32]int32{}
	message.OneofDecl = nil
	for _, field := range message.Field {
		if uses[field.GetName()]++; field.GetJsonName() != field.GetName() {
			uses[field.GetJsonName()]++
		}
		if field.OneofIndex != nil {
			positions[field.GetOneofIndex()] = 0
		}
	}
	for _, i := range slices.Sorted(maps.Keys(positions)) { // An empty oneof is left out.
		positions[i], message.OneofDecl = int32(len(message.OneofDecl)), append(message.OneofDecl, oneofs[i])
	}
	for _, field := range message.Field {
		if uses[field.GetJsonName()] > 1 {
			field.JsonName = field.Name
		}
		if field.OneofIndex != nil {
			field.OneofIndex = new(positions[field.GetOneofIndex()])
		}
	}
	for _, nested := range message.NestedType {
		repairMessage(nested, isProto3)
	}
}

// payloadExtensions removes the extensions that define options, which are all that proto3 can have.
func payloadExtensions(extensions []*fieldProto, isProto3 bool) []*fieldProto {
	return slices.DeleteFunc(extensions, func(field *fieldProto) bool {
		return isProto3 || strings.HasPrefix(strings.TrimPrefix(field.GetExtendee(), "."), "google.protobuf.")
	})
}
