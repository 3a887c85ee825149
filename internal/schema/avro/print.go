package avro

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
)

// form selects one of the texts of a schema.
type form uint8

const (
	formCanonical  form = iota // as Java's Schema.toString, with the types of dependencies by name
	formNormalized             // the same, with sorted properties, aliases and keys of defaults
	formResolved               // canonical, with the definitions of the types of dependencies
	formStructure              // only what the library validates, with placeholders for dependencies
)

// These attributes are not custom properties. Java drops them where they have no meaning.
var (
	fieldKeys = []string{"name", "type", "doc", "default", "order", "aliases"}
	typeKeys  = []string{
		"type", "name", "namespace", "doc", "fields", "symbols", "items", "values", "size", "aliases",
	}
)

// printer converts nodes to JSON values.
type printer struct {
	form     form
	lenient  bool // whether to leave out the default of an enum, which Avro did not check before 1.9
	document int  // named types of earlier documents are not defined again
	defined  map[*node]bool
	depth    int
	tooDeep  bool // possible only in formResolved, because the other forms are no deeper than the source
}

func (p *parsed) print(f form) string {
	out := printer{form: f, document: p.document, defined: map[*node]bool{}}
	return string(appendJSON(nil, out.node(p.root, ""), false))
}

func (p *printer) node(n *node, namespace string) any {
	if p.depth > maxDepth {
		p.tooDeep = true
		return nil
	}
	p.depth++
	defer func() { p.depth-- }()
	switch {
	case n.kind.isNamed():
		return p.namedType(n, namespace)
	case n.kind == kindUnion:
		return arrayOf(n.branches, func(branch *node) any { return p.node(branch, namespace) })
	}
	out := object{{"type", n.name}}
	if n.element != nil {
		out = append(out, member{elementKeys[n.kind], p.node(n.element, namespace)})
	}
	if out = append(out, p.properties(n.attributes, typeKeys)...); len(out) == 1 {
		return n.name
	}
	return out
}

func (p *printer) namedType(n *node, enclosing string) any {
	external := n.document < p.document
	if p.defined[n] || external && p.form != formStructure {
		return relativeName(n.name, enclosing)
	}
	p.defined[n] = true
	namespace, short := splitName(n.name)
	if external {
		return object{{"type", "fixed"}, {"name", short}, {"namespace", namespace}, {"size", json.Number("1")}}
	}
	out := object{{"type", n.attributes.get("type")}, {"name", short}}
	if namespace != enclosing {
		out = append(out, member{"namespace", namespace})
	}
	if p.form != formNormalized || n.attributes.get("doc") != "" {
		out = append(out, p.doc(n.attributes)...)
	}
	properties := p.properties(n.attributes, typeKeys)
	switch n.kind {
	case kindRecord:
		out = append(out, member{"fields", arrayOf(n.fields, func(f field) any { return p.field(f, namespace) })})
	case kindEnum:
		out = append(out, member{"symbols", n.attributes.get("symbols")})
		if symbol, ok := n.attributes.get("default").(string); ok && !p.lenient {
			out = append(out, member{"default", symbol})
		}
		properties = without(properties, "default")
	case kindFixed:
		out = append(out, member{"size", n.attributes.get("size")})
	}
	return slices.Concat(out, properties, p.aliases(n.aliases, namespace))
}

func (p *printer) field(f field, namespace string) object {
	out := append(object{{"name", f.name}, {"type", p.node(f.node, namespace)}}, p.doc(f.attributes)...)
	if f.hasDefault && p.form != formStructure {
		out = append(out, member{"default", p.fieldDefault(f)})
	}
	order := f.attributes.get("order")
	if text, ok := order.(string); ok {
		order = strings.ToLower(text)
	}
	if order != nil && order != "ascending" {
		out = append(out, member{"order", order})
	}
	return slices.Concat(out, p.aliases(f.aliases, ""), p.properties(f.attributes, fieldKeys))
}

func (p *printer) fieldDefault(f field) json.RawMessage {
	if p.form == formNormalized && (f.node.kind == kindFloat || f.node.kind == kindDouble) {
		if text, ok := javaDouble(scalarText(f.defaultValue)); ok {
			return json.RawMessage(text)
		}
	}
	return p.literal(f.defaultValue)
}

func (p *printer) doc(attributes object) object {
	if doc, ok := attributes.get("doc").(string); ok && p.form != formStructure {
		return object{{"doc", doc}}
	}
	return nil
}

func (p *printer) aliases(aliases []string, namespace string) object {
	if len(aliases) == 0 || p.form == formStructure {
		return nil
	}
	if p.form == formNormalized {
		aliases = slices.Sorted(slices.Values(aliases))
	}
	return object{{"aliases", arrayOf(aliases, func(alias string) any {
		if namespace != "" && !strings.Contains(alias, ".") {
			return "." + alias // Without the dot, the alias would move into the namespace.
		}
		return relativeName(alias, namespace)
	})}}
}

func (p *printer) properties(attributes object, reserved []string) object {
	if p.form == formStructure {
		return nil
	}
	properties := without(attributes, reserved...)
	for i, property := range properties {
		properties[i].value = p.literal(property.value)
	}
	if p.form == formNormalized {
		// Confluent's registry puts logicalType, precision and scale first.
		priority := func(m member) int { return slices.Index([]string{"scale", "precision", "logicalType"}, m.key) }
		slices.SortFunc(properties, func(a, b member) int {
			return cmp.Or(priority(b)-priority(a), strings.Compare(a.key, b.key))
		})
	}
	return properties
}

// literal formats a default or the value of a property.
func (p *printer) literal(value any) json.RawMessage {
	return appendJSON(nil, value, p.form == formNormalized)
}

// relativeName returns the shortest spelling of a full name within a namespace.
func relativeName(full, enclosing string) string {
	namespace, short := splitName(full)
	if enclosing != "" && namespace == enclosing && !slices.Contains(kindNames, short) {
		return short
	}
	return full
}

func without(attributes object, keys ...string) object {
	isListed := func(m member) bool { return slices.Contains(keys, m.key) }
	return slices.DeleteFunc(slices.Clone(attributes), isListed)
}

func arrayOf[T any](items []T, convert func(T) any) []any {
	values := make([]any, len(items))
	for i, item := range items {
		values[i] = convert(item)
	}
	return values
}

// appendJSON appends a value as Java writes it, without white space.
func appendJSON(out []byte, value any, sortKeys bool) []byte {
	switch value := value.(type) {
	case json.RawMessage:
		return append(out, value...)
	case bool:
		return strconv.AppendBool(out, value)
	case string:
		return appendQuoted(out, value, false)
	case json.Number:
		if text, ok := javaDouble(string(value)); ok && strings.ContainsAny(string(value), ".eE") {
			return append(out, text...)
		}
		return append(out, value...)
	case []any:
		out = append(out, '[')
		for _, item := range value {
			out = appendJSON(appendComma(out), item, sortKeys)
		}
		return append(out, ']')
	case object:
		if value = value.distinct(); sortKeys {
			slices.SortFunc(value, func(a, b member) int { return strings.Compare(a.key, b.key) })
		}
		out = append(out, '{')
		for _, m := range value {
			out = appendJSON(appendKey(out, m.key), m.value, sortKeys)
		}
		return append(out, '}')
	}
	return append(out, "null"...)
}

// appendComma appends a comma, unless an array or an object has just begun.
func appendComma(out []byte) []byte {
	if last := out[len(out)-1]; last == '[' || last == '{' {
		return out
	}
	return append(out, ',')
}

func appendKey[T string | []byte](out []byte, key T) []byte {
	return append(appendQuoted(appendComma(out), key, false), ':')
}

// javaDouble spells a number as Java's Double.toString does. It returns false unless the number is finite.
func javaDouble(text string) (string, bool) {
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(number) || math.IsInf(number, 0) {
		return "", false
	}
	format := byte('E')
	if size := math.Abs(number); size == 0 || 1e-3 <= size && size < 1e7 {
		format = 'f'
	}
	digits, exponent, _ := strings.Cut(strconv.FormatFloat(number, format, -1, 64), "E")
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	if power, err := strconv.Atoi(exponent); err == nil {
		digits += "E" + strconv.Itoa(power)
	}
	return digits, true
}
