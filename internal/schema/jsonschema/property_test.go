package jsonschema

import (
	"encoding/json"
	"flag"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	library "github.com/santhosh-tekuri/jsonschema/v6"
)

var seeds = flag.Uint64("seeds", 40, "the number of generated families of schemas")

// generator draws from few names and values, so that random values are often valid for random schemas.
type generator struct{ *rand.Rand }

func (g generator) word(words string) string {
	list := strings.Fields(words)
	return list[g.IntN(len(list))]
}

func (g generator) name() string        { return g.word("a b ab") }
func (g generator) number() json.Number { return json.Number(g.word("-1.5 -1 0 0.5 1 1.0 2 3")) }

func (g generator) value(depth int) any {
	if depth == 0 || g.IntN(3) == 0 {
		return []any{nil, g.IntN(2) == 0, g.number(), g.number(), g.name(), ""}[g.IntN(6)]
	}
	items, object := []any{}, map[string]any{}
	for i := range g.IntN(4) {
		items = append(items, g.value(depth-1))
		object[g.word("a b ab c")] = items[i]
	}
	return []any{items, object}[g.IntN(2)]
}

func (g generator) schema(depth int) any {
	if g.IntN(8) == 0 {
		return g.IntN(3) == 0
	}
	object := map[string]any{}
	for range 1 + g.IntN(2+depth) {
		g.addKeyword(object, depth)
	}
	return object
}

// part returns the schema of a property or an item, which may be recursive.
func (g generator) part(depth int) any {
	if g.IntN(3) == 0 {
		return []any{false, map[string]any{"$ref": "#"}}[g.IntN(2)]
	}
	return g.schema(depth)
}

func (g generator) addKeyword(s map[string]any, depth int) {
	choice := g.IntN(9)
	if depth--; depth >= 0 {
		choice = g.IntN(22)
	}
	switch choice {
	case 0:
		s["type"] = g.word("null boolean integer number string array object object")
	case 1:
		s["type"] = []any{g.word("null integer array"), g.word("number string object")}
	case 2:
		s["enum"] = []any{g.value(1), g.value(0)}
	case 3:
		s[g.word("minimum maximum exclusiveMinimum exclusiveMaximum const")] = g.number()
	case 4:
		s[g.word("min max")+g.word("Length Items Properties Contains")] = json.Number(g.word("0 1 2"))
	case 5:
		s["multipleOf"] = json.Number(g.word("0.5 1 1.5 2"))
	case 6:
		s["pattern"], s["uniqueItems"] = g.word("^a b$ ^.{2}"), g.IntN(2) == 0
	case 7:
		s["required"] = []any{g.name()}
	case 8:
		s["dependentRequired"] = map[string]any{g.name(): []any{g.name()}}
	case 9, 10:
		s["properties"] = map[string]any{g.name(): g.part(depth), g.name(): g.part(depth)}
	case 11:
		s["patternProperties"] = map[string]any{g.word("^a ^b ^ab b$"): g.part(depth)}
	case 12, 13, 14:
		s[g.word("additionalProperties items contains unevaluatedProperties unevaluatedItems")] = g.part(depth)
	case 15:
		s[g.word("not not propertyNames")] = g.schema(depth)
	case 16:
		s["if"], s[g.word("then else")] = g.schema(depth), g.schema(depth)
	case 17:
		s["dependentSchemas"] = map[string]any{g.name(): g.schema(depth)}
	default:
		list := []any{g.schema(depth), g.schema(depth), g.schema(depth)}
		s[g.word("allOf anyOf oneOf oneOf prefixItems")] = list[g.IntN(3):]
	}
}

// mutate adds or removes a keyword in one subschema.
func (g generator) mutate(root map[string]any) {
	var all []map[string]any
	walkSchemas(root, func(s map[string]any) { all = append(all, s) })
	if s := all[g.IntN(len(all))]; len(s) > 0 && g.IntN(2) == 0 {
		delete(s, sortedKeys(s)[g.IntN(len(s))])
	} else {
		g.addKeyword(s, 1)
	}
}

// validByLibrary returns the library's verdict on each value, and checks that Validate has the same.
func validByLibrary(t *testing.T, seed uint64, s *parsed, document any, values []any) (valid []bool) {
	compiler := library.NewCompiler()
	if err := compiler.AddResource(rootURL, document); err != nil {
		t.Fatal(err)
	}
	reference := compiler.MustCompile(rootURL)
	for _, value := range values {
		got, want := s.Validate([]byte(normalText(value))), reference.Validate(value)
		if (got == nil) != (want == nil) {
			t.Fatalf("seed %d: %s with %s: got %v, want %v", seed, s.canonical, normalText(value), got, want)
		}
		valid = append(valid, want == nil)
	}
	return valid
}

func TestCompatibleReaderAcceptsGeneratedDataOfTheWriter(t *testing.T) {
	compatible, read := 0, 0
	for seed := range *seeds {
		g := generator{rand.New(rand.NewPCG(seed, 0))}
		values := make([]any, 60)
		for i := range values {
			values[i] = g.value(1 + i%2)
		}
		document := map[string]any{}
		for range 3 {
			g.addKeyword(document, 2)
		}
		valid := map[*parsed][]bool{}
		for range 5 {
			g.mutate(document)
			version := maps.Clone(document)
			version["$schema"] = library.Draft2020.String()
			s := mustParse(t, normalText(version))
			valid[s] = validByLibrary(t, seed, s, version, values)
			if found := compare(s.root, mustParse(t, s.normalized).root, comparisonSteps); found != nil {
				t.Fatalf("seed %d: %s does not read itself: %v", seed, s.canonical, found)
			}
		}
		for reader := range valid {
			for writer := range valid {
				if reader == writer || reader.CheckReads(writer) != nil {
					continue
				}
				compatible++
				for i, value := range values {
					if valid[writer][i] && !valid[reader][i] {
						t.Fatalf("seed %d: %s refuses %s of %s",
							seed, reader.canonical, normalText(value), writer.canonical)
					} else if valid[writer][i] {
						read++
					}
				}
			}
		}
	}
	if t.Logf("%d compatible pairs read %d values", compatible, read); uint64(read) < 50**seeds {
		t.Fatal("the generator yields too few compatible pairs with valid values")
	}
}
