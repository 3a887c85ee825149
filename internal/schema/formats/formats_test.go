package formats

import (
	"errors"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/textfile"
)

var samples = map[schema.Type]string{
	schema.Avro:     "{\"type\": \"enum\",\n\"name\": \"E\",\n\"symbols\": [\"A\"]}\n",
	schema.Protobuf: "syntax = \"proto3\";\nmessage M {\n  message N {}\n}\n",
	schema.JSON:     "{\"type\": \"array\",\n\"items\": {}}\n",
}

func TestBOMLineEndsAndCommentsDoNotChangeTheNormalizedText(t *testing.T) {
	for format, text := range samples {
		lineEnd := " /* { */ // \"\r\n"
		if format == schema.JSON {
			lineEnd = " \r\n"
		}
		clean, err := Parse(schema.Source{Type: format, Text: text}, schema.DefaultLimits)
		text = textfile.Mark + strings.ReplaceAll(text, "\n", lineEnd)
		other, otherErr := Parse(schema.Source{Type: format, Text: text}, schema.DefaultLimits)
		if err := errors.Join(err, otherErr); err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		if other.Type() != format || other.Normalized() != clean.Normalized() {
			t.Errorf("got %s %s, want %s %s", other.Type(), other.Normalized(), format, clean.Normalized())
		}
	}
}

func TestLimitsAreExact(t *testing.T) {
	for format, text := range samples {
		source := schema.Source{Type: format, Text: text}
		exact := schema.Limits{Bytes: len(text), Depth: 2, References: 1}
		if _, err := Parse(source, exact); err != nil {
			t.Errorf("%s: %v", format, err)
		}
		_, tooLong := Parse(source, schema.Limits{Bytes: len(text) - 1, Depth: 2, References: 1})
		_, tooDeep := Parse(source, schema.Limits{Bytes: len(text), Depth: 1, References: 1})
		source.Dependencies = make([]schema.Dependency, 2)
		_, tooMany := Parse(source, exact)
		for i, err := range []error{tooLong, tooDeep, tooMany} {
			if !errors.Is(err, schema.ErrLimit) {
				t.Errorf("%s, limit %d: got %v", format, i, err)
			}
		}
	}
}

func TestParseNamesTheCause(t *testing.T) {
	for want, source := range map[string]schema.Source{
		"is empty":      {Type: " json ", Text: textfile.Mark + "\r\n"},
		"UTF-8":         {Text: "\xff\xfe{\x00"},
		`"XML" is not`:  {Type: "XML", Text: "<a/>"},
		`reference "a"`: {Text: `"int"`, Dependencies: []schema.Dependency{{Name: "a"}}},
	} {
		if _, err := Parse(source, schema.DefaultLimits); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestPrettyLeavesWhatItCannotIndent(t *testing.T) {
	for _, text := range []string{"{broken", strings.Repeat("[", 2000) + strings.Repeat("]", 2000)} {
		if got := Pretty(schema.JSON, text); got != text+"\n" {
			t.Errorf("got %.50q for %.50q", got, text)
		}
	}
}

func TestDiffShowsChangedLines(t *testing.T) {
	before := Pretty(schema.Avro, `["null","int"]`)
	want := "--- v1\n+++ v2\n@@ -1,4 +1,4 @@\n [\n   \"null\",\n-  \"int\"\n+  \"long\"\n ]\n"
	if got := Diff("v1", "v2", before, Pretty(schema.Avro, `["null","long"]`)); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := Diff("v1", "v2", before, Pretty(schema.Avro, textfile.Mark+"[\"null\",\r\n\"int\"]")); got != "" {
		t.Errorf("equal schemas differ:\n%s", got)
	}
}
