package protobuf

import (
	"bytes"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/chronik-go/chronik/internal/schema"
)

const (
	// maxValueDepth bounds the nesting of messages in a value. The Java and C++ libraries have the same limit.
	maxValueDepth = 100
	// The names in the JSON of a payload may take baseNameBytes, plus nameBytesPerByte for each payload byte.
	baseNameBytes    = 1 << 20
	nameBytesPerByte = 64
)

// Validate returns an error unless payload consists of message indexes and one value of that message. A field
// that the message does not declare is an error.
func (s *Schema) Validate(payload []byte) error {
	message, data, err := s.splitPayload(payload)
	if err != nil {
		return err
	}
	_, err = (&valueChecker{types: s.types}).read(message, data, 0)
	return err
}

func (s *Schema) fits(message protoreflect.MessageDescriptor, data []byte) bool {
	_, err := (&valueChecker{types: s.types}).read(message, data, 0)
	return err == nil
}

// Decode converts a payload to ProtoJSON with the field names of the schema. Unlike Validate, it accepts a
// value of the first message without indexes, which @kafkajs/confluent-schema-registry writes.
func (s *Schema) Decode(payload []byte) (_ []byte, err error) {
	defer recoverAsError(&err)
	message, data, err := s.messageOf(payload)
	if err != nil {
		return nil, err
	}
	budget := baseNameBytes + nameBytesPerByte*int64(len(payload))
	checker := &valueChecker{types: s.types, convertOpaque: wrapBytes, defaultsBudget: budget}
	value, err := checker.read(message, data, 0)
	if err != nil {
		return nil, err
	}
	if checker.nameBytes > budget {
		return nil, fmt.Errorf("%w: the JSON would have more than %d bytes", schema.ErrLimit, budget)
	}
	text, err := protojson.MarshalOptions{
		Resolver:          anyResolver{s.types},
		AllowPartial:      true,
		UseProtoNames:     true,
		EmitDefaultValues: checker.defaultsBudget > 0,
	}.Marshal(value)
	if err != nil {
		return nil, err
	}
	// The white space of protojson differs between builds on purpose.
	var compact bytes.Buffer
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}

// messageOf is like splitPayload, and also accepts a value of the first message without indexes.
func (s *Schema) messageOf(payload []byte) (protoreflect.MessageDescriptor, []byte, error) {
	message, data, err := s.splitPayload(payload)
	if first := s.firstMessage(); err != nil && first != nil && s.fits(first, payload) {
		return first, payload, nil
	}
	return message, data, err
}

// Encode converts ProtoJSON to a payload. name is a message of the file, with or without its package, and is
// empty for the first message.
func (s *Schema) Encode(text []byte, name string) (_ []byte, err error) {
	defer recoverAsError(&err)
	message, err := s.messageNamed(name)
	if err != nil {
		return nil, err
	}
	data, err := s.encodeValue(message, text)
	if err != nil {
		return nil, err
	}
	return append(s.encodeIndexes(message), data...), nil
}

// EncodeLike converts ProtoJSON to a value of the message that payload has. It returns the indexes of payload
// and the value separately.
func (s *Schema) EncodeLike(payload, text []byte) (indexes, data []byte, err error) {
	defer recoverAsError(&err)
	message, old, err := s.messageOf(payload)
	if err != nil {
		return nil, nil, err
	}
	data, err = s.encodeValue(message, text)
	return payload[:len(payload)-len(old)], data, err
}

func (s *Schema) encodeValue(message protoreflect.MessageDescriptor, text []byte) ([]byte, error) {
	value := dynamicpb.NewMessage(message)
	options := protojson.UnmarshalOptions{
		Resolver: anyResolver{s.types}, AllowPartial: true, RecursionLimit: maxValueDepth,
	}
	err := options.Unmarshal(text, value)
	if err != nil {
		if respelled := s.respellTimes(message, text); respelled != nil {
			err = options.Unmarshal(respelled, value)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the JSON is not a value of %s: %w", message.FullName(), err)
	}
	if err := (&valueChecker{types: s.types, convertOpaque: unwrapBytes}).message(value, 0); err != nil {
		return nil, err
	}
	return marshal(value)
}

// marshal and unmarshal skip the library's check of required fields, which visits every declared field of
// every value. valueChecker visits only the required ones.
func marshal(m proto.Message) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(m)
}

func unmarshal(data []byte, m proto.Message, resolver protoregistry.ExtensionTypeResolver) error {
	// The library counts a map entry as a level.
	options := proto.UnmarshalOptions{Resolver: resolver, AllowPartial: true, RecursionLimit: 2 * maxValueDepth}
	return options.Unmarshal(data, m)
}
