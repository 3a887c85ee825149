package records

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/adminclient/schemas"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// subjectFlags select the schemas with which write encodes JSON.
type subjectFlags struct {
	ValueSubject *string `name:"value-subject" aliases:"subject" placeholder:"SUBJECT" help:"Each value is JSON, and is encoded with the schema of this subject."`
	ValueVersion string  `name:"value-version" placeholder:"N" help:"Version of --value-subject (default latest)."`
	ValueMessage string  `name:"value-message" placeholder:"NAME" help:"Protobuf message of --value-subject (default the first)."`
	KeySubject   *string `name:"key-subject" placeholder:"SUBJECT" help:"Each key is JSON, and is encoded with the schema of this subject."`
	KeyVersion   string  `name:"key-version" placeholder:"N" help:"Version of --key-subject (default latest)."`
	KeyMessage   string  `name:"key-message" placeholder:"NAME" help:"Protobuf message of --key-subject (default the first)."`
	AvroJSON     bool    `name:"avro-json" help:"The input is in Avro's own JSON encoding, in which a decimal is a string of bytes."`
}

// encoders fetches the schemas of the named subjects.
func (w *Write) encoders(s *session.Session) (all records.Encoders, err error) {
	switch hasKeys := w.JSON || w.CSV || w.FixedKey != nil || w.KeySeparator != nil; {
	case w.KeySubject != nil && !hasKeys:
		return all, ops.Misuse("--key-subject needs keys: give --key, --key-separator, --json or --csv")
	case w.AvroJSON && w.KeySubject == nil && w.ValueSubject == nil:
		return all, ops.Misuse("--avro-json needs --value-subject or --key-subject")
	case w.RegistryURL != "" && w.KeySubject == nil && w.ValueSubject == nil && !w.JSON && !w.CSV:
		return all, ops.Misuse("--registry-url encodes nothing without --value-subject or --key-subject")
	}
	if all.Key, err = w.newEncoder(s, "key", w.KeySubject, w.KeyVersion, w.KeyMessage); err != nil {
		return all, err
	}
	all.Value, err = w.newEncoder(s, "value", w.ValueSubject, w.ValueVersion, w.ValueMessage)
	return all, err
}

// newEncoder returns the encoder for the part "key" or "value", or nil if that has no subject. A
// subject that names no schema context is in that of the topic.
func (w *Write) newEncoder(s *session.Session, part string, subject *string, version, message string,
) (*serde.Encoder, error) {
	switch {
	case subject == nil && version+message != "":
		return nil, ops.Misuse("--%[1]s-version and --%[1]s-message need --%[1]s-subject", part)
	case subject == nil:
		return nil, nil
	case strings.TrimSpace(*subject) == "":
		return nil, ops.Misuse("--%s-subject is empty", part)
	}
	if err := ops.CheckLineEnds(*subject); err != nil {
		return nil, err
	}
	number, err := schemas.ParseVersion(version)
	if err != nil {
		return nil, err
	}
	client, err := s.Registry()
	if err != nil {
		return nil, err
	}
	configs, err := schemaConfigs(s, w.Topic)
	// A producer often may not read configs, and a missing topic may be created.
	if _, isRefusal := errors.AsType[*kerr.Error](err); err != nil && !isRefusal {
		return nil, fmt.Errorf("topic %q: %w", w.Topic, err)
	}
	registry, qualified := serde.New(client), serde.Qualify(configs.Context, *subject)
	encoder, err := registry.Encoder(s.Context, qualified, number, strings.TrimSpace(message))
	if err != nil {
		return nil, err
	}
	encoder.AvroJSON = w.AvroJSON
	if warning := encoder.Warning(); warning != "" {
		s.Note("warning: %s", show.Text(warning))
	}
	lookup := records.SubjectsOf(w.Topic, configs).For(serde.Field{IsKey: part == "key"})
	found, err := registry.ContextOfID(s.Context, lookup, encoder.ID)
	if err == nil && found != encoder.Context {
		s.Note("warning: the %s has schema id %d of the context .%s, but readers of %s look it up in the "+
			"context .%s", part, encoder.ID, show.Text(encoder.Context), show.Text(w.Topic), show.Text(found))
	}
	return encoder, nil
}
