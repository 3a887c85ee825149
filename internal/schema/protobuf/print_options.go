package protobuf

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

const (
	// uninterpretedField holds the options of a declaration that are not resolved to fields.
	uninterpretedField = "uninterpreted_option"
	// maxIndentedDepth is the depth from which an option's value stays on one line, so that indentation
	// cannot multiply the size of the text.
	maxIndentedDepth = 4
)

// optionsProto is FileOptions, MessageOptions, FieldOptions and so on.
type optionsProto interface {
	proto.Message
	GetUninterpretedOption() []*descriptorpb.UninterpretedOption
}

// option is the text of an option, or of one field in an option's value.
type option struct{ name, value string }

func optionsOf(declaration proto.Message) optionsProto {
	m := declaration.ProtoReflect()
	return m.Get(m.Descriptor().Fields().ByName("options")).Message().Interface().(optionsProto)
}

func (p *printer) assignments(options []option, operator string) []string {
	var texts []string
	for _, o := range ordered(p, options, func(o option) string { return strings.TrimLeft(o.name, "(.") }) {
		texts = append(texts, o.name+operator+o.value)
	}
	return texts
}

func (p *printer) optionStatements(options optionsProto) {
	for _, text := range p.assignments(p.options(options), " = ") {
		p.line("option %s;", text)
	}
}

// bracketed formats the options that follow a number.
func (p *printer) bracketed(options []option) string {
	texts := p.assignments(options, " = ")
	switch len(texts) {
	case 0:
		return ""
	case 1:
		return " [" + texts[0] + "]"
	}
	return " " + enclose("[", texts, "]", 0)
}

func enclose(left string, items []string, right string, depth int) string {
	if len(items) == 0 || depth >= maxIndentedDepth {
		return left + strings.Join(items, ", ") + right
	}
	return left + strings.ReplaceAll("\n"+strings.Join(items, ",\n"), "\n", "\n  ") + "\n" + right
}

// fieldOptions includes default and json_name, which a descriptor stores outside the options.
func (p *printer) fieldOptions(field *fieldProto) []option {
	options := p.options(field.Options)
	if field.DefaultValue != nil {
		value := field.GetDefaultValue()
		switch {
		case field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_STRING:
			value = quote(value)
		case field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_BYTES:
			value = `"` + value + `"` // A descriptor stores bytes with their escapes.
		case value == "-0":
			value = "-0.0"
		}
		options = append(options, option{"default", value})
	}
	if hasCustomJSONName(field) {
		options = append(options, option{"json_name", quote(field.GetJsonName())})
	}
	return options
}

func (p *printer) options(source optionsProto) []option {
	var options []option
	if p.types != nil && source.ProtoReflect().IsValid() {
		options = p.interpreted(source)
	}
	for _, o := range source.GetUninterpretedOption() {
		options = append(options, option{optionName(o), p.uninterpretedValue(o)})
	}
	return options
}

// interpreted decodes the options again, because a decoded descriptor has custom options as unknown fields.
func (p *printer) interpreted(source optionsProto) []option {
	m := dynamicpb.NewMessage(source.ProtoReflect().Descriptor())
	serialized, err := marshal(source)
	if err = cmp.Or(err, unmarshal(serialized, m, p.types)); err != nil {
		p.err = fmt.Errorf("invalid options: %w", err)
		return nil
	}
	m.Clear(m.Descriptor().Fields().ByName(uninterpretedField))
	var options []option
	for _, field := range p.populatedFields(m) {
		name := string(field.Name())
		if field.IsExtension() {
			name = string(field.FullName())
			if first, _, _ := strings.Cut(name, "."); p.innerNames[first] {
				name = "." + name
			}
			name = "(" + name + ")"
		}
		for _, value := range p.values(field, m.Get(field), 0) {
			options = append(options, option{name, value})
		}
	}
	return options
}

// innerNames returns the names that are declared below the top level. In the package io.confluent, for
// example, (confluent.field_meta) needs a leading dot.
func innerNames(file *descriptorpb.FileDescriptorProto, files *protoregistry.Files) (map[string]bool, error) {
	names := map[string]bool{}
	for other := range files.RangeFiles {
		for name := other.Package(); name.Parent() != ""; name = name.Parent() {
			if strings.HasPrefix(file.GetPackage()+".", string(name.Parent())+".") {
				names[string(name.Name())] = true
			}
		}
	}
	return names, walk.DescriptorProtos(file, func(name protoreflect.FullName, _ proto.Message) error {
		if name.Parent() != "" {
			names[string(name.Name())] = true
		}
		return nil
	})
}

func (p *printer) populatedFields(m protoreflect.Message) []protoreflect.FieldDescriptor {
	if err := checkNoUnknownFields(m); err != nil {
		p.err = fmt.Errorf("no imported file defines an option of the descriptor: %w", err)
	}
	var fields []protoreflect.FieldDescriptor
	for field := range m.Range {
		fields = append(fields, field)
	}
	slices.SortFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return int(a.Number() - b.Number()) })
	return fields
}

// values formats each element of a list or a map, or the single value of another field.
func (p *printer) values(field protoreflect.FieldDescriptor, value protoreflect.Value, depth int) []string {
	var texts []string
	switch {
	case field.IsMap():
		for key, element := range value.Map().Range {
			entry := []string{
				"key: " + scalarText(key.Interface()),
				"value: " + p.value(field.MapValue(), element, depth+1),
			}
			texts = append(texts, enclose("{", entry, "}", depth))
		}
		slices.Sort(texts)
	case field.IsList():
		for i := range value.List().Len() {
			texts = append(texts, p.value(field, value.List().Get(i), depth))
		}
	default:
		texts = append(texts, p.value(field, value, depth))
	}
	return texts
}

func (p *printer) value(field protoreflect.FieldDescriptor, value protoreflect.Value, depth int) string {
	if field.Enum() != nil {
		if named := field.Enum().Values().ByNumber(value.Enum()); named != nil {
			return string(named.Name())
		}
	}
	if field.Message() == nil {
		return scalarText(value.Interface())
	}
	var options []option
	m := value.Message()
	for _, inner := range p.populatedFields(m) {
		o := option{name: inner.TextName()}
		if inner.Cardinality() == protoreflect.Repeated {
			o.value = enclose("[", p.values(inner, m.Get(inner), depth+2), "]", depth+1)
		} else {
			o.value = p.value(inner, m.Get(inner), depth+1)
		}
		options = append(options, o)
	}
	return enclose("{", p.assignments(options, ": "), "}", depth)
}

func optionName(o *descriptorpb.UninterpretedOption) string {
	parts := make([]string, len(o.Name))
	for i, part := range o.Name {
		if parts[i] = part.GetNamePart(); part.GetIsExtension() {
			parts[i] = "(" + parts[i] + ")"
		}
	}
	return strings.Join(parts, ".")
}

func (p *printer) uninterpretedValue(o *descriptorpb.UninterpretedOption) string {
	switch {
	case o.IdentifierValue != nil:
		return o.GetIdentifierValue()
	case o.PositiveIntValue != nil:
		return scalarText(o.GetPositiveIntValue())
	case o.NegativeIntValue != nil:
		return scalarText(o.GetNegativeIntValue())
	case o.DoubleValue != nil:
		return scalarText(o.GetDoubleValue())
	case o.AggregateValue == nil:
		return scalarText(o.StringValue)
	}
	text, err := scan("option o = {"+o.GetAggregateValue()+"};", maxValueDepth)
	if err != nil {
		p.err = err
		return ""
	}
	tree, err := parser.Parse("", strings.NewReader(string(text)), newHandler(""))
	if err != nil {
		p.err = fmt.Errorf("the value of the option %s: %w", optionName(o), err)
		return ""
	}
	return p.literal(tree.Decls[0].(*ast.OptionNode).Val, 0)
}

func (p *printer) literal(node ast.ValueNode, depth int) string {
	switch value := node.Value().(type) {
	case []*ast.MessageFieldNode:
		var options []option
		for _, field := range value {
			options = append(options, option{field.Name.Value(), p.literal(field.Val, depth+1)})
		}
		return enclose("{", p.assignments(options, ": "), "}", depth)
	case []ast.ValueNode:
		var texts []string
		for _, element := range value {
			texts = append(texts, p.literal(element, depth+1))
		}
		return enclose("[", texts, "]", depth)
	default:
		return scalarText(value)
	}
}

func scalarText(value any) string {
	switch v := value.(type) {
	case string:
		return quote(v)
	case []byte:
		return quote(string(v))
	case float32, float64:
		text := strings.ToLower(strings.TrimPrefix(fmt.Sprint(v), "+"))
		if _, err := strconv.ParseInt(text, 10, 64); err == nil {
			text += ".0"
		}
		return text
	}
	return fmt.Sprint(value)
}

// quote returns a string literal. The output of strconv.Quote depends on Go's Unicode version, and its \u
// escapes are unknown to some Protobuf parsers.
func quote(text string) string {
	quoted := []byte{'"'}
	isUTF8 := utf8.ValidString(text) && !strings.ContainsRune(text, utf8.RuneError)
	for _, b := range []byte(text) {
		switch i := strings.IndexByte("\"\\\n\r\t", b); {
		case i >= 0:
			quoted = append(quoted, '\\', `"\nrt`[i])
		case b < ' ', b == 0x7f, b > 0x7f && !isUTF8:
			quoted = fmt.Appendf(quoted, `\%03o`, b)
		default:
			quoted = append(quoted, b)
		}
	}
	return string(append(quoted, '"'))
}
