package jsonschema

import (
	"encoding/binary"
	"maps"
	"slices"
)

// maxOpenConditions limits the conditionals of a writer whose outcomes are tried in all combinations.
const maxOpenConditions = 6

// conjunction is the writer's side of a comparison: the values that are valid for all of several nodes. A
// rule that overlooks one of its keywords assumes more values than there are, and so remains sound.
type conjunction struct {
	members []*node // with the subschemas of their allOf
	nodes   []*node // the members, and the nodes that replace their unevaluated keywords
	classes map[class]bool
	key     string         // identifies the set of classes
	invalid map[class]bool // see comparison.excludes

	// These fields combine the keywords of the members.
	types                            typeSet
	enum                             map[string]any // the shortest one
	minimum, maximum                 bound
	length, itemCount, propertyCount countRange
	required                         map[string]bool
}

func (c *comparison) conjoin(nodes ...*node) *conjunction {
	all := countRange{0, unlimited}
	w := &conjunction{
		classes: map[class]bool{}, required: map[string]bool{},
		types: allTypes, length: all, itemCount: all, propertyCount: all,
	}
	c.spend(10)
	c.add(w, nodes)
	var key []byte
	for _, member := range slices.Sorted(maps.Keys(w.classes)) {
		key = binary.AppendUvarint(key, uint64(member))
	}
	w.key, w.nodes = string(key), slices.Clip(w.members)
	for _, n := range w.members {
		if n.unevaluatedItems != nil || n.unevaluatedProperties != nil {
			w.nodes = append(w.nodes, c.writerUnevaluated(n, w))
		}
	}
	w.tighten()
	return w
}

// narrow returns the values of w that are valid for n too.
func (c *comparison) narrow(w *conjunction, n *node) *conjunction {
	return c.conjoin(append(slices.Clip(w.members), n)...)
}

func (c *comparison) add(w *conjunction, nodes []*node) {
	for _, n := range nodes {
		if c.has(w, n) || c.err != nil {
			continue
		}
		w.members, w.classes[c.classOf(n)] = append(w.members, n), true
		w.types &= n.types
		if n.multipleOf != nil && n.multipleOf.IsInt() {
			w.types &^= fractionType
		}
		if n.enum != nil && (w.enum == nil || len(n.enum) < len(w.enum)) {
			w.enum = n.enum
		}
		c.spendOnNumbers(n.minimum.value, n.maximum.value)
		w.minimum, w.maximum = w.minimum.intersect(n.minimum, lower), w.maximum.intersect(n.maximum, upper)
		w.length, w.itemCount = w.length.intersect(n.length), w.itemCount.intersect(n.itemCount)
		w.propertyCount = w.propertyCount.intersect(n.propertyCount)
		for _, name := range n.required {
			c.spendOn(name)
			w.required[name] = true
		}
		c.add(w, n.allOf)
	}
}

// tighten derives bounds from other keywords, and removes the types whose bounds contradict each other.
func (w *conjunction) tighten() {
	w.propertyCount.min = max(w.propertyCount.min, len(w.required))
	for _, n := range w.nodes {
		if isFalse(n.items) {
			w.itemCount.max = min(w.itemCount.max, len(n.prefixItems))
		}
		if isFalse(n.additional) && len(n.patternProperties) == 0 {
			w.propertyCount.max = min(w.propertyCount.max, len(n.properties))
		}
	}
	if w.types&fractionType == 0 {
		w.minimum, w.maximum = w.minimum.forIntegers(lower), w.maximum.forIntegers(upper)
	}
	if w.maximum.value != nil && w.minimum.implies(bound{w.maximum.value, !w.maximum.exclusive}, lower) {
		w.types &^= numberTypes
	}
	if w.length.min > w.length.max {
		w.types &^= stringType
	}
	if w.itemCount.min > w.itemCount.max {
		w.types &^= arrayType
	}
	if w.propertyCount.min > w.propertyCount.max {
		w.types &^= objectType
	}
}

func isFalse(n *node) bool { return n != nil && n.types == 0 }

// has reports whether n is nil or equal to a member of w.
func (c *comparison) has(w *conjunction, n *node) bool { return n == nil || w.classes[c.classOf(n)] }

// indexIn returns the index of the first of the nodes that w has, or -1.
func (c *comparison) indexIn(w *conjunction, nodes []*node) int {
	return slices.IndexFunc(nodes, func(n *node) bool { return c.has(w, n) })
}

// exclusions returns nodes for which no value of w is valid: those under "not", and the other alternatives of
// a oneOf of which w has one.
func (c *comparison) exclusions(w *conjunction) (nodes []*node) {
	for _, n := range w.members {
		if n.not != nil {
			nodes = append(nodes, n.not)
		}
		if i := c.indexIn(w, n.oneOf); i >= 0 {
			nodes = append(append(nodes, n.oneOf[:i]...), n.oneOf[i+1:]...)
		}
	}
	return nodes
}

// excludes reports whether n is equal to one of the exclusions of w.
func (c *comparison) excludes(w *conjunction, n *node) bool {
	if w.invalid == nil {
		w.invalid = map[class]bool{}
		for _, excluded := range c.exclusions(w) {
			w.invalid[c.classOf(excluded)] = true
		}
	}
	return w.invalid[c.classOf(n)]
}

// cases returns nodes that w does not have, such that every value of w is valid for one of them. It prefers a
// single node, and returns nil if w has no alternatives left.
func (c *comparison) cases(w *conjunction) []*node {
	for _, n := range w.members {
		if n.condition != nil && c.has(w, n.condition) && !c.has(w, n.then) {
			return []*node{n.then}
		}
		if n.condition != nil && c.excludes(w, n.condition) && !c.has(w, n.otherwise) {
			return []*node{n.otherwise}
		}
		for _, name := range names(c, n.dependents) {
			if w.types == objectType && w.required[name] && !c.has(w, n.dependents[name]) {
				return []*node{n.dependents[name]}
			}
		}
	}
	for _, n := range w.members {
		for _, alternatives := range [][]*node{n.oneOf, n.anyOf} {
			if len(alternatives) > 0 && c.indexIn(w, alternatives) < 0 {
				return alternatives
			}
		}
	}
	var open []*node
	for _, n := range w.members {
		if !c.has(w, n.condition) && !c.excludes(w, n.condition) {
			open = append(open, n.condition)
		}
	}
	if len(open) == 0 || len(open) > maxOpenConditions {
		return nil
	}
	return []*node{negation(open[0]), open[0]}
}

func negation(n *node) *node {
	negated := newNode(allTypes)
	negated.not = n
	return negated
}

// names returns the sorted keys of a map, and charges the budget for them.
func names[V any](c *comparison, m map[string]V) []string {
	for name := range m {
		if !c.spendOn(name) {
			return nil
		}
	}
	return sortedKeys(m)
}

// propertyOf returns the values that a property can have in the objects of w.
func (c *comparison) propertyOf(w *conjunction, name string) *conjunction {
	var nodes []*node
	for _, n := range w.nodes {
		if c.err != nil || n.propertyNames != nil && c.validate(n.propertyNames, name, nil) != nil {
			return c.conjoin(c.ofTypes(0))
		}
		nodes = append(nodes, c.property(n, name)...)
	}
	return c.conjoin(nodes...)
}

// itemOf returns the values that an item can have in the arrays of w.
func (c *comparison) itemOf(w *conjunction, index int) *conjunction {
	var nodes []*node
	for _, n := range w.nodes {
		nodes = append(nodes, n.item(index))
	}
	c.spend(len(nodes))
	return c.conjoin(nodes...)
}

// allows reports whether value is a value of w.
func (c *comparison) allows(w *conjunction, value any) bool {
	for _, n := range slices.Backward(w.members) { // The last members are the most specific ones.
		if c.validate(n, value, nil) != nil {
			return false
		}
	}
	return true
}
