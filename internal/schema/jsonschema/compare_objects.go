package jsonschema

import (
	"fmt"
	"slices"
)

func (c *comparison) compareObjects(r *node, w *conjunction) findings {
	found := compareCounts("PROPERTIES", "properties", r.propertyCount, w.propertyCount)
	for _, name := range r.required {
		if c.spendOn(name) && !w.required[name] && len(found) < maxFindings {
			found.add(propertyStep(name),
				refuse("REQUIRED_ATTRIBUTE_ADDED", "the reader requires the property, but the writer may omit it"))
		}
	}
	declared := names(c, r.properties)
	if r.additional != nil || len(r.patternProperties) > 0 {
		for _, n := range w.nodes {
			declared = append(declared, names(c, n.properties)...)
		}
		slices.Sort(declared)
	}
	for _, name := range slices.Compact(declared) {
		found.add(propertyStep(name), c.compareProperty(r, w, name))
	}
	for _, p := range r.patternProperties {
		found.add(fmt.Sprintf("[pattern %.100q]", p.pattern),
			c.compareUndeclared(p.node, w, func(n *node) []*node { return c.matching(n, p.pattern) }))
	}
	refused := c.compareUndeclared(r.additional, w, func(n *node) []*node { return c.notMatching(n, r) })
	if refused != nil && isFalse(r.additional) {
		refused = refuse("ADDITIONAL_PROPERTIES_REMOVED",
			"the writer allows additional properties, but the reader does not")
	}
	found.add(".*", refused)
	if r.propertyNames != nil && !c.satisfiesNames(r.propertyNames, w) {
		found.add("", refuse("PROPERTY_NAMES_NARROWED",
			"the reader's propertyNames may refuse the writer's names"))
	}
	for _, name := range names(c, r.dependents) {
		if c.err != nil {
			break
		}
		for _, cause := range c.includes(r.dependents[name], c.narrow(w, requiring(objectType, name))) {
			cause.Kind = "DEPENDENCY_ADDED"
			cause.Reason = fmt.Sprintf("if %.100q is present, %.500s", name, cause.Reason)
			found.add("", findings{cause})
		}
	}
	return found
}

func (c *comparison) compareProperty(r *node, w *conjunction, name string) (found findings) {
	property := c.propertyOf(w, name)
	for _, n := range c.property(r, name) {
		refused := c.includesPart(n, property)
		switch {
		case refused == nil:
		case isFalse(n):
			refused = refuse("PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
				"the writer allows the property, but the reader does not")
		case r.properties[name] == nil:
			refused = withKind(refused, "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL")
		case slices.ContainsFunc(w.nodes, func(n *node) bool { return n.properties[name] != nil }):
		case c.isOpen(property):
			refused = refuse("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", "the reader restricts the property, but the "+
				`writer allows any value for it, because the writer lacks "additionalProperties": false`)
		default:
			refused = withKind(refused, "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL")
		}
		found.add("", refused)
	}
	return found
}

func withKind(found findings, kind string) findings {
	found = slices.Clone(found)
	for i := range found {
		found[i].Kind = kind
	}
	return found
}

// isOpen reports whether w has no keywords.
func (c *comparison) isOpen(w *conjunction) bool {
	return len(w.members) == 0 || len(w.members) == 1 && c.has(w, c.ofTypes(allTypes))
}

// compareUndeclared compares properties that neither side declares by name. For a node of the writer,
// candidates returns subschemas of which at least one applies to each such property.
func (c *comparison) compareUndeclared(r *node, w *conjunction, candidates func(*node) []*node) findings {
	found := c.includesPart(r, c.conjoin())
	for _, n := range w.nodes {
		if found == nil || !c.spend(1) {
			break
		}
		if n.additional != nil || len(n.patternProperties) > 0 {
			found = nil
			for _, candidate := range candidates(n) {
				found.add("", c.includesPart(r, c.conjoin(candidate)))
			}
		}
	}
	return found
}

// matching returns the candidates in n for the names that match a pattern.
func (c *comparison) matching(n *node, wanted *pattern) []*node {
	nodes := []*node{n.additional}
	for _, p := range n.patternProperties {
		if !c.spendOn(wanted.source) || p.pattern.source == wanted.source {
			return []*node{p.node}
		}
		if p.pattern.mayOverlap(wanted) {
			nodes = append(nodes, p.node)
		}
	}
	return nodes
}

// notMatching returns the candidates in n for the names that match none of the patternProperties of r.
func (c *comparison) notMatching(n, r *node) []*node {
	nodes := []*node{n.additional}
	for _, p := range n.patternProperties {
		isSame := func(other patternProperty) bool {
			return !c.spendOn(p.pattern.source) || other.pattern.source == p.pattern.source
		}
		if !slices.ContainsFunc(r.patternProperties, isSame) {
			nodes = append(nodes, p.node)
		}
	}
	return nodes
}

// satisfiesNames reports whether all property names of w are proven to be valid for r.
func (c *comparison) satisfiesNames(r *node, w *conjunction) bool {
	nodes := []*node{c.ofTypes(stringType)}
	for _, n := range w.nodes {
		nodes = append(nodes, n.propertyNames)
		if isFalse(n.additional) && len(n.patternProperties) == 0 {
			declared := newNode(stringType)
			declared.enum = map[string]any{}
			for _, name := range names(c, n.properties) {
				declared.enum[c.normalText(name)] = name
			}
			nodes = append(nodes, declared)
		}
	}
	return c.includesPart(r, c.conjoin(nodes...)) == nil
}
