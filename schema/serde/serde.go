package serde

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/schema"
)

// Latest stands for the newest version of a subject.
const Latest = -1

// Decode returns or wraps these errors.
var (
	// ErrNoHeader means that the data names no schema. The caller shows the data as it is, without a warning.
	ErrNoHeader = errors.New("the data does not begin with a schema id")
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
	ID   schema.ID
	Type schema.Type
	JSON []byte // on one line
}

// New returns a Serde that fetches schemas with client.
func New(client *sr.Client) *Serde { return &Serde{client: client, cache: newCache()} }

// Decode converts a key or a value to JSON, with the schema that its header names. With any error but
// ErrNoHeader, the result still has the ID.
func (s *Serde) Decode(ctx context.Context, data []byte) (Decoded, error) {
	return s.DecodeIn(ctx, "", data)
}

// DecodeIn is like Decode for the ids of a schema context, such as ".staging". The dot is optional, and an
// empty name is the default context.
func (s *Serde) DecodeIn(ctx context.Context, schemaContext string, data []byte) (Decoded, error) {
	id, payload, ok := schema.SplitHeader(data)
	if !ok || id < 0 {
		return Decoded{}, ErrNoHeader
	}
	decoded := Decoded{ID: id}
	parsed, err := s.cache.get(ctx, cacheKey{schemaContext, id}, s.fetch)
	if err == nil {
		decoded.Type = parsed.Type()
		decoded.JSON, err = parsed.Decode(payload)
	} else if id == 0 { // Small 64-bit integers begin with five zeros, and only an import assigns the id 0.
		return Decoded{}, ErrNoHeader
	}
	if err != nil {
		return decoded, fmt.Errorf("schema %d: %w", id, err)
	}
	return decoded, nil
}

// fetch requests and parses the schema that has an id.
func (s *Serde) fetch(ctx context.Context, key cacheKey) cacheEntry {
	prefix := Qualify(key.schemaContext, "")
	found, err := s.client.SchemaByID(sr.WithParams(ctx, sr.Subject(prefix)), int(key.id))
	if HasCode(err, sr.ErrSchemaNotFound) {
		return cacheEntry{err: ErrUnknownID}
	}
	if err != nil {
		return cacheEntry{err: fmt.Errorf("%w: %w", ErrUnavailable, Explain(err))}
	}
	parsed, size, err := parse(ctx, s.client, prefix, found, schema.MaxLimits)
	return cacheEntry{parsed: parsed, size: size, err: err}
}

// isOutage reports whether a failure to fetch one schema would recur for every other schema.
func isOutage(err error) bool {
	if refused, is := errors.AsType[*sr.ResponseError](err); is {
		return refused.StatusCode != http.StatusForbidden && refused.StatusCode != http.StatusNotFound
	}
	return errors.Is(err, ErrUnavailable)
}

// Encoder converts JSON to keys or values of one schema. It is safe for concurrent use.
type Encoder struct {
	ID      schema.ID
	Version int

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
	parsed, err := Parse(ctx, s.client, subject, found.Schema)
	if err != nil {
		return nil, fmt.Errorf("subject %q: %w", subject, err)
	}
	return &Encoder{ID: schema.ID(found.ID), Version: found.Version, parsed: parsed, message: message}, nil
}

// Encode returns the header and the payload for one JSON value. An error names the field that does not fit.
func (e *Encoder) Encode(json []byte) ([]byte, error) {
	payload, err := e.parsed.Encode(json, e.message)
	if err != nil {
		return nil, err
	}
	return append(schema.AppendHeader(make([]byte, 0, schema.HeaderSize+len(payload)), e.ID), payload...), nil
}
