package validation

import (
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/catalog"
)

// Rules say how the batches of one topic are validated.
type Rules struct {
	kafkaconfig.SchemaValidation
	Topic           string
	MaxMessageBytes int // The topic's max.message.bytes.
	// Redact leaves out why a payload is invalid, which can quote the payload. It is for errors that are logged.
	Redact bool
	// IsHidden reports whether a subject is another tenant's. A schema that only such subjects have counts as
	// unregistered, so that no error tells of it. It may be nil.
	IsHidden func(subject string) bool
}

// The parts of a record, as subjects and messages name them.
const (
	keyPart   = "key"
	valuePart = "value"
)

// subject returns the subject of a key or value, qualified by the context. recordName is the full name of its
// type, which TopicNameStrategy does not use.
func (r *Rules) subject(strategy kafkaconfig.SubjectStrategy, part, recordName string) string {
	name := recordName
	switch strategy {
	case kafkaconfig.TopicNameStrategy:
		name = r.Topic + "-" + part
	case kafkaconfig.TopicRecordNameStrategy:
		name = r.Topic + "-" + recordName
	}
	return catalog.Qualify("."+r.Context, name)
}

// needsSchema reports whether a rule needs the parsed schema, for the payload or for the record name.
func needsSchema(rule kafkaconfig.SchemaRule) bool {
	return rule.Level == kafkaconfig.ValidatePayload || rule.Strategy != kafkaconfig.TopicNameStrategy
}
