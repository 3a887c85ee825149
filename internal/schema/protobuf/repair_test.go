package protobuf

import (
	"cmp"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

func TestFlawsThatConfluentAcceptsStayUsable(t *testing.T) {
	dependencies := []schema.Dependency{
		{Name: "far", Text: `package far; enum Old { ONE = 1; } message Far {}`},
		{Name: "near", Text: proto3 + `import "far";`},
	}
	parseStored := func(text string) *Schema {
		t.Helper()
		s, err := Parse(schema.Source{Text: text, Dependencies: dependencies}, schema.MaxLimits)
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		return s.(*Schema)
	}
	for _, c := range []struct{ head, body, value string }{
		{"", `int32 zip_code = 1; int32 zipCode = 2;`, `{"zip_code":1,"zipCode":2}`},
		{"", `enum A { NONE = 0; } enum B { NONE = 0; X = 1; } A a = 1; B b = 2;`, `{"a":"NONE","b":"X"}`},
		{"", `enum A { a = 0; } A a = 1;`, `{"a":"a"}`},
		{"", `enum A { ONE = 1; } map<string, A> a = 1;`, `{"a":{"k":"ONE"}}`},
		{"", `enum A { ONE = 1; ZERO = 0; } A a = 1;`, `{"a":"ZERO"}`},
		{"", `enum A { X = 0; Y = 0; } A a = 1;`, `{"a":"X"}`},
		{"", `enum A { option allow_alias = true; X = 0; } enum Empty {}`, `{}`},
		{"", `enum A { A_X = 0; X = 1; x = 2; } A a = 1;`, `{"a":"x"}`},
		{"", `reserved 1, 1 to 3; reserved "a", "a"; int32 a = 1;`, `{"a":1}`},
		{"", `int32 a = 19000;`, `{"a":1}`},
		{"", `int32 a = 1 [default = 5]; string s = 2 [packed = true];`, `{"a":0,"s":"x"}`},
		{"", `required int32 a = 1 [deprecated = 5];`, `{"a":1}`},
		{"", `oneof empty {} optional int32 a = 1; oneof o { int32 b = 2; } extensions 5 to 9;`, `{"a":0,"b":1}`},
		{"", `google.protobuf.Duration d = 1;`, `{"d":"1s"}`},
		{`syntax = "proto2";`, `int32 a = 1; optional group G = 2 { optional int32 n = 1; }`, `{"a":1,"G":{"n":1}}`},
		{proto3 + `import "near";`, `far.Far f = 1;`, `{"f":{}}`},
		{proto3 + `import "far"; import "far";`, `far.Old o = 1;`, `{"o":"ONE"}`},
		{proto3 + `import "far";`, `message far {} far.Far f = 1;`, `{"f":{}}`},
	} {
		text := cmp.Or(c.head, proto3) + "message M {" + c.body + "}"
		if _, err := parse(text, dependencies...); err == nil {
			t.Errorf("a new schema may have the flaw: %s", text)
		}
		s := parseStored(text)
		wantText(t, parseStored(s.Canonical()).Canonical(), s.Canonical())
		for _, form := range []string{text, s.Canonical(), s.Normalized(), mustSerialize(t, s)} {
			other := parseStored(form)
			wantText(t, mustDecode(t, other, mustEncode(t, s, c.value, "")), c.value)
			if reasons := schema.Full.Check(other, s); len(reasons) > 0 {
				t.Error(text, reasons)
			}
		}
	}
	for _, body := range []string{"int32 a = 1; int32 b = 1;", "Unknown u = 1;", "int32 a = 1; int32 a = 2;"} {
		if _, err := Parse(schema.Source{Text: proto3 + "message M {" + body + "}"}, schema.MaxLimits); err == nil {
			t.Errorf("%s is accepted", body)
		}
	}
}

func TestANewSchemaMayImportAFlawedOne(t *testing.T) {
	flawed := schema.Dependency{Name: "a", Text: proto3 + "enum A { NONE = 0; } enum B { NONE = 0; }"}
	s := mustParse(t, proto3+`import "a"; message M { B b = 1; }`, flawed)
	wantText(t, mustDecode(t, s, []byte{0}), `{"b":"NONE"}`)
	_, err := parse(proto3+`import "a"; message M { reserved 1; B b = 1; }`, flawed)
	wantError(t, err, "reserved")
}
