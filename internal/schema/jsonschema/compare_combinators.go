package jsonschema

import (
	"maps"
	"slices"
)

func (c *comparison) compareCombinators(r *node, w *conjunction) (found findings) {
	for _, n := range r.allOf {
		found.add("", c.includes(n, w))
	}
	if !c.hasAlternatives(w, r, func(n *node) []*node { return n.anyOf }) {
		_, refused := c.findAlternative(r.anyOf, w)
		found.add("", refused)
	}
	if !c.hasAlternatives(w, r, func(n *node) []*node { return n.oneOf }) {
		found.add("", c.compareOneOf(r.oneOf, w))
	}
	if r.not != nil && !c.isDisjoint(w, r.not) {
		found.add("", refuse("NOT_TYPE_EXTENDED", `the reader's "not" may exclude values of the writer`))
	}
	if r.then != nil {
		found.add("", c.includes(r.then, c.narrow(w, r.condition)))
	}
	if r.otherwise != nil {
		found.add("", c.includes(r.otherwise, c.narrow(w, negation(r.condition))))
	}
	return found
}

// hasAlternatives reports whether r lacks the keyword, or a member of w has it with the same alternatives.
func (c *comparison) hasAlternatives(w *conjunction, r *node, keyword func(*node) []*node) bool {
	return len(keyword(r)) == 0 || slices.ContainsFunc(w.members, func(n *node) bool {
		return slices.EqualFunc(keyword(r), keyword(n), func(a, b *node) bool {
			return c.classOf(a) == c.classOf(b)
		})
	})
}

// findAlternative returns the index of an alternative that includes w, or the findings of the closest one.
func (c *comparison) findAlternative(alternatives []*node, w *conjunction) (int, findings) {
	if i := c.indexIn(w, alternatives); i >= 0 {
		return i, nil
	}
	var closest findings
	for i, n := range alternatives {
		if c.err != nil || c.excludes(w, n) || c.isPlainlyEmpty(c.narrow(w, n)) {
			continue
		}
		found := c.includes(n, w)
		if found == nil {
			return i, nil
		}
		if closest == nil || len(found) < len(closest) {
			closest = found
		}
	}
	if closest == nil {
		closest = refuse("SUM_TYPE_NARROWED", "no alternative of the reader accepts the writer's %s", w.types)
	}
	return -1, closest
}

func (c *comparison) compareOneOf(alternatives []*node, w *conjunction) findings {
	match, found := c.findAlternative(alternatives, w)
	if found != nil {
		return found
	}
	for i, n := range alternatives {
		if i != match && !c.isDisjoint(w, n) {
			return refuse("COMBINED_TYPE_SUBSCHEMAS_CHANGED",
				"a value of the writer may match both alternatives %d and %d of the reader's oneOf; "+
					"use anyOf, or give each alternative a required property with a different const", match+1, i+1)
		}
	}
	return nil
}

// isDisjoint reports whether it is proven that no value of w is valid for n.
func (c *comparison) isDisjoint(w *conjunction, n *node) bool {
	return c.err != nil || c.excludes(w, n) || c.isEmpty(c.narrow(w, n))
}

// isEmpty reports whether it is proven that w has no values.
func (c *comparison) isEmpty(w *conjunction) bool {
	return c.isPlainlyEmpty(w) || c.includes(c.ofTypes(0), w) == nil
}

// isPlainlyEmpty looks only for what usually tells alternatives apart: the type, or a required property with
// a constant. It is cheap enough for all pairs of alternatives.
func (c *comparison) isPlainlyEmpty(w *conjunction) bool {
	if w.types != objectType {
		return w.types == 0
	}
	return slices.ContainsFunc(names(c, w.required), func(name string) bool {
		property := c.propertyOf(w, name)
		if len(property.enum) == 1 {
			return !c.allows(property, slices.Collect(maps.Values(property.enum))[0])
		}
		return property.types == 0
	})
}

// isContradictory reports whether w requires a part that has no values, or lies within one of its exclusions.
func (c *comparison) isContradictory(w *conjunction) bool {
	switch w.types {
	case objectType:
		for _, name := range names(c, w.required) {
			if c.includesPart(c.ofTypes(0), c.propertyOf(w, name)) == nil {
				return true
			}
		}
	case arrayType:
		for i := range min(w.itemCount.min, longestPrefix(w.nodes)+1) {
			if c.includesPart(c.ofTypes(0), c.itemOf(w, i)) == nil {
				return true
			}
		}
	}
	exclusions := c.exclusions(w)
	return c.indexIn(w, exclusions) >= 0 || slices.ContainsFunc(exclusions, func(n *node) bool {
		// Comparing a writer with each of its own negated conditions, case by case, would be too expensive.
		return (len(exclusions) == 1 || c.cases(w) == nil) && c.includes(n, w) == nil
	})
}
