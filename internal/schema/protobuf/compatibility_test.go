package protobuf

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/chronik-go/chronik/internal/schema"
)

var seed = flag.Uint64("seed", 1, "the seed of the generated schemas")

func verdict(reader, writer *Schema) string {
	var found []string
	for _, reason := range reader.CheckReads(writer) {
		found = append(found, reason.Path+" "+reason.Kind)
	}
	return strings.Join(found, ", ")
}

func TestCompatibilityRules(t *testing.T) {
	const both = "oneof o { A a = 1; B b = 2; }"
	for _, c := range []struct{ writer, reader, want string }{
		{"int32 a = 1; A gone = 2;", "uint64 renamed = 1; A added = 3;", ""},
		{"bool a = 1;", "E a = 1; enum E { X = 0; }", ""},
		{"E a = 1; enum E { X = 0; }", "int32 a = 1;", ""},
		{"repeated string a = 1; repeated A b = 2;", "bytes a = 1; A b = 2;", ""},
		{"int32 a = 1;", "repeated int32 a = 1;", ""},
		{"optional int32 a = 1; map<int32, A> m = 2;", "", ""},
		{"map<int32, A> a = 1;", "map<int64, A> b = 1;", ""},
		{"message X {} message Y {}", "message Z {} message Y {} message X {}", ""},
		{"A a = 1;", both, ""},
		{both, "A a = 1; B b = 2;", ""},
		{both, "oneof renamed { A a = 1; B b = 2; }", ""},
		{"int32 a = 1;", "sint32 a = 1;", "M.a FIELD_SCALAR_KIND_CHANGED"},
		{"float a = 1;", "fixed32 a = 1;", "M.a FIELD_SCALAR_KIND_CHANGED"},
		{"A a = 1;", "bytes a = 1;", "M.a FIELD_KIND_CHANGED"},
		{"map<int32, A> a = 1;", "repeated A a = 1;", "M.a FIELD_KIND_CHANGED"},
		{"map<int32, A> a = 1;", "map<int32, B> a = 1;", "M.a.value FIELD_NAMED_TYPE_CHANGED"},
		{"repeated int32 a = 1;", "int32 a = 1;", "M.a FIELD_NUMERIC_LABEL_CHANGED"},
		{"optional int32 a = 1;", "repeated int32 a = 1;", "M.a FIELD_NUMERIC_LABEL_CHANGED"},
		{"message X {}", "", "M.X MESSAGE_REMOVED"},
		{both, "A a = 1; oneof o { B b = 2; }", ""},
		{both, "oneof renamed { B b = 2; }", "M.a ONEOF_FIELD_REMOVED"},
		{both, "oneof o { A a = 1; }", "M.b ONEOF_FIELD_REMOVED"},
		{"A a = 1; B b = 2;", both, "M.b MULTIPLE_FIELDS_MOVED_TO_ONEOF"},
		{"A a = 1; oneof o { B b = 2; }", both, "M.a FIELD_MOVED_TO_EXISTING_ONEOF"},
	} {
		const file = proto3 + "message M { %s } message A { M m = 1; } message B {}"
		got := verdict(mustParse(t, fmt.Sprintf(file, c.reader)), mustParse(t, fmt.Sprintf(file, c.writer)))
		if got != c.want {
			t.Errorf("from %q to %q: got %q, want %q", c.writer, c.reader, got, c.want)
		}
	}
}

func TestCompatibilityOfProto2Files(t *testing.T) {
	const (
		required = "message M { required M a = 1; }"
		extended = "message M { extensions 1; } extend M { optional bool x = 1; }"
		optional = "message M { optional M a = 1; }"
	)
	for _, c := range []struct{ writer, reader, want string }{
		{"package a;" + required, "package b;" + required, "package PACKAGE_CHANGED"},
		{required, optional, ""},
		{optional, required, "M.a REQUIRED_FIELD_ADDED"},
		{"message M {}", required, "M.a REQUIRED_FIELD_ADDED"},
		{required, "message M {}", "M.a REQUIRED_FIELD_REMOVED"},
		{extended, optional, "M.a FIELD_KIND_CHANGED"},
		{optional, "message M { optional group A = 1 {} }", "M.a FIELD_KIND_CHANGED"},
	} {
		wantText(t, verdict(mustParse(t, c.reader), mustParse(t, c.writer)), c.want)
	}
}

func TestCompatibilityFollowsImports(t *testing.T) {
	version := func(zip string) *Schema {
		return mustParse(t, proto3+`import "b"; message M { map<string, B> b = 1; }`,
			schema.Dependency{Name: "a", Text: proto3 + "package geo; message A { " + zip + " zip = 1; }"},
			schema.Dependency{Name: "b", Text: proto3 + `import "a"; message B { geo.A a = 1; }`})
	}
	wantText(t, verdict(version("int64"), version("int32")), "")
	wantText(t, verdict(version("string"), version("int32")), "geo.A.zip FIELD_SCALAR_KIND_CHANGED")
}

var (
	fieldTypes = strings.Fields(`int32 int64 uint32 uint64 bool E sint32 sint64 fixed32 sfixed32 fixed64
		sfixed64 float double string bytes N N N N`)
	placements = strings.Fields("absent optional optional required repeated map x x y")
)

// generatedFile describes four fields of the message M, and four of the message N.
type generatedFile [8]struct{ placement, fieldType string }

func (g generatedFile) text(syntax string) string {
	text := fmt.Sprintf("syntax = %q; enum E { ZERO = 0; ONE = 1; }", syntax)
	for m, message := range []string{"M", "N"} {
		text += "message " + message + " {"
		oneofs := map[string]string{}
		for i, f := range g[4*m : 4*m+4] {
			tail := fmt.Sprintf(" f%d = %[1]d;", i+1)
			switch {
			case f.placement == "absent", f.fieldType == message:
			case f.placement == "x", f.placement == "y":
				oneofs[f.placement] += f.fieldType + tail
			case f.placement == "map":
				text += "map<string, " + f.fieldType + ">" + tail
			case f.placement == "required" && syntax == "proto3":
				text += f.fieldType + tail
			default:
				text += f.placement + " " + f.fieldType + tail
			}
		}
		for _, name := range []string{"x", "y"} {
			if oneofs[name] != "" {
				text += "oneof " + name + " {" + oneofs[name] + "}"
			}
		}
		text += "}"
	}
	return text
}

// generateJSON sets random fields to 1, the value that every scalar type can hold and that is no default.
func generateJSON(r *rand.Rand, message protoreflect.MessageDescriptor) string {
	var members []string
	isTaken := map[protoreflect.Name]bool{}
	for _, i := range r.Perm(message.Fields().Len()) {
		field := message.Fields().Get(i)
		if isTaken[oneofName(field)] || !isRequired(field) && r.IntN(4) == 0 {
			continue
		}
		isTaken[oneofName(field)] = oneofName(field) != ""
		element, format, value := field, "%q:%s", "1"
		if field.IsMap() {
			element, format = field.MapValue(), `%q:{"k":%s}`
		} else if field.IsList() {
			format = "%q:[%s]"
		}
		switch element.Kind() {
		case protoreflect.MessageKind:
			value = generateJSON(r, element.Message())
		case protoreflect.BoolKind:
			value = "true"
		case protoreflect.StringKind:
			value = `"1"`
		case protoreflect.BytesKind:
			value = `"MQ=="`
		}
		members = append(members, fmt.Sprintf(format, field.Name(), value))
	}
	return "{" + strings.Join(members, ",") + "}"
}

// isPreserved reports whether every written field that the reader declares was read with the value 1.
func isPreserved(written, read protoreflect.Message) bool {
	element := func(m protoreflect.Message, field protoreflect.FieldDescriptor) any {
		value := m.Get(field)
		if field.IsMap() {
			value = value.Map().Get(protoreflect.ValueOfString("k").MapKey())
		} else if field.IsList() {
			value = value.List().Get(0)
		}
		return value.Interface()
	}
	for field := range written.Range {
		target := read.Descriptor().Fields().ByNumber(field.Number())
		if target == nil {
			continue
		}
		if !read.Has(target) {
			return false
		}
		got := element(read, target)
		if inner, ok := element(written, field).(protoreflect.Message); ok {
			if !isPreserved(inner, got.(protoreflect.Message)) {
				return false
			}
		} else if text := fmt.Sprint(got); text != "1" && text != "true" && text != "[49]" {
			return false
		}
	}
	return true
}

func TestCompatibleReaderReadsGeneratedData(t *testing.T) {
	t.Logf("seed %d", *seed)
	r := rand.New(rand.NewPCG(*seed, 0))
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	pairs, compatible := 3000, 0
	if testing.Short() {
		pairs = 500
	}
	for range pairs {
		var g generatedFile
		for i := range g {
			g[i].placement, g[i].fieldType = pick(placements...), pick(fieldTypes...)
		}
		syntax := pick("proto2", "proto3")
		writer := mustParse(t, g.text(syntax))
		g[r.IntN(len(g))].placement, g[r.IntN(len(g))].fieldType = pick(placements...), pick(fieldTypes...)
		reader := mustParse(t, g.text(pick(syntax, "proto2", "proto3")))
		if verdict(reader, writer) != "" {
			continue
		}
		compatible++
		checkForms(t, reader)
		for i := range 10 {
			from, to := writer.file.Messages().Get(i%2), reader.file.Messages().Get(i%2)
			value := generateJSON(r, from)
			data := mustEncode(t, writer, value, string(from.Name()))[len(writer.encodeIndexes(from)):]
			written, read := dynamicpb.NewMessage(from), dynamicpb.NewMessage(to)
			if err := proto.Unmarshal(data, written); err != nil {
				t.Fatal(err)
			}
			if err := proto.Unmarshal(data, read); err != nil || !isPreserved(written, read) {
				t.Fatalf("%s was read as %v (%v)\nwriter:\n%s\nreader:\n%s",
					value, read, err, writer.Canonical(), reader.Canonical())
			}
		}
	}
	if compatible < pairs/20 || compatible == pairs {
		t.Errorf("%d of %d pairs are compatible, so the generator tests too little", compatible, pairs)
	}
}
