package jsonschema

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

func verdict(reader, writer schema.Schema) string {
	if found := reader.CheckReads(writer); found != nil {
		return found[0].Path + " " + found[0].Kind
	}
	return "ok"
}

// evolutions returns the cases of testdata/evolutions.txt: a name, a schema, a wider schema and a verdict.
func evolutions(t testing.TB) (cases [][]string) {
	text, err := os.ReadFile("testdata/evolutions.txt")
	if err != nil {
		t.Fatal(err)
	}
	expand := strings.NewReplacer("\r", "", "INT", `{"type":"integer"}`, "REAL", `{"type":"number"}`,
		"STR", `{"type":"string"}`, "OBJ", `"type":"object"`, "SHUT", `"additionalProperties":false`,
		"D2020", draft2020)
	for _, block := range strings.Split(expand.Replace(string(text)), "\n\n")[1:] {
		cases = append(cases, strings.Split(block, "\n"))
	}
	return cases
}

func TestWideningIsAcceptedAndNarrowingIsExplained(t *testing.T) {
	for _, lines := range evolutions(t) {
		t.Run(lines[0], func(t *testing.T) {
			narrow, wide := mustParse(t, lines[1]), mustParse(t, lines[2])
			if found := wide.CheckReads(narrow); found != nil {
				t.Errorf("widening is refused: %v", found)
			}
			if got := verdict(narrow, wide); got != lines[3] {
				t.Errorf("narrowing: got %v, want %s", narrow.CheckReads(wide), lines[3])
			}
		})
	}
}

func TestOverlappingAlternativeOfOneOfIsRefused(t *testing.T) {
	writer := mustParse(t, `{"oneOf":[{"type":"integer"}]}`)
	reader := mustParse(t, `{"oneOf":[{"type":"integer"},{"minimum":5}]}`)
	if got := verdict(reader, writer); got != "$ COMBINED_TYPE_SUBSCHEMAS_CHANGED" {
		t.Fatal(got)
	}
}

func TestChangeInDependencyIsCompared(t *testing.T) {
	version := func(text string) schema.Schema {
		return mustParse(t, `{"items":{"$ref":"a.json"}}`, schema.Dependency{Name: "a.json", Text: text})
	}
	if got := verdict(version(`{"type":"string"}`), version(`{"type":"number"}`)); got != "$[*] TYPE_CHANGED" {
		t.Fatal(got)
	}
}

func TestProofsThatAssumedAFailedGoalAreForgotten(t *testing.T) {
	const text = `{"properties":{"a":{"anyOf":[{"$ref":"#/$defs/x"},{}]%s},"b":{"$ref":"#/$defs/y"}},"$defs":{
		"x":{"properties":{"y":{"$ref":"#/$defs/y"},"z":{"type":%q}}},"y":{"items":{"$ref":"#/$defs/x"}}}}`
	reader := mustParse(t, fmt.Sprintf(text, "", "integer"))
	writer := mustParse(t, fmt.Sprintf(text, `,"$ref":"#/$defs/x"`, "number"))
	if got := verdict(reader, writer); got != "$.b[*].z TYPE_NARROWED" {
		t.Fatal(got)
	}
}

func TestLargeSchemasAreComparedWithinTheBudget(t *testing.T) {
	for name, text := range map[string]string{
		"properties": `{"properties":{` + repeat(300, `"p@":{"type":"integer","maximum":@}`) + `}}`,
		"constants":  `{"oneOf":[` + repeat(300, `{"const":"c@"}`) + `,{"type":"integer"}]}`,
		"events": `{"oneOf":[` + repeat(50,
			`{"type":"object","required":["k"],"properties":{"k":{"const":"c@"},"v":{"type":"integer"}}}`) + `]}`,
		"conditions": `{"allOf":[` + repeat(30,
			`{"if":{"required":["k@"]},"then":{"properties":{"v@":{"type":"integer"}}}}`) + `]}`,
		"doubling": doubling("allOf"),
	} {
		t.Run(name, func(t *testing.T) {
			narrow, wide := mustParse(t, text), mustParse(t, strings.ReplaceAll(text, "integer", "number"))
			if found := wide.CheckReads(narrow); found != nil {
				t.Errorf("widening is refused: %v", found)
			}
			if got := verdict(narrow, wide); !strings.Contains(got, "TYPE_NARROWED") {
				t.Errorf("narrowing: %s", got)
			}
		})
	}
}

func TestExhaustedBudgetNeverMeansCompatible(t *testing.T) {
	for _, lines := range evolutions(t) {
		narrow, wide := mustParse(t, lines[1]), mustParse(t, lines[2])
		for steps := 0; steps < 2000 && lines[3] != "ok"; steps += 41 {
			if compare(narrow.root, wide.root, steps) == nil {
				t.Fatalf("%s is accepted with %d steps", lines[0], steps)
			}
		}
	}
}
