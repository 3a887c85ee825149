package avro

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

// maxNameBytes bounds a name or a namespace. Each type within a namespace has a copy of it in its full name.
const maxNameBytes = 1024

// builder converts the JSON of schemas to nodes, and resolves the names of types.
type builder struct {
	named    map[string]*node
	document int
	records  []*node // that the current document defines
}

func (b *builder) addDocument(text string, depthLimit int) (*node, error) {
	value, err := parseJSON([]byte(text), depthLimit)
	if err != nil {
		return nil, err
	}
	b.document++
	b.records = nil
	return b.node(value, "")
}

func (b *builder) node(value any, namespace string) (*node, error) {
	switch value := value.(type) {
	case string:
		return b.resolve(value, namespace)
	case []any:
		return b.union(value, namespace)
	case object:
		return b.definition(value.distinct(), namespace)
	}
	return nil, fmt.Errorf("a type must be a name, an object or an array, not %s", describe(value))
}

// resolve returns a new node for a primitive type, or the node of a named type.
func (b *builder) resolve(name, namespace string) (*node, error) {
	if i := slices.Index(kindNames, name); i >= 0 && kind(i).isPrimitive() {
		return &node{kind: kind(i), name: name}, nil
	}
	for _, candidate := range []string{fullName(name, namespace), name} {
		if n := b.named[candidate]; n != nil && !strings.HasPrefix(name, ".") {
			return n, nil
		}
	}
	return nil, fmt.Errorf("unknown type %s: it is defined neither earlier in the schema nor in a reference",
		describe(name))
}

func (b *builder) union(values []any, namespace string) (*node, error) {
	n := &node{kind: kindUnion, name: kindUnion.String(), positions: map[string]int{}}
	for i, value := range values {
		branch, err := b.node(value, namespace)
		if err != nil {
			return nil, err
		}
		if _, repeated := n.positions[branch.name]; repeated {
			return nil, fmt.Errorf("the union has the type %s twice", branch.name)
		}
		n.positions[branch.name] = i
		n.branches = append(n.branches, branch)
	}
	uses := map[string]int{}
	for _, branch := range n.branches {
		uses[branch.shortName()]++
	}
	for i, branch := range n.branches {
		if uses[branch.shortName()] == 1 {
			n.positions[branch.shortName()] = i
		}
	}
	return n, nil
}

var elementKeys = map[kind]string{kindArray: "items", kindMap: "values"}

func (b *builder) definition(attributes object, namespace string) (*node, error) {
	name, ok := attributes.get("type").(string)
	if !ok {
		return nil, errors.New(`the attribute "type" is missing or not a string`)
	}
	if name == "error" {
		name = "record"
	}
	i := slices.Index(kindNames, name)
	if i < 0 || kind(i) == kindUnion {
		return b.resolve(name, namespace)
	}
	n := &node{kind: kind(i), name: name, attributes: attributes, document: b.document}
	if n.kind.isNamed() {
		return b.namedType(n, namespace)
	}
	if n.kind.isPrimitive() {
		n.logical = logicalTypeOf(n)
		return n, nil
	}
	element, ok := attributes.lookup(elementKeys[n.kind])
	if !ok {
		return nil, fmt.Errorf("the %s has no attribute %q", name, elementKeys[n.kind])
	}
	var err error
	n.element, err = b.node(element, namespace)
	return n, err
}

// namedType completes n. If an earlier document has the same definition, it returns that node instead.
func (b *builder) namedType(n *node, namespace string) (*node, error) {
	if err := n.readNames(namespace); err != nil {
		return nil, err
	}
	if earlier := b.named[n.name]; earlier != nil {
		// The canonical text has only the name at this place, so the name must resolve to the same type.
		found, err := b.resolve(n.name, namespace)
		if err != nil || found != earlier || earlier.document == b.document ||
			!bytes.Equal(earlier.body(), n.body()) {
			return nil, fmt.Errorf("the type %s is defined twice", n.name)
		}
		return earlier, nil
	}
	b.named[n.name] = n
	switch n.kind {
	case kindRecord:
		return n, b.fields(n)
	case kindEnum:
		return n, n.readSymbols()
	}
	var ok bool
	if n.size, ok = naturalNumber(n.attributes.get("size")); !ok {
		return nil, fmt.Errorf(`%s needs a "size" that is a whole number and not negative`, n)
	}
	n.logical = logicalTypeOf(n)
	return n, nil
}

// body returns the definition of a named type without its name, in a form that can be compared.
func (n *node) body() []byte {
	return appendJSON(nil, without(n.attributes, "name", "namespace"), true)
}

func (n *node) readNames(namespace string) error {
	name, err := nameOf(n.attributes.get("name"))
	if err != nil {
		return fmt.Errorf("%s: %w", n.kind, err)
	}
	if own, ok := n.attributes.get("namespace").(string); ok {
		namespace = own
	}
	if n.name, err = nameOf(fullName(name, namespace)); err != nil {
		return err
	}
	namespace, _ = splitName(n.name)
	n.aliases, err = readAliases(n.attributes, func(alias string) string { return fullName(alias, namespace) })
	return err
}

func (n *node) readSymbols() error {
	values, ok := n.attributes.get("symbols").([]any)
	if !ok {
		return fmt.Errorf(`%s needs an array of "symbols"`, n)
	}
	n.positions = make(map[string]int, len(values))
	for i, value := range values {
		symbol, err := memberNameOf(value)
		if err != nil {
			return fmt.Errorf("symbol %d of %s: %w", i+1, n, err)
		}
		n.positions[symbol] = i
		n.symbols = append(n.symbols, symbol)
	}
	return nil
}

func (b *builder) fields(n *node) error {
	values, ok := n.attributes.get("fields").([]any)
	if !ok {
		return fmt.Errorf(`%s needs an array of "fields"`, n)
	}
	b.records = append(b.records, n)
	namespace, _ := splitName(n.name)
	n.positions = make(map[string]int, len(values))
	for i, value := range values {
		attributes, _ := value.(object)
		name, err := memberNameOf(attributes.get("name"))
		if err != nil {
			return fmt.Errorf("field %d of %s: %w", i+1, n, err)
		}
		f, err := b.field(name, attributes.distinct(), namespace)
		if err != nil {
			return within("."+name, err)
		}
		n.positions[name] = i
		n.fields = append(n.fields, f)
	}
	return nil
}

func (b *builder) field(name string, attributes object, namespace string) (f field, err error) {
	f = field{name: name, attributes: attributes}
	value, ok := attributes.lookup("type")
	if !ok {
		return f, errors.New(`the field has no attribute "type"`)
	}
	if f.node, err = b.node(value, namespace); err != nil {
		return f, err
	}
	f.defaultValue, f.hasDefault = attributes.lookup("default")
	// Java reads a quoted number as the default of a float or a double.
	if text, ok := f.defaultValue.(string); ok && (f.node.kind == kindFloat || f.node.kind == kindDouble) {
		if number, ok := javaDouble(text); ok {
			f.defaultValue = json.Number(number)
		}
	}
	f.aliases, err = readAliases(attributes, func(alias string) string { return alias })
	return f, err
}

// readAliases returns the distinct aliases of a type or a field, after passing each through qualify.
func readAliases(attributes object, qualify func(string) string) (aliases []string, err error) {
	value, present := attributes.lookup("aliases")
	values, ok := value.([]any)
	if present && !ok {
		return nil, fmt.Errorf(`"aliases" must be an array, not %s`, describe(value))
	}
	seen := map[string]bool{}
	for _, value := range values {
		alias, err := nameOf(value)
		if err != nil {
			return nil, fmt.Errorf("alias: %w", err)
		}
		if alias = qualify(alias); !seen[alias] {
			seen[alias] = true
			aliases = append(aliases, alias)
		}
	}
	return aliases, nil
}

// memberNameOf is like nameOf for a field or a symbol, whose dots separate no namespace. checkStructure
// refuses such a name in a new schema.
func memberNameOf(value any) (string, error) {
	if name, _ := value.(string); strings.HasSuffix(name, ".") && len(name) <= maxNameBytes {
		return name, nil
	}
	return nameOf(value)
}

func nameOf(value any) (string, error) {
	name, _ := value.(string)
	switch {
	case value == nil:
		return "", errors.New("the name is missing")
	case name == "" || strings.HasSuffix(name, "."):
		return "", fmt.Errorf("%s is not a name", describe(value))
	case len(name) > maxNameBytes:
		return "", fmt.Errorf("%w: the name %s has more than %d bytes",
			schema.ErrLimit, describe(name), maxNameBytes)
	}
	return name, nil
}

func naturalNumber(value any) (int, bool) {
	text, _ := value.(json.Number)
	number, err := strconv.ParseInt(string(text), 10, 32)
	return int(number), err == nil && number >= 0
}
