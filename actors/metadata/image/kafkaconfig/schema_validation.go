package kafkaconfig

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// Names of the topic configs for schema validation. Apache Kafka has none of them, so they are described only
// where they are set.
const (
	KeyValidation   = "key.schema.validation"
	ValueValidation = "value.schema.validation"
	KeyStrategy     = "key.subject.name.strategy"
	ValueStrategy   = "value.subject.name.strategy"
	SchemaContext   = "schema.context"
)

const (
	// confluentPrefix turns the name of a key or value config into its name in Confluent Server.
	confluentPrefix = "confluent."
	// strategyPackage is the Java package of the strategies. A config may name a strategy with or without it.
	strategyPackage = "io.confluent.kafka.serializers.subject."
)

// ValidationLevel says how closely the broker checks the keys or the values of a topic.
type ValidationLevel uint8

// The validation levels.
const (
	ValidateOff     ValidationLevel = iota
	ValidateID                      // The schema ID must be registered under the subject.
	ValidatePayload                 // In addition, the payload must be a value of that schema.
)

// SubjectStrategy says how the subject of a key or value is named.
type SubjectStrategy uint8

// The subject name strategies.
const (
	TopicNameStrategy       SubjectStrategy = iota // TOPIC-key or TOPIC-value
	RecordNameStrategy                             // the full name of the record's type
	TopicRecordNameStrategy                        // TOPIC, a hyphen, and the full name of the record's type
)

// The spellings of the levels and strategies, in the order of their constants.
var (
	levelNames    = []string{"off", "id", "payload"}
	strategyNames = []string{"TopicNameStrategy", "RecordNameStrategy", "TopicRecordNameStrategy"}
)

// SchemaRule is the validation of either the keys or the values of a topic.
type SchemaRule struct {
	Level    ValidationLevel
	Strategy SubjectStrategy
}

// SchemaValidation is the schema validation of a topic. The zero value validates nothing.
type SchemaValidation struct {
	Key, Value SchemaRule
	Context    string // The registry context without its leading dot. It is empty for the default context.
}

// Enabled reports whether keys or values are validated.
func (v SchemaValidation) Enabled() bool {
	return v.Key.Level != ValidateOff || v.Value.Level != ValidateOff
}

// SchemaValidationOf reads the schema validation from a topic's own configs. Brokers have no defaults for it.
func SchemaValidationOf(configs map[string]string) SchemaValidation {
	return SchemaValidation{
		Key:     schemaRuleOf(configs, KeyValidation, KeyStrategy),
		Value:   schemaRuleOf(configs, ValueValidation, ValueStrategy),
		Context: strings.TrimPrefix(strings.TrimSpace(configs[SchemaContext]), "."),
	}
}

func schemaRuleOf(configs map[string]string, levelConfig, strategyConfig string) (rule SchemaRule) {
	if level := indexFold(levelNames, configs[levelConfig]); level >= 0 {
		rule.Level = ValidationLevel(level)
	} else if isTrue(configs[confluentPrefix+levelConfig]) {
		rule.Level = ValidateID
	}
	strategy := cmp.Or(configs[strategyConfig], configs[confluentPrefix+strategyConfig])
	rule.Strategy = SubjectStrategy(max(strategyIndex(strategy), 0))
	return rule
}

func strategyIndex(value string) int {
	return indexFold(strategyNames, strings.TrimPrefix(strings.TrimSpace(value), strategyPackage))
}

// indexFold returns the position of value in words, ignoring letter case and surrounding spaces, or -1.
func indexFold(words []string, value string) int {
	value = strings.TrimSpace(value)
	return slices.IndexFunc(words, func(word string) bool { return strings.EqualFold(word, value) })
}

// schemaDefinitions returns the definitions of the topic configs for schema validation.
func schemaDefinitions() []Definition {
	all := slices.Concat(
		schemaRuleDefinitions("keys", KeyValidation, KeyStrategy),
		schemaRuleDefinitions("values", ValueValidation, ValueStrategy),
		[]Definition{{
			Name: SchemaContext, Type: String, accept: acceptContext,
			Doc: "The context of the schema registry in which schema validation looks up IDs and subjects.",
		}})
	for i := range all {
		all[i].NoDefault, all[i].Hidden = true, true
	}
	return all
}

func schemaRuleDefinitions(part, level, strategy string) []Definition {
	return []Definition{
		{
			Name: level, Type: String, accept: acceptLevel,
			Doc: "How the broker validates " + part + ": off, id (the schema ID must be registered under the " +
				"subject), or payload (the data must also match that schema).",
		},
		{
			Name: strategy, Type: String, accept: acceptStrategy,
			Doc: "How schema validation names the subject of " + part + ": " + strings.Join(strategyNames, ", ") + ".",
		},
		{
			Name: confluentPrefix + level, Type: Boolean,
			Doc: "Whether " + part + " are validated as with " + level + "=id. That config takes precedence.",
		},
		{
			Name: confluentPrefix + strategy, Type: String, accept: acceptStrategy,
			Doc: "Another name for " + strategy + ", which takes precedence.",
		},
	}
}

func acceptLevel(value string) string { return oneOf(levelNames...)(strings.ToLower(value)) }

func acceptStrategy(value string) string {
	if strategyIndex(value) >= 0 {
		return ""
	}
	return oneOf(strategyNames...)(value)
}

var contextName = lazy.Regexp(`^[\w.-]+$`)

func acceptContext(value string) string {
	if len(value) > 255 || !contextName().MatchString(value) {
		return "A context name has 1 to 255 letters, digits, '.', '_' and '-'"
	}
	return ""
}
