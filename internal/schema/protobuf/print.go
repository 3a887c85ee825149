package protobuf

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// printer writes a file descriptor as text. A block consists of sections with empty lines between them.
type printer struct {
	normalize  bool
	syntax     string // proto2, proto3 or editions
	types      *dynamicpb.Types
	innerNames map[string]bool // the names that can hide a top-level name

	out          strings.Builder
	depth        int
	isBlockEmpty bool // nothing follows the last opening brace yet
	isNewSection bool
	err          error
}

// printFile returns the text of a file. files defines the custom options, and is nil if the file is not
// linked: then its names and options are printed as they were written.
func printFile(
	file *descriptorpb.FileDescriptorProto, files *protoregistry.Files, normalize bool,
) (string, error) {
	p := &printer{normalize: normalize, syntax: cmp.Or(file.GetSyntax(), "proto2")}
	if files != nil {
		p.types = dynamicpb.NewTypes(files)
		p.innerNames, p.err = innerNames(file, files)
	}
	if p.syntax == "editions" {
		p.line("edition = %q;", strings.TrimPrefix(file.GetEdition().String(), "EDITION_"))
	} else {
		p.line("syntax = %q;", p.syntax)
	}
	if file.GetPackage() != "" {
		p.line("package %s;", file.GetPackage())
	}
	p.imports(file)
	p.section()
	p.optionStatements(file.Options)
	p.section()
	s := p.newScope(protoreflect.FullName(file.GetPackage()), file.MessageType, file.Extension)
	p.messagesUpToImplicit(s)
	p.enums(file.EnumType)
	p.members(s, p.extendBlocks(s, file.Extension))
	p.remainingMessages(s)
	p.section()
	for _, service := range file.Service {
		p.service(service)
	}
	return p.out.String()[1:] + "\n", p.err
}

func (p *printer) section() { p.isNewSection = true }

// line starts a new line, and leaves it open so that a brace can follow.
func (p *printer) line(format string, arguments ...any) {
	if p.isNewSection && !p.isBlockEmpty {
		p.out.WriteByte('\n')
	}
	p.isNewSection, p.isBlockEmpty = false, false
	text := "\n" + fmt.Sprintf(format, arguments...)
	p.out.WriteString(strings.ReplaceAll(text, "\n", "\n"+strings.Repeat("  ", p.depth)))
}

func (p *printer) open(head string) {
	p.line("%s {", head)
	p.depth++
	p.isBlockEmpty = true
}

func (p *printer) close() {
	p.depth--
	p.isNewSection = false
	if p.isBlockEmpty {
		p.out.WriteByte('}')
		p.isBlockEmpty = false
		return
	}
	p.line("}")
}

// ordered returns the items sorted by key if the printer normalizes, and otherwise unchanged.
func ordered[T any, K cmp.Ordered](p *printer, items []T, key func(T) K) []T {
	if !p.normalize {
		return items
	}
	return slices.SortedStableFunc(slices.Values(items), func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}

func (p *printer) imports(file *descriptorpb.FileDescriptorProto) {
	modifiers := map[string]string{}
	for _, i := range file.PublicDependency {
		modifiers[file.Dependency[i]] = "public "
	}
	for _, i := range file.WeakDependency {
		modifiers[file.Dependency[i]] = "weak "
	}
	p.section()
	for _, modifier := range []string{"", "public ", "weak "} {
		for _, path := range ordered(p, file.Dependency, func(path string) string { return path }) {
			if modifiers[path] == modifier {
				p.line("import %s%s;", modifier, quote(path))
			}
		}
	}
}

func (p *printer) enums(enums []*descriptorpb.EnumDescriptorProto) {
	for _, enum := range enums {
		p.open("enum " + enum.GetName())
		start := (*descriptorpb.EnumDescriptorProto_EnumReservedRange).GetStart
		for _, r := range ordered(p, enum.ReservedRange, start) {
			p.line("reserved %s;", rangeText(r.GetStart(), r.GetEnd(), math.MaxInt32))
		}
		p.reservedNames(enum.ReservedName)
		p.section()
		p.optionStatements(enum.Options)
		// The first value is the default, and the first alias of a number is its name in JSON.
		first := enum.Value[:min(1, len(enum.Value))]
		others := ordered(p, enum.Value[len(first):], (*descriptorpb.EnumValueDescriptorProto).GetNumber)
		for _, value := range slices.Concat(first, others) {
			p.line("%s = %d%s;", value.GetName(), value.GetNumber(), p.bracketed(p.options(value.Options)))
		}
		p.close()
	}
}

func (p *printer) reservedNames(names []string) {
	for _, name := range ordered(p, names, func(name string) string { return name }) {
		if p.syntax != "editions" || !protoreflect.Name(name).IsValid() {
			name = quote(name)
		}
		p.line("reserved %s;", name)
	}
}

func rangeText(first, last, highest int32) string {
	switch last {
	case first:
		return fmt.Sprint(first)
	case highest:
		return fmt.Sprintf("%d to max", first)
	}
	return fmt.Sprintf("%d to %d", first, last)
}

func (p *printer) service(service *descriptorpb.ServiceDescriptorProto) {
	p.open("service " + service.GetName())
	p.optionStatements(service.Options)
	p.section()
	for _, method := range service.Method {
		input, output := method.GetInputType(), method.GetOutputType()
		if method.GetClientStreaming() {
			input = "stream " + input
		}
		if method.GetServerStreaming() {
			output = "stream " + output
		}
		head := fmt.Sprintf("rpc %s (%s) returns (%s)", method.GetName(), input, output)
		if len(p.options(method.Options)) == 0 {
			p.line("%s;", head)
			continue
		}
		p.open(head)
		p.optionStatements(method.Options)
		p.close()
		p.out.WriteByte(';')
	}
	p.close()
}
