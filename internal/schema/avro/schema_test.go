package avro

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

func sourceOf(text string, dependencies ...string) schema.Source {
	source := schema.Source{Text: text}
	for i, dependency := range dependencies {
		source.Dependencies = append(source.Dependencies, schema.Dependency{Name: fmt.Sprint(i), Text: dependency})
	}
	return source
}

func mustParse(t *testing.T, text string, dependencies ...string) schema.Schema {
	t.Helper()
	s, err := Parse(sourceOf(text, dependencies...), schema.DefaultLimits)
	if err != nil {
		t.Fatalf("%.300s: %v", text, err)
	}
	return s
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 1000 {
		t.Errorf("got %.1100v, want a short error with %q", err, want)
	}
}

// record returns a schema. Each field is a name, a space, and the JSON after `"type":`.
func record(name string, fields ...string) string {
	var texts []string
	for _, f := range fields {
		name, rest, _ := strings.Cut(f, " ")
		texts = append(texts, fmt.Sprintf(`{"name":%q,"type":%s}`, name, rest))
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(texts, ","))
}

// doubling returns a union of records, of which each has two fields of the one before.
func doubling(levels int, attributes string, leafFields ...string) string {
	types := []string{record("T0", leafFields...)}
	for i := range levels {
		previous := fmt.Sprintf(`"T%d"%s`, i, attributes)
		types = append(types, record(fmt.Sprint("T", i+1), "a "+previous, "b "+previous))
	}
	return "[" + strings.Join(types, ",") + "]"
}

var textCases = []struct{ text, canonical, normalized string }{
	{"// [\r\n{ \"type\" /* \" */ : \"string\" }\r\n//", `"string"`, `"string"`},
	{
		`{"z":"a//b/*","scale":1,"logicalType":"decimal","a":{"y":1e10,"x":0.50},"type":"bytes"}`,
		`{"type":"bytes","z":"a//b/*","scale":1,"logicalType":"decimal","a":{"y":1.0E10,"x":0.5}}`,
		`{"type":"bytes","logicalType":"decimal","scale":1,"a":{"x":0.5,"y":1.0E10},"z":"a//b/*"}`,
	},
	{
		`{"aliases":["a.Z",".Y","Z"],"size":1,"doc":"\u00e9\/","name":"a.F","type":"fixed"}`,
		`{"type":"fixed","name":"F","namespace":"a","doc":"é/","size":1,"aliases":["Z",".Y"]}`,
		`{"type":"fixed","name":"F","namespace":"a","doc":"é/","size":1,"aliases":[".Y","Z"]}`,
	},
	{
		record("R", `b "double","order":"ASCENDING","default":1`, `a ["null",{"type":"R"}]`),
		record("R", `b "double","default":1`, `a ["null","R"]`),
		record("R", `b "double","default":1.0`, `a ["null","R"]`),
	},
}

func TestCanonicalAndNormalizedText(t *testing.T) {
	for _, c := range textCases {
		if s := mustParse(t, c.text); s.Canonical() != c.canonical || s.Normalized() != c.normalized {
			t.Errorf("got\n%s\n%s\nwant\n%s\n%s", s.Canonical(), s.Normalized(), c.canonical, c.normalized)
		}
	}
}

var invalidSchemas = []struct{ text, want string }{
	{"/*\n*/{,}", "line 2, column 4"},
	{`"int" /*`, "invalid JSON"},
	{`"int" "int"`, "invalid JSON"},
	{``, "invalid JSON"},
	{`7`, "not 7"},
	{`{}`, `"type" is missing`},
	{`{"type":"array"}`, `"items"`},
	{`["int","int"]`, "int twice"},
	{`[["int"]]`, "union"},
	{`{"type":"fixed","name":"F","size":-1}`, `"size"`},
	{`{"type":"enum","name":"E","symbols":["A","A"]}`, `"A"`},
	{`{"type":"enum","name":"E","symbols":["A"],"default":"B"}`, `"B"`},
	{record("a-b.R"), "a-b"},
	{record("int"), "int"},
	{record("R", `twin "int"`, `twin "long"`), "twin"},
	{record("R", `a "int","order":"sideways"`), "sideways"},
	{record("R", `a "Other"`), `a: unknown type "Other"`},
	{record("R", "a "+record("R")), "R is defined twice"},
	{record("R", `a "string","default":null`), "invalid default of R.a: expected string, got null"},
	{record("R", `a "R","default":{}`), "limit exceeded"},
	{record(strings.Repeat("R", maxNameBytes+1)), "limit exceeded"},
	{strings.Repeat("[", 101), "limit exceeded"},
}

func TestInvalidSchemasAreRefusedWithTheCause(t *testing.T) {
	for _, c := range invalidSchemas {
		_, err := Parse(sourceOf(c.text), schema.DefaultLimits)
		wantError(t, err, c.want)
	}
	_, err := Parse(sourceOf(doubling(60, `,"default":{}`)), schema.DefaultLimits)
	wantError(t, err, "too many nested defaults")
}

func TestRegisteredSchemaMayHaveInvalidNamesAndDefaults(t *testing.T) {
	s, err := Parse(sourceOf(record("my-db.R", `a-b "string","default":null`)), schema.MaxLimits)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := s.Decode([]byte("\x02x")); string(text) != `{"a-b":"x"}` {
		t.Errorf("got %s, %v", text, err)
	}
	_, err = s.Encode([]byte(`{}`), "")
	wantError(t, err, "R.a-b: expected string")
}

func TestReferences(t *testing.T) {
	city, address := record("geo.City", `zip "int"`), record("geo.Address", `city "City"`)
	text := record("Order", `to "geo.Address"`, `via ["null","geo.City"]`)
	s := mustParse(t, text, city, address, city)
	if s.Canonical() != text || s.Name() != "Order" {
		t.Errorf("got %s named %s", s.Canonical(), s.Name())
	}
	resolved, err := s.(*parsed).Resolved()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []schema.Schema{s, mustParse(t, resolved)} {
		if got, err := s.Decode([]byte{2, 0}); string(got) != `{"to":{"city":{"zip":1}},"via":null}` {
			t.Errorf("got %s, %v", got, err)
		}
	}
	changed := record("geo.City", `zip "string"`)
	if found := s.CheckReads(mustParse(t, text, changed, address)); len(found) != 1 {
		t.Errorf("after a change in a reference: got %v", found)
	}
	_, err = Parse(sourceOf(text, city, changed), schema.DefaultLimits)
	wantError(t, err, `reference "1": the type geo.City is defined twice`)
	_, err = mustParse(t, `"T1001"`, doubling(1001, "")).(*parsed).Resolved()
	wantError(t, err, "levels deep")
}

func FuzzParse(f *testing.F) {
	for _, c := range textCases {
		f.Add(c.text)
	}
	for _, c := range invalidSchemas {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse(sourceOf(text), schema.DefaultLimits)
		if err != nil {
			return
		}
		canonical, normalized := mustParse(t, s.Canonical()), mustParse(t, s.Normalized())
		if canonical.Canonical() != s.Canonical() || canonical.Normalized() != s.Normalized() ||
			normalized.Normalized() != s.Normalized() {
			t.Errorf("the text changes again: %s", s.Canonical())
		}
		if found := normalized.CheckReads(s); len(found) > 0 && found[0].Kind != "AMBIGUOUS_FIELD_ALIAS" {
			t.Errorf("the normalized schema cannot read the original: %v", found)
		}
	})
}

func BenchmarkParse(b *testing.B) {
	for _, types := range []int{1, 1000, 10_000} {
		source := sourceOf(doubling(types, ""))
		b.Run(fmt.Sprint(types), func(b *testing.B) {
			b.SetBytes(int64(len(source.Text)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Parse(source, schema.DefaultLimits); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestFlawsThatOtherRegistriesAcceptStayUsable(t *testing.T) {
	const enum = `{"type":"enum","name":"E","symbols":`
	for text, want := range map[string]string{
		enum + `["a-b","1 c"]}`:              `"a-b"`,
		enum + `["etc."]}`:                   `"etc."`,
		enum + `["A"],"default":"B"}`:        `"A"`,
		record("R", `No. "int"`):             `{"No.":0}`,
		record("1st.2nd.R$1", `@a "int"`):    `{"@a":0}`,
		record("R", `a "int","default":"x"`): `{"a":0}`,
	} {
		if _, err := Parse(sourceOf(text), schema.DefaultLimits); err == nil {
			t.Errorf("a new schema may have the flaw: %s", text)
		}
		s, err := Parse(sourceOf(text), schema.MaxLimits)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got, err := s.Decode([]byte{0}); string(got) != want || len(s.CheckReads(s)) > 0 {
			t.Errorf("%s: got %s, %v, want %s", text, got, err, want)
		}
	}
}
