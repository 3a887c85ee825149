package jsonschema

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

const draft2020 = `"$schema":"https://json-schema.org/draft/2020-12/schema"`

func parse(text string, dependencies ...schema.Dependency) (schema.Schema, error) {
	return Parse(schema.Source{Type: schema.JSON, Text: text, Dependencies: dependencies}, schema.DefaultLimits)
}

func mustParse(t testing.TB, text string, dependencies ...schema.Dependency) *parsed {
	t.Helper()
	s, err := parse(text, dependencies...)
	if err != nil {
		t.Fatalf("%.500s: %v", text, err)
	}
	return s.(*parsed)
}

// repeat joins copies of text, in which @ becomes the index of the copy and ~ the next index.
func repeat(count int, text string) string {
	parts := make([]string, count)
	for i := range parts {
		parts[i] = strings.ReplaceAll(strings.ReplaceAll(text, "@", strconv.Itoa(i)), "~", strconv.Itoa(i+1))
	}
	return strings.Join(parts, ",")
}

// doubling returns a schema with 2^50 paths to its last definition.
func doubling(keyword string) string {
	return `{"$ref":"#/definitions/d0","definitions":{"d50":{"type":"integer"},` +
		repeat(50, `"d@":{"`+keyword+`":[{"$ref":"#/definitions/d~"},{"$ref":"#/definitions/d~"}]}`) + `}}`
}

func TestCanonicalKeepsAndNormalizedRemovesSpelling(t *testing.T) {
	const canonical = `{"title":"<\u0041>","required":["b","a"],"default":{"enum":[2.50,1E2,9007199254740993]}}`
	const normalized = `{"default":{"enum":[2.5,100,9007199254740993]},"required":["a","b"],"title":"<A>"}`
	windows := "\uFEFF" + strings.ReplaceAll(canonical, ",", " ,\r\n\t") + "\r\n"
	for _, text := range []string{canonical, windows} {
		s := mustParse(t, text)
		if s.Canonical() != canonical || s.Normalized() != normalized || s.Name() != "<A>" {
			t.Errorf("got %s, %s and %s", s.Canonical(), s.Normalized(), s.Name())
		}
	}
}

func TestBadSchemaIsRefusedWithItsCause(t *testing.T) {
	for _, c := range [][2]string{
		{"", "invalid JSON"}, {"{} {}", "invalid JSON"}, {"{\n]", "line 2"}, {"\"\xff\"", "UTF-8"},
		{"null", "invalid JSON schema"}, {`{"properties":{"a":{"type":"text"}}}`, "/properties/a/type"},
		{`{"pattern":"("}`, "missing closing"}, {`{"$ref":"a.json"}`, `cannot resolve "a.json"`},
		{`{"$ref":"#/x"}`, `"#/x"`}, {`{"not":{"$ref":"#"}}`, "back to itself"},
		{`{"maximum":1e99999999999}`, "limit"}, {strings.Repeat("[", 101), "limit"},
		{`{"pattern":"((a{999}){999}){999}"}`, "limit"},
		{`{"allOf":[` + repeat(maxSubschemas, "true") + `]}`, "limit"},
		{`{"allOf":[` + repeat(maxTargets+1, `{"$ref":"a@"}`) + `]}`, "limit"},
		{`{"allOf":[` + repeat(maxResources+1, `{"$id":"a@"}`) + `]}`, "limit"},
	} {
		_, err := parse(c[0])
		if !strings.Contains(fmt.Sprint(err), c[1]) || errors.Is(err, schema.ErrLimit) != (c[1] == "limit") {
			t.Errorf("%.60s: got %v, want %s", c[0], err, c[1])
		}
	}
}

func TestReferencesResolveFromDependencies(t *testing.T) {
	for _, c := range [][2]string{
		{`{"$ref":"a.json"}`, "a.json"}, {`{"$ref":"./x/a.json#"}`, "x/a.json"},
		{`{"$ref":"../a b.json"}`, "../a b.json"}, {`{"$ref":"urn:shop:a"}`, "urn:shop:a"},
		{`{"$ref":"https://shop.invalid/a"}`, "https://shop.invalid/a#"},
		{`{"$id":"https://shop.invalid/x/root","allOf":[{"$ref":"a.json"}]}`, "a.json"},
		{`{"$id":"https://shop.invalid/x/root","allOf":[{"$ref":"a.json"}]}`, "https://shop.invalid/x/a.json"},
		{`{"$id":"urn:shop:root","allOf":[{"$ref":"a.json"}]}`, "a.json"},
	} {
		s, err := parse(c[0], schema.Dependency{Name: "b.json", Text: "\uFEFF" + `{"x":{"type":"integer"}}`},
			schema.Dependency{Name: c[1], Text: `{"items":{"$ref":"b.json#/x"}}`})
		if err != nil || s.Validate([]byte(`[1]`)) != nil || s.Validate([]byte(`["a"]`)) == nil {
			t.Errorf("%s does not resolve to %s: %v", c[0], c[1], err)
		}
	}
}

func TestFilesAndURLsAreNotRead(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the parser sent a request")
	}))
	defer server.Close()
	file := filepath.ToSlash(filepath.Join(t.TempDir(), "a.json"))
	if err := os.WriteFile(file, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{server.URL, file, "file://" + file} {
		for _, keyword := range []string{"$ref", "$schema"} {
			_, err := parse(fmt.Sprintf("{%q:%q}", keyword, address))
			if !strings.Contains(fmt.Sprint(err), "never read") {
				t.Errorf("%s %s: %v", keyword, address, err)
			}
		}
	}
}

func TestRootSchemaOverridesDynamicAnchor(t *testing.T) {
	const head = `{` + draft2020 + `,"$dynamicAnchor":"n",`
	s := mustParse(t, head+`"$ref":"tree","maxItems":1}`,
		schema.Dependency{Name: "tree", Text: head + `"items":{"$dynamicRef":"#n"}}`})
	if s.Validate([]byte(`[[1]]`)) != nil || s.Validate([]byte(`[[1,2]]`)) == nil {
		t.Fatal("maxItems does not apply to the inner array")
	}
}

func TestBadPayloadIsRefusedWithItsCause(t *testing.T) {
	for _, c := range [][3]string{
		{`{"items":{"required":["a"]}}`, `[1,{}]`, "$[1].a: the required property is missing"},
		{`{}`, `{"a":1,"a":2}`, "twice"}, {`{}`, `1 2`, "invalid JSON"}, {`{}`, ``, "invalid JSON"},
		{`{"multipleOf":3}`, `1e999999999`, "limit"}, {`{}`, strings.Repeat("[", 100_000), "limit"},
		{doubling("allOf"), `1`, "limit"}, {doubling("anyOf"), `""`, "limit"},
		{`{"not":{"pattern":"(a)\\1"}}`, `"aa"`, "backreference"},
		{`{"pattern":"^(a+)+$"}`, `"` + strings.Repeat("a", 1000) + `b"`, "does not match"},
		{`{"pattern":"(?=.*(?=.*(?=.*b)))"}`, `"` + strings.Repeat("a", 1000) + `"`, "limit"},
	} {
		if _, err := mustParse(t, c[0]).Encode([]byte(c[1]), ""); !strings.Contains(fmt.Sprint(err), c[2]) {
			t.Errorf("%.40s with %.40s: got %v, want %s", c[0], c[1], err, c[2])
		}
	}
}

func TestDecodeKeepsOrderAndNumbers(t *testing.T) {
	s := mustParse(t, `{"properties":{"a":{"pattern":"(a)\\1"}}}`)
	got, err := s.Decode([]byte("\uFEFF{\"b\": 1.10,\r\n\"a\": \"aa\"}\r\n"))
	if string(got) != `{"b":1.10,"a":"aa"}` {
		t.Fatalf("got %s, %v", got, err)
	}
}

func TestPatternsFollowECMAScript(t *testing.T) {
	for _, c := range [][3]string{ // a pattern, a match and a mismatch
		{`^(?=.*\d)(?=.*[A-Z]).{4,}$`, "abC1", "abc1"}, {`^((?!no).)*$`, "on", "a no"},
		{`^P(?!$)(\d+D)?(T(?=\d)\d+H)?$`, "PT1H", "P"}, {`(?<=é)b`, "aéb", "éab"}, {`(?<!a+)b$`, "cb", "aab"},
		{`^[\u0061-\u0063]{2}$`, "ac", "ad"}, {`^\s\S$`, "\u00a0a", "  "}, {`^(?<x>a|b){1,2}?$`, "ab", "aba"},
		{`^\p{L}{2}[{(]$`, "éa{", "é1{"}, {`\bé?a\b`, "b a", "ba"}, {`^[\s\w-.]+$`, "a -.", "/"},
		{`^[\s-_]$`, "-", "A"}, {`^(?:(?=a).b|(?=c).d)$`, "cd", "ad"},
		{`^.{1,2048}$`, strings.Repeat("a", 2048), strings.Repeat("a", 2049)},
	} {
		s := mustParse(t, `{"pattern":`+normalText(c[0])+`}`)
		match, mismatch := s.Validate([]byte(normalText(c[1]))), s.Validate([]byte(normalText(c[2])))
		if match != nil || !strings.Contains(fmt.Sprint(mismatch), "does not match") {
			t.Errorf("%s: got %v and %v", c[0], match, mismatch)
		}
	}
}

func BenchmarkValidate(b *testing.B) {
	s := mustParse(b, `{"properties":{`+repeat(10, `"s@":{"pattern":"^[a-z]+$"},"n@":{"minimum":0}`)+`}}`)
	payload := []byte(`{` + repeat(10, `"s@":"example","n@":1@`) + `}`)
	b.SetBytes(int64(len(payload)))
	b.ReportAllocs()
	for b.Loop() {
		if err := s.Validate(payload); err != nil {
			b.Fatal(err)
		}
	}
}
