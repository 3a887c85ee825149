package avro

import (
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/avro"
)

var firstSeed = flag.Uint64("seed", 1, "the seed of the first pair")

type object = map[string]any

// model is a generated type.
type model struct {
	kind       string
	name       string // the full name of a named type, otherwise the kind
	definition any    // as JSON
	example    any    // a valid default
	children   []*model
	size       int // the bytes of a fixed, or the symbols of an enum
}

// generator makes a schema from a seed, and changes a few of the seed's choices at random. Two schemas of
// one seed are therefore alike, as two versions of a subject are.
type generator struct {
	changes  *rand.Rand
	complete []*model // named types that can be used anywhere
	open     []*model // enclosing records, which only arrays, maps and unions may contain
}

// version is one of the two schemas of a pair.
type version struct {
	schema.Schema
	model *model
	text  string
}

// generatePair returns two schemas whose texts differ.
func generatePair(t *testing.T, seed uint64) (reader, writer version) {
	t.Helper()
	changes := rand.New(rand.NewPCG(seed, 1))
	generate := func() version {
		m := (&generator{changes: changes}).anyType(seed, 0)
		text, err := json.Marshal(m.definition)
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := avro.Parse(schema.Source{Text: string(text)}, schema.DefaultLimits)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, text)
		}
		return version{parsed, m, string(text)}
	}
	for reader = generate(); writer.text == "" || writer.text == reader.text; {
		writer = generate()
	}
	return reader, writer
}

func (g *generator) choose(r *rand.Rand, count int) int {
	choice := r.IntN(count)
	if g.changes.IntN(80) == 0 {
		return g.changes.IntN(count)
	}
	return choice
}

func pick[T any](g *generator, r *rand.Rand, choices ...T) T {
	return choices[g.choose(r, len(choices))]
}

// anyType returns a union or one of the types that the union would have.
func (g *generator) anyType(seed uint64, depth int) *model {
	r := rand.New(rand.NewPCG(seed, 2))
	first := g.plainType(seed, depth)
	if g.choose(r, 3) > 0 {
		return first
	}
	union := &model{kind: "union", example: first.example, children: []*model{first}}
	definitions := []any{first.definition}
	for range g.choose(r, 4) {
		defined := len(g.complete)
		branch := g.maybeRecursive(r, depth, g.plainType)
		if slices.ContainsFunc(union.children, func(m *model) bool { return m.name == branch.name }) {
			g.complete = g.complete[:defined]
			continue
		}
		union.children, definitions = append(union.children, branch), append(definitions, branch.definition)
	}
	union.definition = definitions
	return union
}

func (g *generator) maybeRecursive(r *rand.Rand, depth int, otherwise func(uint64, int) *model) *model {
	seed := r.Uint64()
	if g.choose(r, 5) == 0 && len(g.open) > 0 {
		return reference(pick(g, r, g.open...))
	}
	return otherwise(seed, depth+1)
}

// reference returns a use of m, or null if m has no namespace: Java cannot name it from within another one.
func reference(m *model) *model {
	if !strings.Contains(m.name, ".") {
		return &model{kind: "null", name: "null", definition: "null"}
	}
	return &model{kind: "reference", name: m.name, definition: m.name, example: m.example, children: []*model{m}}
}

func (g *generator) plainType(seed uint64, depth int) *model {
	r := rand.New(rand.NewPCG(seed, 3))
	kinds := []string{"number", "number", "text", "other", "enum", "fixed", "reference"}
	if depth == 0 && seed%8 > 0 {
		kinds = []string{"record"}
	} else if depth < 4 {
		kinds = append(kinds, "record", "record", "array", "map")
	}
	switch kind := pick(g, r, kinds...); kind {
	case "number":
		return g.primitive(r, pick(g, r, "int", "long", "float", "double"))
	case "text":
		return g.primitive(r, pick(g, r, "string", "bytes"))
	case "record", "enum", "fixed":
		return g.namedType(r, kind, depth)
	case "array", "map":
		element := g.maybeRecursive(r, depth, g.anyType)
		m := &model{kind: kind, name: kind, children: []*model{element}}
		m.definition, m.example = object{"type": kind, "items": element.definition}, []any{}
		if kind == "map" {
			m.definition, m.example = object{"type": kind, "values": element.definition}, object{}
		}
		return m
	case "reference":
		if len(g.complete) > 0 {
			return reference(pick(g, r, g.complete...))
		}
	}
	return g.primitive(r, pick(g, r, "null", "null", "boolean"))
}

var (
	examples = object{
		"boolean": true, "int": -7, "long": int64(math.MaxInt64), "float": json.Number("1.50"), "double": 2.5e-9,
		"string": "é\n\x1f</>", "bytes": "ÿ",
	}
	logicalTypes = map[string]string{"int": "date", "long": "timestamp-micros", "bytes": "decimal"}
)

func (g *generator) primitive(r *rand.Rand, kind string) *model {
	logical := object{"type": kind}
	if name, ok := logicalTypes[kind]; ok {
		logical["logicalType"] = name
	}
	if kind == "bytes" {
		logical["precision"], logical["scale"] = 8+g.choose(r, 2), g.choose(r, 3)
	}
	custom := object{"type": kind, "doc": "dropped", "custom": []any{json.Number("1e7"), object{"a": nil}}}
	return &model{kind: kind, name: kind, example: examples[kind], definition: pick[any](g, r, kind, logical, custom)}
}

func (g *generator) namedType(r *rand.Rand, kind string, depth int) *model {
	base := fmt.Sprintf("T%x", r.Uint32())
	m := &model{kind: kind, name: pick(g, r, "", "a.", "a.", "a.b.") + base + pick(g, r, "", "", "New")}
	definition := object{"type": kind, "name": m.name, "namespace": ""}
	m.definition = definition
	if g.choose(r, 2) == 0 {
		definition["aliases"] = []string{base + "New", "a." + base}
		definition["doc"], definition["owner"] = `A "type" 😀`, "sales"
	}
	switch kind {
	case "fixed":
		m.size = g.choose(r, 4)
		definition["size"], m.example = m.size, strings.Repeat("x", m.size)
	case "enum":
		symbols := strings.Split(pick(g, r, "A", "AB", "BA", "ABC", "CA"), "")
		definition["symbols"], m.size, m.example = symbols, len(symbols), "A"
		if g.choose(r, 3) == 0 {
			definition["default"] = "A"
		}
	case "record":
		g.open = append(g.open, m)
		definition["fields"] = g.fields(r, m, depth)
		g.open = g.open[:len(g.open)-1]
	}
	g.complete = append(g.complete, m)
	return m
}

func (g *generator) fields(r *rand.Rand, record *model, depth int) []object {
	fields, example, seed := []object{}, object{}, r.Uint64()
	for _, letter := range pick(g, r, "abcd", "dbca") {
		r := rand.New(rand.NewPCG(seed, uint64(letter)))
		if g.choose(r, 3) == 0 {
			continue
		}
		names := []string{string(letter), string(letter) + "_new"}
		m, which := g.anyType(r.Uint64(), depth+1), g.choose(r, 2)
		field := object{"name": names[which], "type": m.definition}
		if g.choose(r, 2) == 0 {
			field["default"] = m.example
		}
		if g.choose(r, 2) == 0 {
			field["aliases"], field["doc"], field["tag"] = []string{names[1-which]}, "", 1
			field["order"] = pick(g, r, "ascending", "descending", "ignore")
		}
		fields, record.children = append(fields, field), append(record.children, m)
		example[names[which]] = m.example
	}
	record.example = example
	return fields
}

// appendValue appends a random value in Avro's binary encoding. Deep values take no recursive choice.
func (m *model) appendValue(out []byte, r *rand.Rand, depth int) []byte {
	choose := func(count int) int {
		choice := 0
		if depth < 8 {
			choice = r.IntN(count)
		}
		out = binary.AppendVarint(out, int64(choice))
		return choice
	}
	switch m.kind {
	case "boolean":
		return append(out, byte(r.IntN(2)))
	case "int":
		return binary.AppendVarint(out, int64(int32(r.Uint32())>>r.IntN(32)))
	case "long":
		return binary.AppendVarint(out, int64(r.Uint64())>>r.IntN(64))
	case "float":
		return binary.LittleEndian.AppendUint32(out, math.Float32bits(float32(r.NormFloat64())))
	case "double":
		return binary.LittleEndian.AppendUint64(out, math.Float64bits(r.NormFloat64()*math.Pow10(r.IntN(80)-40)))
	case "string", "bytes":
		text := string(rune(r.IntN(400)))
		return append(binary.AppendVarint(out, int64(len(text))), text...)
	case "fixed":
		return append(out, binary.BigEndian.AppendUint32(nil, r.Uint32())[:m.size]...)
	case "enum":
		choose(m.size)
	case "union":
		branch := m.children[choose(len(m.children))]
		return branch.appendValue(out, r, depth+1)
	case "record", "reference":
		for _, child := range m.children {
			out = child.appendValue(out, r, depth+1)
		}
	case "array", "map":
		count := choose(3)
		for i := range count {
			if m.kind == "map" {
				out = append(out, []string{"\x06map", "\x02k"}[i]...)
			}
			out = m.children[0].appendValue(out, r, depth+1)
		}
		if count > 0 {
			return append(out, 0)
		}
	}
	return out
}
