package jsonschema

import (
	"encoding/json"
	"math/big"
	"slices"
)

// enumerate returns a list that contains all values of w, if there is a short one.
func (c *comparison) enumerate(r *node, w *conjunction) (values []any, ok bool) {
	if w.enum != nil {
		for _, text := range names(c, w.enum) {
			values = append(values, w.enum[text])
		}
		return values, true
	}
	if w.types&^(nullType|booleanType|integerType) != 0 {
		return nil, false
	}
	if w.types&integerType != 0 {
		if w.minimum.value == nil || w.maximum.value == nil {
			return nil, false
		}
		for i := new(big.Rat).Set(w.minimum.value); i.Cmp(w.maximum.value) <= 0; i.Add(i, big.NewRat(1, 1)) {
			if c.spendOnNumbers(i); len(values) >= len(r.enum) {
				return nil, false
			}
			values = append(values, json.Number(i.RatString()))
		}
	}
	return append(values, nil, false, true), true
}

func (c *comparison) compareValues(r *node, w *conjunction, values []any) (found findings) {
	for _, value := range values {
		if typeOf(value)&w.types == 0 {
			continue
		}
		refused := c.validate(r, value, nil)
		if refused == nil || !c.allows(w, value) {
			continue
		}
		kind := "TYPE_NARROWED"
		if r.types&w.types == 0 {
			kind = "TYPE_CHANGED"
		} else if w.enum != nil {
			kind = "ENUM_ARRAY_NARROWED"
		}
		found.add("", refuse(kind, "the writer allows %.100s, which the reader refuses: %s",
			c.normalText(value), refused.reason()))
		if len(found) == maxFindings || r.enum == nil {
			break
		}
	}
	return found
}

func (c *comparison) compareNumbers(r *node, w *conjunction) (found findings) {
	c.spendOnNumbers(r.minimum.value, r.maximum.value)
	if !w.minimum.implies(r.minimum, lower) {
		found.add("", refuseBound("minimum", "MINIMUM", "_INCREASED", r.minimum, w.minimum))
	}
	if !w.maximum.implies(r.maximum, upper) {
		found.add("", refuseBound("maximum", "MAXIMUM", "_DECREASED", r.maximum, w.maximum))
	}
	if r.multipleOf == nil || w.types&fractionType == 0 && isMultiple(big.NewRat(1, 1), r.multipleOf) {
		return found
	}
	kind := "MULTIPLE_OF_ADDED"
	for _, n := range w.nodes {
		if n.multipleOf != nil {
			c.spendOnNumbers(n.multipleOf, r.multipleOf)
			if kind = "MULTIPLE_OF_CHANGED"; isMultiple(n.multipleOf, r.multipleOf) {
				return found
			}
		}
	}
	found.add("", refuse(kind, "the reader requires a multiple of %s, but the writer allows other numbers",
		bound{value: r.multipleOf}))
	return found
}

func refuseBound(keyword, kind, change string, reader, writer bound) findings {
	if reader.exclusive {
		kind = "EXCLUSIVE_" + kind
	}
	if writer.value == nil {
		change = "_ADDED"
	}
	return refuse(kind+change, "the reader has the %s %s, but the writer has %s", keyword, reader, writer)
}

// forIntegers returns the inclusive integer bound that admits the same integers.
func (b bound) forIntegers(s side) bound {
	if b.value == nil {
		return b
	}
	rounded := bound{value: new(big.Rat).SetInt(new(big.Int).Quo(b.value.Num(), b.value.Denom()))}
	if !rounded.implies(b, s) {
		rounded.value.Add(rounded.value, big.NewRat(int64(s), 1))
	}
	return rounded
}

func compareStrings(r *node, w *conjunction) findings {
	found := compareCounts("LENGTH", "characters", r.length, w.length)
	isSame := func(n *node) bool { return n.pattern.String() == r.pattern.String() }
	if r.pattern == nil || slices.ContainsFunc(w.nodes, isSame) {
		return found
	}
	kind := "PATTERN_ADDED"
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return n.pattern != nil }) {
		kind = "PATTERN_CHANGED"
	}
	found.add("", refuse(kind, "the reader requires the pattern %.100q, but the writer does not", r.pattern))
	return found
}

func compareCounts(kind, unit string, reader, writer countRange) (found findings) {
	if reader.min > writer.min {
		change := "_INCREASED"
		if writer.min == 0 {
			change = "_ADDED"
		}
		found.add("", refuse("MIN_"+kind+change,
			"the reader requires at least %d %s, but the writer allows %d", reader.min, unit, writer.min))
	}
	if reader.max < writer.max {
		change := "_DECREASED"
		if writer.max == unlimited {
			change = "_ADDED"
		}
		found.add("", refuse("MAX_"+kind+change,
			"the reader allows at most %d %s, but the writer allows more", reader.max, unit))
	}
	return found
}
