package jsonschema

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	library "github.com/santhosh-tekuri/jsonschema/v6"
)

// convert returns the node for one of the library's forms of a subschema, or nil if the keyword is absent.
func (c *compiler) convert(value any) *node {
	switch value := value.(type) {
	case bool:
		if value {
			return newNode(allTypes)
		}
		return newNode(0)
	case []string:
		return requiring(allTypes, value...)
	case *library.Schema:
		if value != nil && c.nodes[value] == nil {
			c.nodes[value] = c.convert(value.Bool == nil || *value.Bool)
			c.fill(c.nodes[value], value)
		}
		return c.nodes[value]
	}
	return nil
}

func (c *compiler) convertAll(schemas []*library.Schema) (nodes []*node) {
	for _, s := range schemas {
		nodes = append(nodes, c.convert(s))
	}
	return nodes
}

func (c *compiler) fill(n *node, s *library.Schema) {
	n.allOf = c.convertAll(append(c.references(s), s.AllOf...))
	if s.Ref != nil && s.DraftVersion < 2019 {
		return // These drafts ignore the keywords beside $ref.
	}
	n.anyOf, n.oneOf, n.not = c.convertAll(s.AnyOf), c.convertAll(s.OneOf), c.convert(s.Not)
	n.condition, n.then, n.otherwise = c.convert(s.If), c.convert(s.Then), c.convert(s.Else)
	fillValues(n, s)

	n.minimum = bound{s.Minimum, false}.intersect(bound{s.ExclusiveMinimum, true}, lower)
	n.maximum = bound{s.Maximum, false}.intersect(bound{s.ExclusiveMaximum, true}, upper)
	n.multipleOf = s.MultipleOf
	if n.multipleOf != nil && n.multipleOf.Sign() <= 0 {
		c.err = errors.New("multipleOf must be greater than 0")
	}
	n.length = newRange(s.MinLength, s.MaxLength)
	n.pattern, _ = s.Pattern.(*pattern)

	tuple, _ := s.Items.([]*library.Schema)
	n.prefixItems = c.convertAll(slices.Concat(tuple, s.PrefixItems))
	n.items = cmp.Or(c.convert(s.Items), c.convert(s.AdditionalItems), c.convert(s.Items2020))
	n.itemCount, n.uniqueItems = newRange(s.MinItems, s.MaxItems), s.UniqueItems
	n.unevaluatedItems = c.convert(s.UnevaluatedItems)
	if n.contains = c.convert(s.Contains); n.contains != nil {
		n.containsCount = newRange(cmp.Or(s.MinContains, new(1)), s.MaxContains)
		n.containsEvaluates = s.DraftVersion >= 2020
	}
	c.fillObject(n, s)
}

func fillValues(n *node, s *library.Schema) {
	if s.Types != nil && !s.Types.IsEmpty() {
		n.types = 0
		for _, name := range s.Types.ToStrings() {
			n.types |= 1 << slices.Index(typeNames, name)
		}
		if n.types&fractionType != 0 {
			n.types |= integerType
		}
	}
	if s.Enum != nil {
		n.enum = map[string]any{}
		for _, value := range s.Enum.Values {
			n.enum[normalText(value)] = value
		}
	}
	if s.Const != nil {
		text := normalText(*s.Const)
		if _, listed := n.enum[text]; !listed && n.enum != nil {
			n.types = 0
		}
		n.enum = map[string]any{text: *s.Const}
	}
}

func (c *compiler) fillObject(n *node, s *library.Schema) {
	n.propertyCount = newRange(s.MinProperties, s.MaxProperties)
	n.required = slices.Sorted(slices.Values(s.Required))
	n.additional, n.propertyNames = c.convert(s.AdditionalProperties), c.convert(s.PropertyNames)
	n.unevaluatedProperties = c.convert(s.UnevaluatedProperties)
	addNamed(c, &n.properties, s.Properties)
	addNamed(c, &n.dependents, s.Dependencies)
	addNamed(c, &n.dependents, s.DependentRequired)
	addNamed(c, &n.dependents, s.DependentSchemas)
	for p, child := range s.PatternProperties {
		n.patternProperties = append(n.patternProperties, patternProperty{p.(*pattern), c.convert(child)})
	}
	slices.SortFunc(n.patternProperties, func(a, b patternProperty) int {
		return strings.Compare(a.pattern.source, b.pattern.source)
	})
}

// addNamed converts subschemas into a map. If the map has a name already, both subschemas apply.
func addNamed[V any](c *compiler, nodes *map[string]*node, schemas map[string]V) {
	for name, s := range schemas {
		if *nodes == nil {
			*nodes = map[string]*node{}
		}
		n := c.convert(s)
		if earlier := (*nodes)[name]; earlier != nil {
			both := newNode(allTypes)
			both.allOf = []*node{earlier, n}
			n = both
		}
		(*nodes)[name] = n
	}
}

func newRange(least, most *int) countRange {
	return countRange{*cmp.Or(least, new(0)), *cmp.Or(most, new(unlimited))}
}

// references returns the targets of $ref, $recursiveRef and $dynamicRef.
func (c *compiler) references(s *library.Schema) (targets []*library.Schema) {
	if s.Ref != nil {
		targets = append(targets, s.Ref)
	}
	if s.RecursiveRef != nil {
		targets = append(targets, c.dynamicTarget(s.RecursiveRef, recursiveAnchor))
	}
	if s.DynamicRef != nil {
		targets = append(targets, c.dynamicTarget(s.DynamicRef.Ref, s.DynamicRef.Anchor))
	}
	return targets
}

// dynamicTarget resolves a dynamic reference once for all payloads. The outermost declaration of the anchor
// wins, which is known in advance if the root schema declares the anchor, or if only one schema does.
func (c *compiler) dynamicTarget(initial *library.Schema, anchor string) *library.Schema {
	declares := func(s *library.Schema) bool {
		if anchor == recursiveAnchor {
			return s.RecursiveAnchor
		}
		return s.DynamicAnchor == anchor
	}
	if !declares(initial) {
		return initial
	}
	outer := []string{rootURL}
	if draft, _, ok := strings.Cut(initial.Location, "/meta/"); ok && c.anchors[anchor] == 0 {
		outer = append(outer, draft+"/schema") // The anchor is in a part of a built-in metaschema.
	}
	for _, address := range outer {
		if s, err := c.library.Compile(address + "#" + anchor); err == nil && declares(s) {
			return s
		}
	}
	if c.anchors[anchor] > 1 {
		c.err = errors.New("a dynamic anchor that several schemas declare must be declared by the root schema too")
	}
	return initial
}
