package catalog

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

// globalScope is where recent versions of Confluent's registry keep the settings for all contexts.
const globalScope = ":.__GLOBAL:"

// maxConfigBytes bounds the JSON of one config.
const maxConfigBytes = 256 << 10

// Config holds the settings of a subject, a context (":.name:") or the registry (""). A zero field is unset.
type Config struct {
	Alias               *string      `json:"alias,omitempty"`
	AliasForDEKs        *string      `json:"aliasForDeks,omitempty"`
	Normalize           *bool        `json:"normalize,omitempty"`
	ValidateFields      *bool        `json:"validateFields,omitempty"`
	ValidateRules       *bool        `json:"validateRules,omitempty"`
	ValidateNewSchemas  *bool        `json:"validateNewSchemas,omitempty"`
	Level               schema.Level `json:"compatibilityLevel,omitempty"`
	CompatibilityPolicy *string      `json:"compatibilityPolicy,omitempty"`
	CompatibilityGroup  *string      `json:"compatibilityGroup,omitempty"`
	DefaultMetadata     *Metadata    `json:"defaultMetadata,omitempty"`
	OverrideMetadata    *Metadata    `json:"overrideMetadata,omitempty"`
	DefaultRuleSet      *RuleSet     `json:"defaultRuleSet,omitempty"`
	OverrideRuleSet     *RuleSet     `json:"overrideRuleSet,omitempty"`
}

// or fills the unset fields from fallback.
func (c Config) or(fallback Config) Config {
	return Config{
		cmp.Or(c.Alias, fallback.Alias), cmp.Or(c.AliasForDEKs, fallback.AliasForDEKs),
		cmp.Or(c.Normalize, fallback.Normalize), cmp.Or(c.ValidateFields, fallback.ValidateFields),
		cmp.Or(c.ValidateRules, fallback.ValidateRules), cmp.Or(c.ValidateNewSchemas, fallback.ValidateNewSchemas),
		cmp.Or(c.Level, fallback.Level), cmp.Or(c.CompatibilityPolicy, fallback.CompatibilityPolicy),
		cmp.Or(c.CompatibilityGroup, fallback.CompatibilityGroup),
		cmp.Or(c.DefaultMetadata, fallback.DefaultMetadata),
		cmp.Or(c.OverrideMetadata, fallback.OverrideMetadata),
		cmp.Or(c.DefaultRuleSet, fallback.DefaultRuleSet), cmp.Or(c.OverrideRuleSet, fallback.OverrideRuleSet),
	}
}

// without unsets the fields with the given JSON names.
func (c Config) without(names []string) Config {
	nulls := map[string]any{}
	for _, name := range names {
		if nulls[name] = nil; name == "compatibilityLevel" {
			c.Level = ""
		}
	}
	_ = json.Unmarshal(mustMarshal(nulls), &c) // Every field takes null.
	return c
}

// complete applies the defaults and overrides to a contract.
func (c Config) complete(given Contract) Contract {
	return Contract{
		c.DefaultMetadata.merge(given.Metadata).merge(c.OverrideMetadata),
		c.DefaultRuleSet.merge(given.RuleSet).merge(c.OverrideRuleSet),
	}
}

// parentScopes lists where a subject inherits its config from, the nearest first.
func parentScopes(subject string) []string {
	if subject == globalScope {
		return nil
	}
	return []string{Qualify(ContextOf(subject), ""), "", globalScope}
}

// Config returns the settings that are stored for exactly this subject.
func (c *Catalog) Config(subject string) (Config, bool) { return c.configs.get(subject) }

// EffectiveConfig returns the settings of a subject, including inherited ones. An alias is not inherited.
func (c *Catalog) EffectiveConfig(subject string, defaultLevel schema.Level) Config {
	config, _ := c.configs.get(subject)
	for _, scope := range parentScopes(subject) {
		inherited, _ := c.configs.get(scope)
		inherited.Alias, inherited.AliasForDEKs = nil, nil
		config = config.or(inherited)
	}
	return config.or(Config{Level: defaultLevel})
}

// ResolveAlias returns the subject that an alias stands for, or subject itself. It follows only one alias.
func (c *Catalog) ResolveAlias(subject string) string {
	if config, _ := c.configs.get(subject); config.Alias != nil && !IsScope(*config.Alias) && !IsScope(subject) {
		return Qualify(ContextOf(subject), *config.Alias)
	}
	return subject
}

// Aliases returns the sorted aliases that begin with prefix, by their target. The prefix is as for List.
func (c *Catalog) Aliases(prefix string) map[string][]string {
	context, namePrefix := SplitSubject(prefix)
	aliases := map[string][]string{}
	for subject := range c.configs.from("") {
		own, name := SplitSubject(subject)
		target := c.ResolveAlias(subject)
		if target != subject && (own == context || context == AnyContext) && strings.HasPrefix(name, namePrefix) {
			aliases[target] = append(aliases[target], subject)
		}
	}
	return aliases
}

// UpdateConfig changes the fields that are set in update, and unsets those whose JSON names are in cleared.
func (c *Catalog) UpdateConfig(subject string, update Config, cleared []string) ([]Record, error) {
	if !isValidName(subject) {
		return nil, invalidSubject(subject)
	}
	if update.Alias != nil && !isValidName(*update.Alias) {
		return nil, invalidSubject(*update.Alias)
	}
	err := cmp.Or(c.checkWritable(subject), update.DefaultRuleSet.validate(), update.OverrideRuleSet.validate())
	if err != nil {
		return nil, err
	}
	old, _ := c.configs.get(subject)
	record := key{kind: kindConfig, subject: subject}.record(struct {
		Subject string `json:"subject,omitempty"`
		Config
	}{subject, update.or(old.without(cleared))})
	if len(record.Value) > maxConfigBytes {
		return nil, Errorf(CodeNotPermitted, "The config exceeds the limit of %d bytes", maxConfigBytes)
	}
	return c.withRepairs(record), nil
}

// DeleteConfig removes the settings of a subject.
func (c *Catalog) DeleteConfig(subject string) ([]Record, error) {
	if _, found := c.configs.get(subject); !found && subject != "" {
		return nil, subjectNotFound(subject)
	}
	if err := c.checkWritable(subject); err != nil {
		return nil, err
	}
	return c.withRepairs(c.tombstones(key{kind: kindConfig, subject: subject}.String())...), nil
}

func (b *Builder) applyConfig(subject string, value []byte) error {
	var config Config
	err := json.Unmarshal(value, &config)
	if err == nil && config.Level != "" {
		config.Level, err = schema.ParseLevel(string(config.Level))
	}
	if err == nil {
		b.state.configs.set(subject, config)
	}
	return err
}
