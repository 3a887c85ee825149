package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/chronik-go/chronik/internal/schema"
)

const proto3 = `syntax = "proto3"; `

var examples = []string{"proto2", "proto3", "edition"}

func example(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name + ".proto")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func parse(text string, dependencies ...schema.Dependency) (schema.Schema, error) {
	return Parse(schema.Source{Text: text, Dependencies: dependencies}, schema.DefaultLimits)
}

func mustParse(t testing.TB, text string, dependencies ...schema.Dependency) *Schema {
	t.Helper()
	s, err := parse(text, dependencies...)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return s.(*Schema)
}

func mustSerialize(t testing.TB, s *Schema) string {
	t.Helper()
	text, err := s.Serialized()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func wantText(t testing.TB, got, want string) {
	t.Helper()
	if got != want {
		t.Fatalf("got:\n%s\nwant:\n%s", got, want)
	}
}

func wantError(t testing.TB, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want one with %q", err, want)
	}
}

func allIndexes(s *Schema) (indexes []string) {
	for _, message := range declarations[protoreflect.MessageDescriptor](s.file) {
		if !message.IsMapEntry() && !isPlaceholder(message) {
			indexes = append(indexes, fmt.Sprint(message.FullName(), s.encodeIndexes(message)))
		}
	}
	slices.Sort(indexes)
	return indexes
}

// checkForms checks that the printed forms of a schema are stable and keep its meaning.
func checkForms(t testing.TB, s *Schema, dependencies ...schema.Dependency) {
	t.Helper()
	canonical := mustParse(t, s.Canonical(), dependencies...)
	wantText(t, canonical.Canonical(), s.Canonical())
	for _, other := range []*Schema{canonical, mustParse(t, s.Normalized(), dependencies...)} {
		wantText(t, other.Normalized(), s.Normalized())
		if got, want := allIndexes(other), allIndexes(s); !slices.Equal(got, want) {
			t.Fatalf("got the indexes %v, want %v", got, want)
		}
		if reasons := schema.Full.Check(other, s); len(reasons) > 0 {
			t.Fatal(reasons)
		}
	}
}

func TestEverySpellingOfAFileAgrees(t *testing.T) {
	for _, name := range examples {
		t.Run(name, func(t *testing.T) {
			text := example(t, name)
			s := mustParse(t, text)
			checkForms(t, s)
			for _, variant := range []string{
				text,
				strings.ReplaceAll(text, "\n", "\r\n"),
				strings.ReplaceAll(text, "\n", "\t"),
				strings.ReplaceAll(text, "\n", " // it's {{{{ /*\n /*/ \" // \n */"),
			} {
				wantText(t, mustParse(t, variant).Canonical(), text)
			}
			fromDescriptor := mustParse(t, mustSerialize(t, s)+"\r\n")
			want, err := s.NormalizedDescriptor()
			if err != nil || !slices.Equal(allIndexes(fromDescriptor), allIndexes(s)) {
				t.Fatalf("got %v and the indexes %v, want %v", err, allIndexes(fromDescriptor), allIndexes(s))
			}
			wantText(t, fromDescriptor.Normalized(), want)
			checkForms(t, fromDescriptor)
		})
	}
}

func TestNormalizedText(t *testing.T) {
	const want = `syntax = "proto3";
package p;

message Z {
  .p.A a = 1;
  map<string, .p.A> by_name = 2;
}
message A {}
`
	for _, body := range []string{
		`map<string, A> by_name = 0x2 [json_name = 'by' "Name"]; p.A a = 1;`,
		// The Java serializer writes maps in this way.
		`A a = 1; repeated .p.Z.ByNameEntry by_name = 2;
		 message ByNameEntry { option map_entry = true; string key = 1; .p.A value = 2; }`,
	} {
		s := mustParse(t, proto3+"package p; message Z {"+body+"} message A {}")
		wantText(t, s.Normalized(), want)
		wantText(t, s.Name(), "p.Z")
		checkForms(t, s)
	}
}

func TestUndefinedOptionsStayInTheText(t *testing.T) {
	s := mustParse(t, proto3+`option made_up = 1; option (top) = 2;
		message M { oneof o { option (mine) = {a:1}; M m = 1; } }`)
	checkForms(t, s)
	for _, want := range []string{"option made_up = 1;", "option (mine) = {", ".M m = 1;"} {
		if !strings.Contains(s.Normalized(), want) {
			t.Errorf("%q is missing from:\n%s", want, s.Normalized())
		}
	}
}

func TestBuiltinFilesStayOutOfTheGlobalRegistry(t *testing.T) {
	for path := range builtinDeclarations {
		mustParse(t, fmt.Sprintf("import %q;", path))
		if _, err := protoregistry.GlobalFiles.FindFileByPath(path); err == nil {
			t.Errorf("%s is registered globally", path)
		}
	}
}

func TestDependencyInBase64ReplacesABuiltinFile(t *testing.T) {
	own := mustSerialize(t, mustParse(t, proto3+"package own; message Date {}"))
	dependency := schema.Dependency{Name: "google/type/date.proto", Text: own}
	s := mustParse(t, proto3+`import "google/type/date.proto"; message M { own.Date d = 1; }`, dependency)
	wantText(t, mustParse(t, mustSerialize(t, s), dependency).Normalized(), s.Normalized())
}

func TestInvalidSchemas(t *testing.T) {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for _, c := range [][2]string{
		{" \n", "empty"},
		{"nonsense", "neither a .proto file"},
		{"message M {\n  int32", "line 2"},
		{"message M {} /* open", "comment"},
		{`import "testdata/proto3.proto";`, "no reference"},
		{`import "loop";`, "cycle"},
		{`edition = "2024";`, "2024"},
		{proto3 + "message M { N n = 1; }", "unknown type N"},
		{proto3 + "message M { int32 a = 1; int32 b = 1; }", "same tag"},
		{proto3 + "message M { int32 a = 1 [deprecated = 5]; }", "option deprecated of M.a"},
		{`message M { optional int32 a = 1 [default = "x"]; }`, "option default of M.a"},
		{proto3 + "message M { repeated AEntry a = 1; message AEntry { option map_entry = true; } }", "map"},
		{encode("\x22\x04\x0a\x02{}"), "invalid FileDescriptorProto"},
		{encode("\x42\x03\xc0\x3e\x01"), "no field with the number 1000"},
	} {
		_, err := parse(c[0], schema.Dependency{Name: "loop", Text: `import "loop";`})
		wantError(t, err, c[1])
	}
}

// numbered repeats format for count numbers, which begin above those that Protobuf reserves.
func numbered(format string, count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, format, 20_000+i)
	}
	return text.String()
}

func TestSchemaLimits(t *testing.T) {
	var dependencies []schema.Dependency
	imports, long := proto3, strings.Repeat("x", 1000)
	for i := range 50 {
		dependencies = append(dependencies, schema.Dependency{Name: fmt.Sprint(i), Text: imports})
		imports += fmt.Sprintf(`import public "%d";`, i)
	}
	for name, text := range map[string]string{
		"braces":         strings.Repeat("message M {", 101),
		"angle brackets": "option (o) = {" + strings.Repeat("a <", 100),
		"name":           "message " + long + long + " {}",
		"full name":      "message " + long + " { message " + long + " {} }",
		"option name":    "option (o)" + strings.Repeat(".a", maxOptionParts) + " = 1;",
		"members":        "enum E {" + numbered("V%d = %[1]d;", maxMembers+1) + "}",
		"oneof":          "message M { oneof o {" + numbered("M m%d = %[1]d;", maxOneofFields+1) + "} }",
		"shared options": "message M { extensions 1" + numbered(",%d", 2000) + " [(o) = " + long + "]; }",
		"public imports": imports,
	} {
		if _, err := parse(text, dependencies...); !errors.Is(err, schema.ErrLimit) {
			t.Errorf("%s: got %v, want ErrLimit", name, err)
		}
	}
	mustParse(t, `option go_package = "\"`+strings.Repeat("{", 2000)+`";`)
}

func FuzzParse(f *testing.F) {
	for _, name := range examples {
		f.Add(example(f, name))
		serialized, _ := decodeBase64(mustSerialize(f, mustParse(f, example(f, name))))
		f.Add(string(serialized))
	}
	f.Fuzz(func(t *testing.T, input string) {
		for _, text := range []string{input, base64.StdEncoding.EncodeToString([]byte(input))} {
			if s, err := parse(text); err == nil {
				checkForms(t, s.(*Schema))
			}
		}
	})
}
