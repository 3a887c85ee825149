package serde

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Latest stands for the newest version of a subject.
const Latest = -1

// Decode returns or wraps these errors.
var (
	// ErrNoHeader means that the data names no schema. The caller shows the data as it is, without a warning.
	ErrNoHeader = schema.ErrNoSchema
	// ErrUnknownID means that the schema was deleted or is in another registry, or that the data only resembles
	// a header.
	ErrUnknownID = errors.New("the registry has no schema with this id")
	// ErrUnavailable means that the registry has failed or has refused the caller. The data may be valid.
	ErrUnavailable = errors.New("the schema cannot be fetched")
)

// Serde decodes and encodes with the schemas of one registry. It is safe for concurrent use. It caches what
// its client may read, so users with different permissions must not share one.
type Serde struct {
	client *sr.Client
	cache  *cache
}

// Decoded is a key or a value as JSON.
type Decoded struct {
	ID   schema.ID // It is 0 if it is unknown, because a GUID was not found or a record header is malformed.
	GUID string    // It is empty unless the record has it.
	Type schema.Type
	JSON []byte // on one line
	// Warning says why the JSON may not be what the producer meant. It is usually empty.
	Warning string
	// Unquote takes JSON as encoding/json has parsed it, and gives a json.Number to each integer that the
	// format prints as a string. It is nil if the format has no such integers.
	Unquote func(value any) any
}

// multiMessage is a schema in which indexes select the message of a payload, as in Protobuf.
type multiMessage interface {
	MessageName(payload []byte) (string, error)
	AlternativeName(payload []byte) string
	HasDisputedIndexes(name string) bool
	EncodeLike(payload, json []byte) (indexes, data []byte, err error)
	Unquote(payload []byte, value any) any
}

// avroSchema is a schema that also takes the JSON encoding of Avro's specification.
type avroSchema interface {
	EncodeAvroJSON(json []byte) ([]byte, error)
}

// New returns a Serde that fetches schemas with client.
func New(client *sr.Client) *Serde { return &Serde{client: client, cache: newCache()} }

// Decode converts a key or a value to JSON, with the schema that it names. Subjects describes the subject.
// With any error but ErrNoHeader, the result still has the ID or the GUID that the record names.
func (s *Serde) Decode(ctx context.Context, subject string, field Field) (Decoded, error) {
	frame, err := field.Frame()
	if err != nil {
		return Decoded{}, err
	}
	decoded := Undecoded(frame)
	entry := s.cache.get(ctx, cacheKey{subject, frame.Identifier}, s.fetch)
	if err = entry.err; err == nil {
		decoded.ID, decoded.Type = entry.id, entry.parsed.Type()
		var payload []byte
		if payload, err = frame.Payload(decoded.Type); err == nil {
			decoded.JSON, err = entry.parsed.Decode(payload)
			if messages, is := entry.parsed.(multiMessage); is {
				decoded.Warning = warningFor(messages, payload)
				decoded.Unquote = func(value any) any { return messages.Unquote(payload, value) }
			}
		}
	} else if MayBeNumber(frame) {
		return Decoded{}, ErrNoHeader
	}
	if err != nil {
		return decoded, fmt.Errorf("schema %s: %w", frame.Identifier, err)
	}
	return decoded, nil
}

// EncodeLike converts JSON to a key or a value with the schema and the message that field has. The result
// names its schema as field does, so it needs the same record header, if any.
func (s *Serde) EncodeLike(ctx context.Context, subject string, field Field, json []byte) ([]byte, error) {
	frame, err := field.Frame()
	if err != nil {
		return nil, err
	}
	entry := s.cache.get(ctx, cacheKey{subject, frame.Identifier}, s.fetch)
	if entry.err != nil {
		return nil, entry.err
	}
	payload, err := frame.Payload(entry.parsed.Type())
	if err != nil {
		return nil, err
	}
	var indexes, data []byte
	if messages, is := entry.parsed.(multiMessage); is {
		indexes, data, err = messages.EncodeLike(payload, json)
	} else {
		data, err = entry.parsed.Encode(json, "")
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("it does not fit schema %s: %w", frame.Identifier, err)
	case frame.InRecordHeader:
		return append([]byte{}, data...), nil // An empty message is no tombstone.
	}
	return slices.Concat(field.Data[:schema.HeaderSize], indexes, data), nil
}

func warningFor(messages multiMessage, payload []byte) string {
	other := messages.AlternativeName(payload)
	if other == "" {
		return ""
	}
	name, _ := messages.MessageName(payload) // A payload with an alternative selects a message.
	return fmt.Sprintf("it is shown as the message %s, as Java reads it, but is the message %s if its producer "+
		"counts map fields and groups, as Python, .NET, Go and Chronik 0.3.0 do", name, other)
}

// Undecoded returns what is known about a frame without its schema.
func Undecoded(frame schema.Frame) Decoded {
	if frame.HasGUID {
		return Decoded{GUID: frame.Identifier.String()}
	}
	return Decoded{ID: frame.ID}
}

// Encoder converts JSON to keys or values of one schema. It is safe for concurrent use.
type Encoder struct {
	ID      schema.ID
	Version int
	Context string // The schema context of ID, as ContextOf spells it.
	// AvroJSON says that the input for an Avro schema is in the JSON encoding of Avro's specification.
	AvroJSON bool

	parsed  schema.Schema
	message string
}

// Encoder fetches a version of a subject, or the Latest. The argument message names a Protobuf message, and
// is empty for the first message and for the other formats.
func (s *Serde) Encoder(ctx context.Context, subject string, version int, message string) (*Encoder, error) {
	found, err := s.client.SchemaByVersion(ctx, subject, version)
	if err != nil {
		return nil, fmt.Errorf("subject %q: %w", subject, Explain(err))
	}
	if message != "" && found.Type != sr.TypeProtobuf {
		return nil, fmt.Errorf("subject %q has the type %s, and only Protobuf has messages", subject, found.Type)
	}
	// An alias, or the registry's search for the subject, may have led to another context.
	owner := cmp.Or(found.Subject, subject)
	parsed, err := Parse(ctx, s.client, owner, found.Schema)
	if err != nil {
		return nil, fmt.Errorf("subject %q: %w", subject, err)
	}
	return &Encoder{
		ID: schema.ID(found.ID), Version: found.Version, Context: ContextOf(owner),
		parsed: parsed, message: message,
	}, nil
}

// Warning says why some consumers misread the encoded data. It is usually empty.
func (e *Encoder) Warning() string {
	if messages, is := e.parsed.(multiMessage); is && messages.HasDisputedIndexes(e.message) {
		return fmt.Sprintf("Go's deserializer misreads the message %s, because it follows a map field or a group",
			e.message)
	}
	return ""
}

// Encode returns the header and the payload for one JSON value. An error names the field that does not fit.
func (e *Encoder) Encode(json []byte) (payload []byte, err error) {
	if avro, is := e.parsed.(avroSchema); is && e.AvroJSON {
		payload, err = avro.EncodeAvroJSON(textfile.TrimMark(json))
	} else {
		payload, err = e.parsed.Encode(textfile.TrimMark(json), e.message)
	}
	if err != nil {
		return nil, err
	}
	return append(schema.AppendHeader(make([]byte, 0, schema.HeaderSize+len(payload)), e.ID), payload...), nil
}

// Complete returns JSON as Decode prints it after Encode, with the defaults of the schema.
func (e *Encoder) Complete(json []byte) ([]byte, error) {
	payload, err := e.parsed.Encode(json, e.message)
	if err != nil {
		return nil, err
	}
	return e.parsed.Decode(payload)
}

// FieldType describes a top-level field of the JSON that Encode takes.
func (e *Encoder) FieldType(name string) schema.FieldType { return e.parsed.FieldType(name, e.message) }
