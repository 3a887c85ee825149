package jsonschema

import "slices"

// Which parts of a value count as evaluated depends on the subschemas for which the value is valid. The
// comparison replaces the unevaluated keywords with additionalProperties and items. It errs towards a
// stricter reader and a more lenient writer.

// readerUnevaluated counts the subschemas that apply to every value of w.
func (c *comparison) readerUnevaluated(r *node, w *conjunction) *node {
	return c.replaceUnevaluated(c.collect(r, func(n *node) []*node {
		applied := slices.Clone(n.allOf)
		for _, alternative := range slices.Concat(n.anyOf, n.oneOf) {
			if !c.excludes(w, alternative) && c.includes(alternative, w) == nil {
				applied = append(applied, alternative)
			}
		}
		switch {
		case n.condition == nil:
		case c.includes(n.condition, w) == nil:
			applied = append(applied, n.condition, n.then)
		case c.isDisjoint(w, n.condition):
			applied = append(applied, n.otherwise)
		}
		return applied
	}))
}

// writerUnevaluated counts the subschemas that may apply to some value of w.
func (c *comparison) writerUnevaluated(member *node, w *conjunction) *node {
	nodes := c.collect(member, func(n *node) []*node {
		possible := *n
		if c.has(w, n.condition) {
			possible.otherwise = nil
		} else if c.excludes(w, n.condition) {
			possible.then = nil
		}
		return slices.DeleteFunc(possible.inPlace(), func(child *node) bool { return c.excludes(w, child) })
	})
	replacement := c.replaceUnevaluated(nodes)
	if slices.ContainsFunc(nodes, func(n *node) bool { return n.containsEvaluates }) {
		replacement.items = nil
	}
	return replacement
}

// collect returns root and the nodes that can be reached from it through next.
func (c *comparison) collect(root *node, next func(*node) []*node) []*node {
	nodes, seen := []*node{root}, map[*node]bool{nil: true}
	for i := 0; i < len(nodes) && c.spend(10); i++ {
		for _, n := range next(nodes[i]) {
			if !seen[n] {
				nodes, seen[n] = append(nodes, n), true
			}
		}
	}
	return nodes
}

// replaceUnevaluated returns a node that applies the unevaluated keywords of the first node to the parts that
// none of the nodes evaluates.
func (c *comparison) replaceUnevaluated(nodes []*node) *node {
	anything, out := c.ofTypes(allTypes), newNode(allTypes)
	out.additional, out.items = nodes[0].unevaluatedProperties, nodes[0].unevaluatedItems
	out.prefixItems = slices.Repeat([]*node{anything}, longestPrefix(nodes))
	out.properties = map[string]*node{}
	for i, n := range nodes {
		c.spend(len(n.prefixItems) + len(n.patternProperties))
		for _, name := range names(c, n.properties) {
			out.properties[name] = anything
		}
		for _, p := range n.patternProperties {
			out.patternProperties = append(out.patternProperties, patternProperty{p.pattern, anything})
		}
		if n.additional != nil || i > 0 && n.unevaluatedProperties != nil {
			out.additional = nil
		}
		if n.items != nil || i > 0 && n.unevaluatedItems != nil {
			out.items = nil
		}
	}
	return out
}
