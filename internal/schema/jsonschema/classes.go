package jsonschema

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// class is a number that nodes share if their keywords and, recursively, their subschemas are the same. It
// lets a comparison accept an unchanged subschema without understanding it. The nil node has class 0.
type class uint32

type classifier struct {
	*budget
	classes map[*node]class
	byKey   map[string]class
	last    class
}

// newClassifier classifies all nodes under the roots. Those that lead to a cycle start in one class per set
// of keywords, and the classes are split until the members of each have subschemas of the same classes.
func newClassifier(b *budget, roots ...*node) *classifier {
	c := &classifier{budget: b, classes: map[*node]class{nil: 0}, byKey: map[string]class{}}
	var recursive []*node
	isRecursive := map[*node]bool{nil: false}
	children := map[*node][]*node{}
	var walk func(*node) bool
	walk = func(n *node) (found bool) {
		if known, ok := isRecursive[n]; ok {
			return known
		}
		isRecursive[n], children[n] = true, n.children()
		for _, child := range children[n] {
			found = walk(child) || found
		}
		if isRecursive[n] = found; found {
			recursive = append(recursive, n)
			c.classes[n] = c.intern(c.byKey, n.keywords(), nil)
		}
		return found
	}
	for _, root := range roots {
		walk(root)
	}
	for count := 0; b.err == nil; {
		byKey, next := map[string]class{}, make([]class, len(recursive))
		for i, n := range recursive {
			next[i] = c.intern(byKey, binary.AppendUvarint(nil, uint64(c.classes[n])), children[n])
		}
		for i, n := range recursive {
			c.classes[n] = next[i]
		}
		if len(byKey) == count {
			break
		}
		count = len(byKey)
	}
	return c
}

// classOf also accepts nodes that the comparison has built.
func (c *classifier) classOf(n *node) class {
	c.spend(1)
	known, ok := c.classes[n]
	if !ok {
		c.spend(50)
		known = c.intern(c.byKey, n.keywords(), n.children())
		c.classes[n] = known
	}
	return known
}

func (c *classifier) intern(byKey map[string]class, key []byte, children []*node) class {
	for _, child := range children {
		if child == nil {
			key = append(key, 0)
		} else {
			key = binary.AppendUvarint(key, uint64(c.classOf(child)))
		}
	}
	c.spend(4 + len(key)/bytesPerStep)
	if byKey[string(key)] == 0 {
		c.last++
		byKey[string(key)] = c.last
	}
	return byKey[string(key)]
}

// keywords encodes every field of the node except for the content of its subschemas.
func (n *node) keywords() []byte {
	patterns := []string{n.pattern.String()}
	for _, p := range n.patternProperties {
		patterns = append(patterns, p.pattern.source)
	}
	var key []byte
	for _, number := range []int{
		int(n.types), len(n.allOf), len(n.anyOf), len(n.oneOf), len(n.prefixItems), n.length.min, n.length.max,
		n.itemCount.min, n.itemCount.max, n.containsCount.min, n.containsCount.max, n.propertyCount.min,
		n.propertyCount.max,
	} {
		key = binary.AppendVarint(key, int64(number))
	}
	return fmt.Appendf(key, "%t %t %t %s %s %v %q%q%q%q%q", n.enum == nil, n.uniqueItems, n.containsEvaluates,
		n.minimum, n.maximum, bound{value: n.multipleOf}, patterns, n.required, sortedKeys(n.enum),
		sortedKeys(n.properties), sortedKeys(n.dependents))
}

// children returns all subschemas, with nil for absent ones, in an order that keywords determines.
func (n *node) children() []*node {
	nodes := slices.Concat(n.allOf, n.anyOf, n.oneOf, n.prefixItems, []*node{
		n.not, n.condition, n.then, n.otherwise, n.items, n.contains, n.unevaluatedItems, n.additional,
		n.propertyNames, n.unevaluatedProperties,
	})
	for _, named := range []map[string]*node{n.properties, n.dependents} {
		for _, name := range sortedKeys(named) {
			nodes = append(nodes, named[name])
		}
	}
	for _, p := range n.patternProperties {
		nodes = append(nodes, p.node)
	}
	return nodes
}
