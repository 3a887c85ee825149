package jsonschema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// violation is the reason why a value is invalid. Most violations only rule out an alternative, so the text
// is formatted on demand.
type violation struct {
	path      []any // property names and item indexes, innermost first
	format    string
	arguments []any
}

func violated(format string, arguments ...any) *violation {
	return &violation{format: format, arguments: arguments}
}

func (v *violation) under(step any) *violation {
	v.path = append(v.path, step)
	return v
}

func (v *violation) reason() string { return fmt.Sprintf(v.format, v.arguments...) }

func (v *violation) Error() string {
	var path strings.Builder
	for _, step := range slices.Backward(v.path) {
		if name, ok := step.(string); ok {
			path.WriteString(propertyStep(name))
		} else {
			fmt.Fprintf(&path, "[%d]", step)
		}
	}
	return fmt.Sprintf("$%.500s: %s", path.String(), v.reason())
}

// propertyStep formats a property name as a part of a path.
func propertyStep(name string) string {
	needsQuotes := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' }
	if name == "" || len(name) > 100 || strings.ContainsFunc(name, needsQuotes) {
		return fmt.Sprintf("[%.100q]", name)
	}
	return "." + name
}

// evaluated holds the property names or item indexes to which a subschema was applied. It is nil unless
// unevaluatedProperties or unevaluatedItems needs it.
type evaluated map[any]bool

// validate returns nil if value is valid for n. Only then does it add to outer.
func (b *budget) validate(n *node, value any, outer evaluated) *violation {
	defer b.leave()
	if !b.enter() {
		return violated("the validation was stopped")
	}
	if n == nil {
		return nil
	}
	if found := b.validateType(n, value); found != nil {
		return found
	}
	var seen evaluated
	if outer != nil || n.unevaluatedItems != nil || n.unevaluatedProperties != nil {
		seen = evaluated{}
	}
	found := b.validateCombinators(n, value, seen)
	if found != nil {
		return found
	}
	switch value := value.(type) {
	case json.Number:
		found = b.validateNumber(n, value)
	case string:
		found = b.validateString(n, value)
	case []any:
		found = b.validateArray(n, value, seen)
	case map[string]any:
		found = b.validateObject(n, value, seen)
	}
	if found == nil && outer != nil && b.spend(len(seen)) {
		maps.Copy(outer, seen)
	}
	return found
}

func (b *budget) validateType(n *node, value any) *violation {
	if n.types == 0 {
		return violated("the schema allows no value here")
	}
	if number, ok := value.(json.Number); ok {
		b.spendOn(string(number))
	}
	if actual := typeOf(value); n.types&actual == 0 {
		return violated("the type is %s, not %s", actual, n.types)
	}
	if n.enum != nil {
		if _, ok := n.enum[b.normalText(value)]; !ok {
			return violated("the value is not listed in enum or const")
		}
	}
	return nil
}

func (b *budget) normalText(value any) string {
	text := normalText(value)
	b.spend(2 + len(text)/2)
	return text
}

func (b *budget) validateCombinators(n *node, value any, seen evaluated) *violation {
	for _, child := range n.allOf {
		if found := b.validate(child, value, seen); found != nil {
			return found
		}
	}
	if matches, found := b.countMatches(n.anyOf, value, seen, 1); matches == 0 && found != nil {
		return found
	}
	if matches, found := b.countMatches(n.oneOf, value, seen, 2); matches == 0 && found != nil {
		return found
	} else if matches > 1 {
		return violated("the value matches more than one alternative of oneOf")
	}
	if n.not != nil && b.validate(n.not, value, nil) == nil {
		return violated(`the value matches the schema under "not"`)
	}
	if n.condition == nil {
		return nil
	}
	if b.validate(n.condition, value, seen) == nil {
		return b.validate(n.then, value, seen)
	}
	return b.validate(n.otherwise, value, seen)
}

// countMatches counts the alternatives for which value is valid, and may stop at enough. It also returns the
// violation of the alternative that came closest.
func (b *budget) countMatches(nodes []*node, value any, seen evaluated, enough int) (int, *violation) {
	var closest *violation
	matches, best := 0, -1
	for _, n := range nodes {
		if matches >= enough && seen == nil || b.err != nil {
			break
		}
		if found := b.validate(n, value, seen); found == nil {
			matches++
		} else if score := len(found.path) + int(min(1, n.types&typeOf(value))); score > best {
			closest, best = found, score
		}
	}
	return matches, closest
}

func (b *budget) validateNumber(n *node, text json.Number) *violation {
	if cmp.Or(n.minimum.value, n.maximum.value, n.multipleOf) == nil {
		return nil
	}
	value, _ := new(big.Rat).SetString(string(text)) // decodeJSON has checked the syntax and the size.
	b.spendOnNumbers(value, n.minimum.value, n.maximum.value, n.multipleOf)
	switch exact := (bound{value: value}); {
	case !exact.implies(n.minimum, lower):
		return violated("the number is too small for the minimum %s", n.minimum)
	case !exact.implies(n.maximum, upper):
		return violated("the number is too large for the maximum %s", n.maximum)
	case n.multipleOf != nil && !isMultiple(value, n.multipleOf):
		return violated("the number is not a multiple of %s", bound{value: n.multipleOf})
	}
	return nil
}

func (b *budget) spendOnNumbers(numbers ...*big.Rat) {
	for _, number := range numbers {
		if number != nil {
			b.spend(4 + (number.Num().BitLen()+number.Denom().BitLen())/32)
		}
	}
}

func isMultiple(value, factor *big.Rat) bool { return new(big.Rat).Quo(value, factor).IsInt() }

func (b *budget) validateString(n *node, text string) *violation {
	if n.length != (countRange{0, unlimited}) && b.spendOn(text) {
		if length := utf8.RuneCountInString(text); !n.length.has(length) {
			return violated("the string has %d characters, but must have %s", length, n.length)
		}
	}
	if n.pattern != nil && !b.match(n.pattern, text) {
		return violated("the string does not match the pattern %.100q", n.pattern.source)
	}
	return nil
}

func (b *budget) validateArray(n *node, items []any, seen evaluated) *violation {
	if !n.itemCount.has(len(items)) {
		return violated("the array has %d items, but must have %s", len(items), n.itemCount)
	}
	matches, texts := 0, map[string]bool{}
	for i, item := range items {
		isMatch := n.contains != nil && b.validate(n.contains, item, nil) == nil
		if isMatch {
			matches++
		}
		child, isEvaluated := n.item(i), seen[i] || isMatch && n.containsEvaluates
		if child == nil && !isEvaluated {
			child = n.unevaluatedItems
		}
		if found := b.validate(child, item, nil); found != nil {
			return found.under(i)
		}
		if seen != nil && (child != nil || isEvaluated) {
			seen[i] = true
		}
		if n.uniqueItems {
			if texts[b.normalText(item)] = true; len(texts) <= i {
				return violated("the item repeats an earlier one, which uniqueItems forbids").under(i)
			}
		}
	}
	if !n.containsCount.has(matches) {
		return violated(`%d items match "contains", but %s must`, matches, n.containsCount)
	}
	return nil
}

func (b *budget) validateObject(n *node, object map[string]any, seen evaluated) *violation {
	if !n.propertyCount.has(len(object)) {
		return violated("the object has %d properties, but must have %s", len(object), n.propertyCount)
	}
	for _, name := range n.required {
		if _, ok := object[name]; !b.spendOn(name) || !ok {
			return violated("the required property is missing").under(name)
		}
	}
	names := sortedKeys(object) // The order decides which violation is reported, and how many steps are spent.
	for _, name := range names {
		b.spendOn(name)
	}
	for _, name := range names {
		if found := b.validate(n.dependents[name], object, seen); found != nil {
			return found
		}
	}
	for _, name := range names {
		if n.propertyNames != nil && b.validate(n.propertyNames, name, nil) != nil {
			return violated("propertyNames does not allow the name").under(name)
		}
		children := b.property(n, name)
		if len(children) == 0 && n.unevaluatedProperties != nil && !seen[name] {
			children = append(children, n.unevaluatedProperties)
		}
		for _, child := range children {
			if found := b.validate(child, object[name], nil); found != nil {
				return found.under(name)
			}
		}
		if seen != nil && len(children) > 0 {
			seen[name] = true
		}
	}
	return nil
}

// property returns the subschemas that properties, patternProperties and additionalProperties give a name.
func (b *budget) property(n *node, name string) (nodes []*node) {
	if !b.spendOn(name) {
		return nil
	}
	if child := n.properties[name]; child != nil {
		nodes = append(nodes, child)
	}
	for _, p := range n.patternProperties {
		if b.match(p.pattern, name) {
			nodes = append(nodes, p.node)
		}
	}
	if len(nodes) == 0 && n.additional != nil {
		nodes = append(nodes, n.additional)
	}
	return nodes
}
