package jsonschema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

const (
	maxFindings  = 20
	maxPathBytes = 500
)

// findings are the reasons why a proof failed, with paths relative to the compared value. Nil means proven.
type findings []schema.Incompatibility

func refuse(kind, format string, arguments ...any) findings {
	return findings{{Kind: kind, Reason: fmt.Sprintf(format, arguments...)}}
}

// add appends the findings about a part of the value, or about the value itself if step is empty.
func (f *findings) add(step string, more findings) {
	for _, found := range more {
		if found.Path = step + found.Path; len(found.Path) > maxPathBytes {
			found.Path = fmt.Sprintf("%.*s...", maxPathBytes, found.Path)
		}
		if len(*f) < maxFindings && !slices.Contains(*f, found) {
			*f = append(*f, found)
		}
	}
}

func (p *parsed) CheckReads(writer schema.Schema) []schema.Incompatibility {
	var found findings
	if w, ok := writer.(*parsed); !ok {
		found.add("$", refuse("TYPE_CHANGED", "the writer's schema is not a JSON schema"))
	} else if p.normalized != w.normalized || !slices.Equal(p.dependencies, w.dependencies) {
		found.add("$", compare(p.root, w.root, comparisonSteps+comparisonStepsPerByte*(p.bytes+w.bytes)))
	}
	slices.SortStableFunc(found, func(a, b schema.Incompatibility) int {
		return strings.Count(a.Path, ".") - strings.Count(b.Path, ".")
	})
	return found
}

func compare(reader, writer *node, steps int) findings {
	classes := newClassifier(&budget{steps: steps}, reader, writer)
	c := &comparison{classifier: classes, proofs: map[goal]*proof{}}
	found := c.includes(reader, c.conjoin(writer))
	if c.err != nil {
		return refuse("COMPARISON_INCOMPLETE", "the reader and the writer cannot be compared: %v", c.err)
	}
	return found
}

// comparison proves that a reader's node, r, accepts all values of a writer's conjunction, w.
type comparison struct {
	*classifier
	proofs    map[goal]*proof
	proven    []goal // in the order of their completion
	level     int    // how many properties and items lie between the root and the compared value
	typeNodes [allTypes + 1]*node
}

type goal struct {
	reader class
	writer string
}

type proof struct {
	level         int
	done, assumed bool
	found         findings
}

// includes returns nil if it can prove that every value of w is valid for r.
//
// With recursive schemas a goal comes up again during its own proof. If it then concerns a part of the value,
// it may be assumed, by induction on the size of the value. If the goal fails in the end, everything proven
// since it began is forgotten.
func (c *comparison) includes(r *node, w *conjunction) findings {
	defer c.leave()
	if !c.enter() || w.types == 0 || c.has(w, r) {
		return nil
	}
	g := goal{c.classOf(r), w.key}
	p := c.proofs[g]
	switch {
	case p == nil:
	case p.done:
		c.spend(len(p.found))
		return p.found
	case p.level < c.level:
		p.assumed = true
		return nil
	default:
		return refuse("COMBINED_TYPE_SUBSCHEMAS_CHANGED", "the reader may refuse values of the writer")
	}
	p = &proof{level: c.level}
	c.proofs[g] = p
	start := len(c.proven)
	p.found = c.prove(r, w)
	p.done = true
	c.spend(10 + len(w.nodes) + 10*len(p.found))
	if p.found == nil {
		c.proven = append(c.proven, g)
	} else if p.assumed {
		for _, dependent := range c.proven[start:] {
			delete(c.proofs, dependent)
		}
		c.proven = c.proven[:start]
	}
	return p.found
}

// includesPart is includes for a property, a property name or an item of the compared value.
func (c *comparison) includesPart(r *node, w *conjunction) findings {
	c.level++
	defer func() { c.level-- }()
	return c.includes(r, w)
}

// prove compares the keywords, and if that fails, divides the writer's values into cases.
func (c *comparison) prove(r *node, w *conjunction) findings {
	if values, ok := c.enumerate(r, w); ok {
		// Validating each of n alternative constants would cost n² validations.
		if max(c.indexIn(w, r.oneOf), c.indexIn(w, r.anyOf)) >= 0 && c.compareKeywords(r, w) == nil {
			return nil
		}
		return c.compareValues(r, w, values)
	}
	found := c.compareKeywords(r, w)
	if found == nil {
		return nil
	}
	cases := c.cases(w)
	if cases == nil && len(r.anyOf)+len(r.oneOf) > 0 {
		for t := nullType; t <= objectType; t <<= 1 {
			if w.types&t != 0 && w.types != t {
				cases = append(cases, c.ofTypes(t))
			}
		}
	}
	if cases == nil && (isFalse(r) || !c.isEmpty(w)) {
		return found
	}
	for _, n := range cases {
		if found := c.includes(r, c.narrow(w, n)); found != nil || c.err != nil {
			return found
		}
	}
	return nil
}

func (c *comparison) compareKeywords(r *node, w *conjunction) (found findings) {
	if isFalse(r) {
		if c.isContradictory(w) {
			return nil
		}
		return refuse("TYPE_NARROWED", "the reader allows no value here, but the writer does")
	}
	if extra := w.types &^ r.types; extra == w.types {
		return refuse("TYPE_CHANGED", "the reader expects %s, but the writer allows %s", r.types, extra)
	} else if extra != 0 && !c.isDisjoint(w, c.ofTypes(extra)) {
		return refuse("TYPE_NARROWED", "the reader expects %s, but the writer also allows %s", r.types, extra)
	}
	if r.enum != nil {
		return refuse("ENUM_ARRAY_NARROWED", "the reader allows only listed values, but the writer allows others")
	}
	common := w.types & r.types
	if common&numberTypes != 0 {
		found.add("", c.compareNumbers(r, w))
	}
	if common&stringType != 0 {
		found.add("", compareStrings(r, w))
	}
	if common&arrayType != 0 {
		found.add("", c.compareArrays(r, w))
	}
	if common&objectType != 0 {
		found.add("", c.compareObjects(r, w))
	}
	found.add("", c.compareCombinators(r, w))
	if found == nil && (r.unevaluatedItems != nil || r.unevaluatedProperties != nil) {
		return c.compareKeywords(c.readerUnevaluated(r, w), w)
	}
	return found
}

// ofTypes returns a shared node that accepts all values of the types.
func (c *comparison) ofTypes(types typeSet) *node {
	if c.typeNodes[types] == nil {
		c.typeNodes[types] = newNode(types)
	}
	return c.typeNodes[types]
}
