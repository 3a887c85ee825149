package jsonschema

import (
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

func TestFlawsThatConfluentAcceptsStayUsable(t *testing.T) {
	const (
		draft4    = `{"$schema":"http://json-schema.org/draft-04/schema#",`
		draft2020 = `{"$schema":"https://json-schema.org/draft/2020-12/schema",`
	)
	for _, c := range []struct{ flawed, corrected, valid, invalid string }{
		{draft4 + `"type":"object","required":[]}`, `{"type":"object"}`, `{}`, `1`},
		{`{"required":["a","a"]}`, `{"required":["a"]}`, `{"a":1}`, `{}`},
		{`{"enum":["a","b","a"]}`, `{"enum":["a","b"]}`, `"b"`, `"c"`},
		{`{"type":["null","null"],"examples":"x","title":1,"description":null}`, `{"type":"null"}`, `null`, `1`},
		{`{"$schema":"urn:example:rules","type":"string"}`, `{"type":"string"}`, `"a"`, `1`},
		{`{"type":"string","required":true,"minimum":"1","minLength":-1}`, `{"type":"string"}`, `""`, `1`},
		{`{"properties":{"title":{"enum":[]}},"allOf":[]}`, `{"properties":{"title":false}}`, `{}`, `{"title":1}`},
		{`{"items":[],"additionalItems":{"type":"null"}}`, `{"items":{"type":"null"}}`, `[null]`, `[1]`},
		{draft4 + `"maximum":1,"exclusiveMinimum":true,"dependencies":{"a":[]}}`, `{"maximum":1}`, `1`, `2`},
		{
			`{"properties":{"a":{"$id":"x","type":"null"},"b":{"$id":"x"}}}`,
			`{"properties":{"a":{"type":"null"}}}`, `{"a":null}`, `{"a":1}`,
		},
		{draft2020 + `"items":{"$id":"#/items","type":"null"}}`, `{"items":{"type":"null"}}`, `[null]`, `[1]`},
		{draft2020 + `"$ref":"#a","$defs":{"b":{"$id":"#a","type":"null"}}}`, `{"type":"null"}`, `null`, `1`},
		{`{"$ref":"#/$defs/a","definitions":{"a":{"type":"null"}}}`, `{"type":"null"}`, `null`, `1`},
		{`{"type":"null","definitions":{"unused":{"type":"text"}}}`, `{"type":"null"}`, `null`, `1`},
	} {
		if _, err := Parse(schema.Source{Text: c.flawed}, schema.DefaultLimits); err == nil {
			t.Errorf("a new schema may have the flaw: %s", c.flawed)
		}
		stored, err := Parse(schema.Source{Text: c.flawed}, schema.MaxLimits)
		if err != nil || stored.Canonical() != c.flawed {
			t.Errorf("%s: got %v, or another text", c.flawed, err)
			continue
		}
		referrer, err := Parse(schema.Source{
			Text: `{"$ref":"old.json"}`, Dependencies: []schema.Dependency{{Name: "old.json", Text: c.flawed}},
		}, schema.DefaultLimits)
		corrected, _ := Parse(schema.Source{Text: c.corrected}, schema.DefaultLimits)
		if err != nil {
			t.Fatalf("a reference to %s: %v", c.flawed, err)
		}
		for _, s := range []schema.Schema{stored, referrer} {
			if s.Validate([]byte(c.valid)) != nil || s.Validate([]byte(c.invalid)) == nil {
				t.Errorf("%s misjudges %s or %s", c.flawed, c.valid, c.invalid)
			}
			if reasons := schema.Full.Check(corrected, s); len(reasons) > 0 {
				t.Error(c.flawed, reasons)
			}
		}
	}
	for _, text := range []string{`{"type":"text"}`, `{"$ref":"#/none"}`, `{"type":"string","maxLength":"1"}`} {
		if _, err := Parse(schema.Source{Text: text}, schema.MaxLimits); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}
