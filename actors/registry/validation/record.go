package validation

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/schema"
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
	parsedID   schema.ID
	registered *recordType
}

// recordType is what decides whether a key or value is registered under its subject.
type recordType struct {
	id   schema.ID
	name string // empty under TopicNameStrategy
}

// multiMessage is a schema with several record types, of which each payload selects one, as in Protobuf.
type multiMessage interface {
	MessageName(payload []byte) (string, error)
}

func (p *partCheck) check(ctx context.Context, data []byte) error {
	if data == nil || p.rule.Level == kafkaconfig.ValidateOff {
		return nil
	}
	id, payload, ok := schema.SplitHeader(data)
	if !ok {
		return errNoHeader
	}
	name, err := p.recordName(id, payload)
	if err != nil {
		return err
	}
	if p.registered == nil || *p.registered != (recordType{id, name}) {
		if subject := p.rules.subject(p.rule.Strategy, p.part, name); !p.catalog.HasID(subject, id) {
			return fmt.Errorf("has schema ID %d, which %w under subject %q", id, errUnregistered, subject)
		}
		p.registered = &recordType{id, name}
	}
	if p.rule.Level == kafkaconfig.ValidatePayload {
		return p.checkPayload(ctx, id, payload)
	}
	return nil
}

// recordName returns the full name of the payload's type, or "" if the strategy does not need it.
func (p *partCheck) recordName(id schema.ID, payload []byte) (name string, err error) {
	if p.rule.Strategy == kafkaconfig.TopicNameStrategy {
		return "", nil
	}
	if err := p.parse(id); err != nil {
		return "", err
	}
	if messages, is := p.parsed.(multiMessage); !is {
		name = p.parsed.Name()
	} else if name, err = messages.MessageName(payload); err != nil {
		return "", fmt.Errorf("selects no message of schema ID %d: %w", id, err)
	}
	if name == "" {
		return "", fmt.Errorf("has schema ID %d, which has no record name to derive a subject from", id)
	}
	return name, nil
}

// parse sets p.parsed to the schema of an ID.
func (p *partCheck) parse(id schema.ID) error {
	if p.parsed != nil && p.parsedID == id {
		return nil
	}
	registryContext := "." + p.rules.Context
	parsed, err := p.catalog.Parsed(registryContext, id)
	switch {
	case err == nil:
		p.parsed, p.parsedID = parsed, id
		return nil
	case len(p.catalog.SubjectsOf(registryContext, id)) == 0:
		return fmt.Errorf("has schema ID %d, which %w", id, errUnregistered)
	}
	return fmt.Errorf("has schema ID %d, which cannot be parsed: %w", id, err)
}

func (p *partCheck) checkPayload(ctx context.Context, id schema.ID, payload []byte) error {
	if limit := max(maxPayloadBytes, p.rules.MaxMessageBytes); len(payload) > limit {
		return fmt.Errorf("has %d bytes, and payload validation accepts at most %d", len(payload), limit)
	}
	if err := p.parse(id); err != nil {
		return err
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
		return fmt.Errorf("does not match schema ID %d", id)
	default:
		return fmt.Errorf("does not match schema ID %d: %w", id, err)
	}
}
