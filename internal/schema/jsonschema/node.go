package jsonschema

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
)

// typeSet is a set of JSON types. Every value has exactly one of the types.
type typeSet uint8

const (
	nullType typeSet = 1 << iota
	booleanType
	integerType
	fractionType // a number that is not an integer
	stringType
	arrayType
	objectType

	numberTypes = integerType | fractionType
	allTypes    = objectType<<1 - 1
)

var typeNames = []string{"null", "boolean", "integer", "number", "string", "array", "object"}

func (t typeSet) String() string {
	if t&fractionType != 0 {
		t &^= integerType
	}
	var names []string
	for i, name := range typeNames {
		if t&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}

func typeOf(value any) typeSet {
	switch value := value.(type) {
	case bool:
		return booleanType
	case json.Number:
		if digits, point := splitNumber(string(value)); digits != "" && point < len(digits) {
			return fractionType
		}
		return integerType
	case string:
		return stringType
	case []any:
		return arrayType
	case map[string]any:
		return objectType
	}
	return nullType
}

// node is a subschema, in a form that does not depend on the draft. A nil node accepts every value. Every
// cycle of nodes passes through a property or an item.
type node struct {
	types typeSet
	enum  map[string]any // by normalText; nil if there is no enum or const

	allOf, anyOf, oneOf             []*node // allOf includes the target of $ref
	not, condition, then, otherwise *node

	minimum, maximum bound
	multipleOf       *big.Rat

	length  countRange
	pattern *pattern

	itemCount, containsCount          countRange
	prefixItems                       []*node
	items, contains, unevaluatedItems *node // items applies after prefixItems
	uniqueItems                       bool
	containsEvaluates                 bool // unevaluatedItems skips the items that match contains

	propertyCount                                    countRange
	required                                         []string // sorted
	properties, dependents                           map[string]*node
	patternProperties                                []patternProperty // sorted
	additional, propertyNames, unevaluatedProperties *node
}

type patternProperty struct {
	pattern *pattern
	node    *node
}

// unlimited is more characters, items or properties than a record can hold.
const unlimited = math.MaxInt32

type countRange struct{ min, max int }

func (r countRange) String() string {
	if r.max == unlimited {
		return fmt.Sprintf("at least %d", r.min)
	}
	return fmt.Sprintf("%d to %d", r.min, r.max)
}

func (r countRange) has(count int) bool { return r.min <= count && count <= r.max }

func (r countRange) intersect(other countRange) countRange {
	return countRange{max(r.min, other.min), min(r.max, other.max)}
}

// bound is a minimum or a maximum. Its value is nil if there is none.
type bound struct {
	value     *big.Rat
	exclusive bool
}

func (b bound) String() string {
	if b.value == nil {
		return "none"
	}
	decimals, _ := b.value.FloatPrec()
	text := normalNumber(b.value.FloatString(decimals))
	if b.exclusive {
		return text + " (exclusive)"
	}
	return text
}

// side tells a minimum from a maximum. It is the sign of a valid number minus the bound.
type side int

const (
	lower side = 1
	upper side = -1
)

// implies reports whether every number within b is within other.
func (b bound) implies(other bound, s side) bool {
	if other.value == nil || b.value == nil {
		return other.value == nil
	}
	order := b.value.Cmp(other.value) * int(s)
	return order > 0 || order == 0 && (b.exclusive || !other.exclusive)
}

func (b bound) intersect(other bound, s side) bound {
	if b.implies(other, s) {
		return b
	}
	return other
}

// newNode returns a node that accepts all values of the types.
func newNode(types typeSet) *node {
	all := countRange{0, unlimited}
	return &node{types: types, length: all, itemCount: all, containsCount: all, propertyCount: all}
}

// requiring returns a node for the values of the types that, if they are objects, have the properties.
func requiring(types typeSet, names ...string) *node {
	n := newNode(types)
	n.required = slices.Sorted(slices.Values(names))
	return n
}

func (n *node) item(index int) *node {
	if index < len(n.prefixItems) {
		return n.prefixItems[index]
	}
	return n.items
}

// inPlace returns the subschemas that apply to the same value as n does.
func (n *node) inPlace() []*node {
	nodes := slices.Concat(n.allOf, n.anyOf, n.oneOf, []*node{n.not, n.condition, n.then, n.otherwise})
	for _, name := range sortedKeys(n.dependents) {
		nodes = append(nodes, n.dependents[name])
	}
	return slices.DeleteFunc(nodes, func(child *node) bool { return child == nil })
}

// hasCycle reports whether validation by n would never end. finished is false for the nodes being visited.
func hasCycle(n *node, finished map[*node]bool) bool {
	if done, seen := finished[n]; seen {
		return !done
	}
	finished[n] = false
	finished[n] = !slices.ContainsFunc(n.inPlace(), func(child *node) bool { return hasCycle(child, finished) })
	return !finished[n]
}
