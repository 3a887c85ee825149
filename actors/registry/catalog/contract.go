package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
)

// versionProperty is a metadata property that the registry sets to the number of the version.
const versionProperty = "confluent:version"

// Contract is the metadata and the rules of a schema. The registry stores them, and clients act on them.
type Contract struct {
	Metadata *Metadata `json:"metadata,omitempty"`
	RuleSet  *RuleSet  `json:"ruleSet,omitempty"`
}

// Metadata describes a schema.
type Metadata struct {
	Tags       map[string][]string `json:"tags,omitempty"`
	Properties map[string]Property `json:"properties,omitempty"`
	Sensitive  []string            `json:"sensitive,omitempty"`
}

// RuleSet holds the rules that serializers execute.
type RuleSet struct {
	MigrationRules []Rule `json:"migrationRules,omitempty"`
	DomainRules    []Rule `json:"domainRules,omitempty"`
	EncodingRules  []Rule `json:"encodingRules,omitempty"`
	EnableAt       string `json:"enableAt,omitempty"`
}

// Rule is a JSON object, of which the registry interprets only the name, the type and the mode.
type Rule map[string]any

// Property is the value of a metadata property.
type Property string

// UnmarshalJSON also accepts numbers and booleans, and keeps their text.
func (p *Property) UnmarshalJSON(data []byte) error {
	if bytes.ContainsAny(data[:1], `"{[n`) {
		return json.Unmarshal(data, (*string)(p))
	}
	*p = Property(data)
	return nil
}

// Property returns the value of a metadata property, or "".
func (c Contract) Property(name string) string {
	if c.Metadata == nil {
		return ""
	}
	return string(c.Metadata.Properties[name])
}

// HasRuleOfType reports whether the contract has a rule of a type such as ENCRYPT or CEL.
func (c Contract) HasRuleOfType(name string) bool {
	s := c.RuleSet
	return s != nil && slices.ContainsFunc(slices.Concat(s.MigrationRules, s.DomainRules, s.EncodingRules),
		func(r Rule) bool { return r["type"] == name })
}

// equal treats an empty part like a missing one.
func (c Contract) equal(other Contract) bool {
	encode := func(c Contract) []byte {
		return mustMarshal(Contract{cmp.Or(c.Metadata, &Metadata{}), cmp.Or(c.RuleSet, &RuleSet{})})
	}
	return c == other || bytes.Equal(encode(c), encode(other))
}

// matches is like equal, but ignores versionProperty unless c has it.
func (c Contract) matches(stored Contract) bool {
	if c.Property(versionProperty) == "" {
		stored = stored.withVersion("")
	}
	return c.equal(stored)
}

// withVersion returns c with versionProperty set, or removed if number is empty.
func (c Contract) withVersion(number string) Contract {
	if c.Property(versionProperty) == number {
		return c
	}
	c.Metadata = c.Metadata.merge(&Metadata{Properties: map[string]Property{versionProperty: Property(number)}})
	if number == "" {
		delete(c.Metadata.Properties, versionProperty)
	}
	return c
}

// merge returns m with the entries of over added or replaced. Either may be nil.
func (m *Metadata) merge(over *Metadata) *Metadata {
	if m == nil || over == nil {
		return cmp.Or(over, m)
	}
	sensitive := slices.Concat(m.Sensitive, over.Sensitive)
	slices.Sort(sensitive)
	return &Metadata{union(m.Tags, over.Tags), union(m.Properties, over.Properties), slices.Compact(sensitive)}
}

func union[V any](base, over map[string]V) map[string]V {
	merged := map[string]V{}
	maps.Copy(merged, base)
	maps.Copy(merged, over)
	return merged
}

// merge returns s with the rules of over added, replacing those of the same name. Either may be nil.
func (s *RuleSet) merge(over *RuleSet) *RuleSet {
	if s == nil || over == nil {
		return cmp.Or(over, s)
	}
	return &RuleSet{
		mergeRules(s.MigrationRules, over.MigrationRules), mergeRules(s.DomainRules, over.DomainRules),
		mergeRules(s.EncodingRules, over.EncodingRules), cmp.Or(over.EnableAt, s.EnableAt),
	}
}

func mergeRules(base, over []Rule) []Rule {
	replaced := ruleNames(over)
	kept := slices.DeleteFunc(slices.Clone(base), func(r Rule) bool { return replaced[r.name()] })
	return append(kept, over...)
}

func (s *RuleSet) validate() error {
	if s == nil {
		return nil
	}
	for _, rules := range [][]Rule{s.MigrationRules, s.DomainRules, s.EncodingRules} {
		if names := ruleNames(rules); names[""] || len(names) < len(rules) {
			return Errorf(CodeInvalidRuleSet, "Invalid rule set: each rule needs a name of its own")
		}
	}
	return cmp.Or(checkModes(s.MigrationRules, "UPGRADE", "DOWNGRADE", "UPDOWN"),
		checkModes(slices.Concat(s.DomainRules, s.EncodingRules), "WRITE", "READ", "WRITEREAD"))
}

// checkModes refuses a rule with a mode in which no serializer would execute it.
func checkModes(rules []Rule, modes ...string) error {
	for _, r := range rules {
		if mode, _ := r["mode"].(string); mode != "" && !slices.Contains(modes, mode) {
			return Errorf(CodeInvalidRuleSet, "Invalid rule set: the mode of rule %.100q must be one of %v",
				r.name(), modes)
		}
	}
	return nil
}

func ruleNames(rules []Rule) map[string]bool {
	names := map[string]bool{}
	for _, r := range rules {
		names[r.name()] = true
	}
	return names
}

func (r Rule) name() string {
	name, _ := r["name"].(string)
	return name
}
