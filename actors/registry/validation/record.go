package validation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// Decoding can take many times the memory of a payload, and a small compressed batch can hold a huge one.
const (
	// maxPayloadBytes is the largest payload that is decoded, unless the topic's max.message.bytes is larger.
	maxPayloadBytes = 2 << 20
	// Only largePayloads payloads above largePayloadBytes are decoded at a time. Smaller ones never wait.
	largePayloadBytes = 128 << 10
	largePayloads     = 2
)

var largePayloadSlots = make(chan struct{}, largePayloads)

var (
	errNoHeader     = errors.New("does not begin with a zero byte and a schema ID")
	errUnregistered = errors.New("is not registered")
)

// partCheck checks either the keys or the values of one batch. Its errors continue a sentence that begins
// with "the key" or "the value".
type partCheck struct {
	catalog *catalog.Catalog
	rules   *Rules
	rule    kafkaconfig.SchemaRule
	part    string

	// The following fields save the lookups for a record of the same type as the one before.
	parsed     schema.Schema
	parsedFor  schema.Identifier
	registered *recordType
}

// recordType is what decides whether a key or value is registered under its subject.
type recordType struct {
	identifier schema.Identifier
	name       string // empty under TopicNameStrategy
}

// multiMessage is a schema with several record types, of which each payload selects one, as in Protobuf.
type multiMessage interface {
	MessageName(payload []byte) (string, error)
	AlternativeName(payload []byte) string
}

// check checks a key or a value. header is the record header that names its schema, or nil.
func (p *partCheck) check(ctx context.Context, data, header []byte) error {
	if data == nil || p.rule.Level == kafkaconfig.ValidateOff {
		return nil
	}
	frame, err := schema.ParseFrame(header, data)
	if errors.Is(err, schema.ErrNoSchema) {
		return errNoHeader
	} else if err != nil {
		return fmt.Errorf("names no schema: %w", err)
	}
	id := frame.Identifier
	name, err := p.recordName(&frame)
	if err != nil {
		return err
	}
	if p.registered == nil || *p.registered != (recordType{id, name}) {
		if subject := p.rules.subject(p.rule.Strategy, p.part, name); isRegistered(p.catalog, subject, id) {
			p.registered = &recordType{id, name}
		} else if name == "" || !p.isAlternativeRegistered(&frame) {
			return fmt.Errorf("has %s, which %w under subject %q", describe(id), errUnregistered, subject)
		}
	}
	if p.rule.Level == kafkaconfig.ValidatePayload {
		return p.checkPayload(ctx, &frame)
	}
	return nil
}

// isAlternativeRegistered reports whether the frame is registered under the subject of the other message that
// its indexes can select. recordName must have succeeded.
func (p *partCheck) isAlternativeRegistered(frame *schema.Frame) bool {
	messages, is := p.parsed.(multiMessage)
	payload, err := p.payload(frame)
	if !is || err != nil {
		return false
	}
	name := messages.AlternativeName(payload)
	subject := p.rules.subject(p.rule.Strategy, p.part, name)
	return name != "" && isRegistered(p.catalog, subject, frame.Identifier)
}

// isRegistered reports whether a live version of a qualified subject has the ID or the GUID.
func isRegistered(c *catalog.Catalog, subject string, identifier schema.Identifier) bool {
	if identifier.HasGUID {
		return c.VersionWithGUID(subject, identifier.GUID, catalog.Live) != nil
	}
	return c.HasID(subject, identifier.ID)
}

func describe(identifier schema.Identifier) string {
	if identifier.HasGUID {
		return "schema GUID " + identifier.String()
	}
	return "schema ID " + identifier.String()
}

// recordName returns the full name of the payload's type, or "" if the strategy does not need it.
func (p *partCheck) recordName(frame *schema.Frame) (name string, err error) {
	if p.rule.Strategy == kafkaconfig.TopicNameStrategy {
		return "", nil
	}
	payload, err := p.payload(frame)
	if err != nil {
		return "", err
	}
	if messages, is := p.parsed.(multiMessage); !is {
		name = p.parsed.Name()
	} else if name, err = messages.MessageName(payload); err != nil {
		return "", fmt.Errorf("selects no message of %s: %w", describe(frame.Identifier), err)
	}
	if name == "" {
		return "", fmt.Errorf("has %s, which has no record name to derive a subject from",
			describe(frame.Identifier))
	}
	return name, nil
}

// payload sets p.parsed to the schema of a frame, and returns the payload.
func (p *partCheck) payload(frame *schema.Frame) ([]byte, error) {
	if err := p.parse(frame.Identifier); err != nil {
		return nil, fmt.Errorf("has %s, which %w", describe(frame.Identifier), err)
	}
	payload, err := frame.Payload(p.parsed.Type())
	if err != nil {
		return nil, fmt.Errorf("selects no message of %s: %w", describe(frame.Identifier), err)
	}
	return payload, nil
}

// parse sets p.parsed to the schema that has an ID or a GUID in the topic's context.
func (p *partCheck) parse(identifier schema.Identifier) error {
	if p.parsed != nil && p.parsedFor == identifier {
		return nil
	}
	registryContext, id := "."+p.rules.Context, identifier.ID
	if identifier.HasGUID {
		var found *catalog.Version
		for found = range p.catalog.UsagesOfGUID(registryContext, identifier.GUID) {
			break
		}
		if found == nil || catalog.ContextOf(found.Subject) != registryContext {
			return errUnregistered
		}
		id = found.ID
	}
	isVisible := func(subject string) bool { return !p.rules.IsHidden(subject) }
	if p.rules.IsHidden != nil && !slices.ContainsFunc(p.catalog.SubjectsOf(registryContext, id), isVisible) {
		return errUnregistered
	}
	parsed, err := p.catalog.Parsed(registryContext, id)
	switch {
	case err == nil:
		p.parsed, p.parsedFor = parsed, identifier
		return nil
	case len(p.catalog.SubjectsOf(registryContext, id)) == 0:
		return errUnregistered
	}
	return fmt.Errorf("cannot be parsed: %w", err)
}

func (p *partCheck) checkPayload(ctx context.Context, frame *schema.Frame) error {
	payload, err := p.payload(frame)
	if err != nil {
		return err
	}
	if limit := max(maxPayloadBytes, p.rules.MaxMessageBytes); len(payload) > limit {
		return fmt.Errorf("has %d bytes, and payload validation accepts at most %d", len(payload), limit)
	}
	if len(payload) > largePayloadBytes {
		select {
		case largePayloadSlots <- struct{}{}:
			defer func() { <-largePayloadSlots }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	switch err := p.parsed.Validate(payload); {
	case err == nil:
		return nil
	case p.rules.Redact:
		return fmt.Errorf("does not match %s", describe(frame.Identifier))
	default:
		return fmt.Errorf("does not match %s: %w", describe(frame.Identifier), err)
	}
}
