package records

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	// maxWarnings is how many undecodable records are named in a row. After that, one is named in each
	// retryInterval and the others are counted.
	maxWarnings = 5
	// maxCachedWarnings bounds decoder.warnings. Beyond it, warnings are repeated.
	maxCachedWarnings = 1000
	// retryInterval is the time between two attempts to find a registry that does not answer.
	retryInterval = 30 * time.Second
)

// decoder decodes records by their schema ids. It looks for the registry when the first record has an id, so
// other topics are read without further requests.
type decoder struct {
	session       *session.Session
	keys, values  bool                      // These parts are printed or filtered, and thus decoded.
	schemaContext *string                   // If it is nil, each topic has that of its config.
	subjects      map[string]serde.Subjects // by topic
	commits       bool                      // The command commits the offsets of a group.

	serde      *serde.Serde
	connectErr error // why serde is nil
	attempted  time.Time

	warnings    map[string]bool // those about decoded records that were shown
	failed      int64           // records
	warned      time.Time
	unavailable error // the last failure of the registry, as opposed to a fault in the data
}

// newDecoder returns nil if the user wants the stored bytes.
func (r *Read) newDecoder(s *session.Session) (*decoder, error) {
	if r.NoDecode {
		return nil, nil
	}
	_, err := s.ExternalRegistry()
	return &decoder{
		session: s, schemaContext: r.SchemaContext, commits: r.Group != "",
		subjects: map[string]serde.Subjects{}, warnings: map[string]bool{},
	}, err
}

// hasRegistry reports whether there may be a registry, also one that does not answer.
func (d *decoder) hasRegistry() bool {
	if d.serde == nil && !errors.Is(d.connectErr, ops.ErrNoRegistry) && time.Since(d.attempted) > retryInterval {
		client, err := d.session.Registry()
		if d.connectErr, d.attempted = err, time.Now(); err == nil {
			d.serde = serde.New(client)
		}
	}
	return !errors.Is(d.connectErr, ops.ErrNoRegistry)
}

// decode decodes the key and the value, and warns if it cannot. It fails if the command is interrupted,
// or if a group would move past a record that a later run could decode.
func (d *decoder) decode(record *kgo.Record) (decoded records.Decoded, err error) {
	if d.keys {
		decoded.Key = d.decodeField(record.Topic, serde.KeyOf(record))
	}
	if d.values {
		decoded.Value = d.decodeField(record.Topic, serde.ValueOf(record))
	}
	d.maybeWarn("key", record, decoded.Key.Warning)
	d.maybeWarn("value", record, decoded.Value.Warning)
	part, failure := "value", decoded.Value.Err
	if failure == nil {
		part, failure = "key", decoded.Key.Err
	}
	if failure == nil {
		return decoded, nil
	}
	if err := d.session.Context.Err(); err != nil {
		return decoded, err
	}
	if d.commits && d.unavailable != nil {
		return decoded, fmt.Errorf("offset %d of %s-%d cannot be decoded, and is not committed (--no-decode reads "+
			"the stored bytes): %v", record.Offset, record.Topic, record.Partition, d.unavailable)
	}
	if d.failed++; d.failed <= maxWarnings || time.Since(d.warned) > retryInterval {
		d.warned = time.Now()
		d.session.Note("warning: the %s at offset %d of %s-%d is not decoded: %s",
			part, record.Offset, record.Topic, record.Partition, show.Text(failure.Error()))
	}
	return decoded, nil
}

// maybeWarn shows a warning about a decoded key or value, for the first record that has it.
func (d *decoder) maybeWarn(part string, record *kgo.Record, warning string) {
	if warning == "" || d.warnings[warning] {
		return
	}
	if len(d.warnings) == maxCachedWarnings {
		clear(d.warnings)
	}
	d.warnings[warning] = true
	d.session.Note("warning: the %s at offset %d of %s-%d is ambiguous, and later ones may be too: %s",
		part, record.Offset, record.Topic, record.Partition, show.Text(warning))
}

func (d *decoder) decodeField(topic string, stored serde.Field) (field records.DecodedField) {
	frame, err := stored.Frame()
	switch {
	case errors.Is(err, serde.ErrNoHeader) || isCoordinatorTopic(topic) || !d.hasRegistry():
		return field
	case err != nil:
		field.Err = err
	case d.serde != nil:
		field.Decoded, field.Err = d.serde.Decode(d.session.Context, d.subjectsOf(topic).For(stored), stored)
	case !serde.MayBeNumber(frame):
		field.Decoded, field.Err = serde.Undecoded(frame), fmt.Errorf("%w: %v", serde.ErrUnavailable, d.connectErr)
	}
	switch {
	case field.Err == nil:
		return field
	case errors.Is(field.Err, serde.ErrNoHeader):
		return records.DecodedField{}
	case errors.Is(field.Err, serde.ErrUnavailable) && d.session.Context.Err() == nil:
		d.unavailable = field.Err
	}
	field.JSON = nil
	return field
}

// isCoordinatorTopic reports whether the records of a topic begin with a version that resembles a header.
func isCoordinatorTopic(topic string) bool {
	return topic == systemtopics.Offsets || topic == systemtopics.Transactions ||
		topic == systemtopics.ShareState
}

// subjectsOf returns the subjects under which the ids in a topic are looked up.
func (d *decoder) subjectsOf(topic string) serde.Subjects {
	subjects, known := d.subjects[topic]
	if known {
		return subjects
	}
	if d.schemaContext == nil {
		configs, err := schemaConfigs(d.session, topic)
		if err != nil {
			d.session.Note("Note: decoding %s in the schema context of its subjects, or else in the default schema "+
				"context, because its configs cannot be read (%v); --schema-context names the context", topic, err)
		}
		subjects = records.SubjectsOf(topic, configs)
	} else if serde.Qualify(*d.schemaContext, "") != "" { // No subject at all means the default context.
		subjects = records.SubjectsOf(topic, kafkaconfig.SchemaValidation{Context: *d.schemaContext})
	}
	d.subjects[topic] = subjects
	return subjects
}

// schemaConfigs returns the schema context and the subject name strategies of a topic.
func schemaConfigs(s *session.Session, topic string) (none kafkaconfig.SchemaValidation, err error) {
	admin, err := s.Admin()
	if err != nil {
		return none, err
	}
	all, err := admin.DescribeTopicConfigs(s.Context, topic)
	if err != nil || len(all) == 0 {
		return none, err
	}
	configs := map[string]string{}
	for _, config := range all[0].Configs {
		configs[config.Key] = config.MaybeValue()
	}
	return kafkaconfig.SchemaValidationOf(configs), all[0].Err
}

// finish reports how many records were not decoded. That is an error only if the registry has failed, since
// any binary data may resemble a header. The decoder may be nil.
func (d *decoder) finish() error {
	if d == nil || d.failed == 0 {
		return nil
	}
	summary := show.Counted(d.failed, "record", "records") + " could not be decoded, so the stored bytes were " +
		"used (--no-decode always uses them)"
	if d.unavailable != nil {
		return fmt.Errorf("%s: %v", summary, d.unavailable)
	}
	d.session.Note("warning: %s", summary)
	return nil
}

// withJSON returns the record with the decoded key and value in place of the stored ones.
func withJSON(record *kgo.Record, decoded *records.Decoded) *kgo.Record {
	if decoded.Key.JSON == nil && decoded.Value.JSON == nil {
		return record
	}
	readable := *record
	readable.Key, readable.Value = decoded.Key.Or(record.Key), decoded.Value.Or(record.Value)
	return &readable
}

// matches applies a filter to the decoded record. A key that is a string also matches without its quotes.
func matches(keep func(*kgo.Record) bool, record *kgo.Record, decoded *records.Decoded) bool {
	readable := withJSON(record, decoded)
	if keep(readable) {
		return true
	}
	if len(decoded.Key.JSON) == 0 || decoded.Key.JSON[0] != '"' {
		return false
	}
	var key string
	err := json.Unmarshal(decoded.Key.JSON, &key)
	readable.Key = []byte(key) // With a decoded key, readable is a copy.
	return err == nil && keep(readable)
}
