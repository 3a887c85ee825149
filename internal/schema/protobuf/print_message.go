package protobuf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

type (
	fieldProto   = descriptorpb.FieldDescriptorProto
	messageProto = descriptorpb.DescriptorProto
)

// scope tracks the messages of a file or of a message while they are printed.
//
// A map field or a group declares a message implicitly, and that message takes the next position in the
// descriptor. Go's serializer counts these positions, so the messages that precede an implicit one are
// printed before its field. Only map entries may exchange their positions, since no record names them.
type scope struct {
	name       protoreflect.FullName
	messages   []*messageProto
	declares   map[*fieldProto]int // the index of the implicit message of a field
	isImplicit map[int]bool
	hasGroups  bool
	next       int // the index that the next printed message gets
}

// member is a single field, a oneof or an extend block.
type member struct {
	keyword string // "", "oneof" or "extend"
	name    string
	options *descriptorpb.OneofOptions
	fields  []*fieldProto
}

func isGroup(field *fieldProto) bool {
	return field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP
}

func (p *printer) newScope(
	name protoreflect.FullName, messages []*messageProto, fields []*fieldProto,
) *scope {
	s := &scope{name: name, messages: messages, declares: map[*fieldProto]int{}, isImplicit: map[int]bool{}}
	indexes := map[string]int{}
	for i, message := range messages {
		indexes[message.GetName()] = i
		indexes["."+string(name.Append(protoreflect.Name(message.GetName())))] = i
	}
	for _, field := range fields {
		i, isLocal := indexes[field.GetTypeName()]
		if isLocal && !s.isImplicit[i] && (isGroup(field) || messages[i].GetOptions().GetMapEntry()) {
			s.declares[field], s.isImplicit[i] = i, true
			s.hasGroups = s.hasGroups || isGroup(field)
		} else if isGroup(field) {
			p.err = fmt.Errorf("the group %s has no message of its own", field.GetName())
		}
	}
	return s
}

// firstDeclared returns the index of the first message that the fields declare, or -1.
func (s *scope) firstDeclared(fields ...*fieldProto) int {
	for _, field := range fields {
		if i, found := s.declares[field]; found {
			return i
		}
	}
	return -1
}

func (p *printer) messagesUpToImplicit(s *scope) {
	for ; s.next < len(s.messages) && !s.isImplicit[s.next]; s.next++ {
		p.message(s, "message "+s.messages[s.next].GetName(), s.messages[s.next])
	}
}

func (p *printer) remainingMessages(s *scope) {
	p.section()
	p.messagesUpToImplicit(s)
}

func (p *printer) message(parent *scope, head string, message *messageProto) {
	const highest = int32(protowire.MaxValidNumber)
	name := parent.nameOf(message)
	s := p.newScope(name, message.NestedType, slices.Concat(message.Field, message.Extension))
	p.open(head)
	for _, r := range ordered(p, message.ReservedRange, (*descriptorpb.DescriptorProto_ReservedRange).GetStart) {
		p.line("reserved %s;", rangeText(r.GetStart(), r.GetEnd()-1, highest))
	}
	p.reservedNames(message.ReservedName)
	p.section()
	p.optionStatements(message.Options)
	p.members(s, append(p.fieldsAndOneofs(s, message), p.extendBlocks(s, message.Extension)...))
	p.section()
	start := (*descriptorpb.DescriptorProto_ExtensionRange).GetStart
	for _, r := range ordered(p, message.ExtensionRange, start) {
		numbers := rangeText(r.GetStart(), r.GetEnd()-1, highest)
		p.line("extensions %s%s;", numbers, p.bracketed(p.options(r.Options)))
	}
	p.remainingMessages(s)
	p.enums(message.EnumType)
	p.close()
}

// inGroupOrder moves the fields that declare messages to the end, in the order of these messages, if the
// scope has groups.
func (s *scope) inGroupOrder(fields []*fieldProto) []*fieldProto {
	if !s.hasGroups {
		return fields
	}
	return slices.SortedStableFunc(slices.Values(fields), func(a, b *fieldProto) int {
		return cmp.Compare(s.firstDeclared(a), s.firstDeclared(b))
	})
}

func (p *printer) fieldsAndOneofs(s *scope, message *messageProto) []*member {
	var fields, oneofs []*member
	byIndex := map[int32]*member{}
	for _, field := range s.inGroupOrder(ordered(p, message.Field, (*fieldProto).GetNumber)) {
		if field.OneofIndex == nil || field.GetProto3Optional() {
			fields = append(fields, &member{fields: []*fieldProto{field}})
			continue
		}
		i := field.GetOneofIndex()
		if byIndex[i] == nil {
			oneof := message.OneofDecl[i]
			byIndex[i] = &member{keyword: "oneof", name: oneof.GetName(), options: oneof.Options}
			oneofs = append(oneofs, byIndex[i])
		}
		byIndex[i].fields = append(byIndex[i].fields, field)
	}
	return append(fields, oneofs...)
}

func (p *printer) extendBlocks(s *scope, fields []*fieldProto) []*member {
	var blocks []*member
	fields = ordered(p, ordered(p, fields, (*fieldProto).GetNumber), (*fieldProto).GetExtendee)
	for i, field := range s.inGroupOrder(fields) {
		if i == 0 || isGroup(field) || blocks[len(blocks)-1].name != field.GetExtendee() {
			blocks = append(blocks, &member{keyword: "extend", name: field.GetExtendee()})
		}
		last := blocks[len(blocks)-1]
		last.fields = append(last.fields, field)
	}
	return blocks
}

func (p *printer) members(s *scope, members []*member) {
	first := map[*member]int{}
	for _, m := range members {
		first[m] = s.firstDeclared(m.fields...)
	}
	if s.hasGroups {
		slices.SortStableFunc(members, func(a, b *member) int { return cmp.Compare(first[a], first[b]) })
	}
	for i, m := range members {
		if i == 0 || m.keyword != members[i-1].keyword {
			p.section()
		}
		if first[m] >= 0 {
			p.messagesUpToImplicit(s)
		}
		if m.keyword == "" {
			p.field(s, m.fields[0])
			continue
		}
		p.open(m.keyword + " " + m.name)
		p.optionStatements(m.options)
		p.section()
		for _, field := range m.fields {
			p.field(s, field)
		}
		p.close()
	}
}

func (p *printer) field(s *scope, field *fieldProto) {
	tail := fmt.Sprintf(" = %d%s", field.GetNumber(), p.bracketed(p.fieldOptions(field)))
	i, isDeclaration := s.declares[field]
	if !isDeclaration {
		p.line("%s%s %s%s;", p.label(field), typeText(field), field.GetName(), tail)
		return
	}
	if s.hasGroups && i != s.next {
		p.err = fmt.Errorf("no .proto file can declare the messages of %s in this order", s.name)
	}
	s.next++
	if message := s.messages[i]; isGroup(field) {
		p.message(s, p.label(field)+"group "+message.GetName()+tail, message)
	} else {
		p.line("map<%s, %s> %s%s;", typeText(message.Field[0]), typeText(message.Field[1]), field.GetName(), tail)
	}
}

func (p *printer) label(field *fieldProto) string {
	switch {
	case field.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REPEATED:
		return "repeated "
	case field.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REQUIRED:
		return "required "
	case field.GetProto3Optional(), p.syntax == "proto2" && field.OneofIndex == nil:
		return "optional "
	}
	return ""
}

func typeText(field *fieldProto) string {
	return cmp.Or(field.GetTypeName(), strings.ToLower(strings.TrimPrefix(field.GetType().String(), "TYPE_")))
}
