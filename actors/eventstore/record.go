package eventstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

const (
	formatVersion = 1
	headerBytes   = 34
	maxNameBytes  = 4096
	none          = -1 // in place of an offset or an index
)

type kind byte

const (
	kindLayout kind = iota + 1
	kindBarrier
	kindEvent
	kindCommitSnapshot
	kindDeleteEvents
	kindDeleteSnapshot
	kindSnapshot
	kindCheckpoint
)

// record is a record of any of the three topics. The package comment says what its fields mean for each kind.
type record struct {
	key                         string
	kind                        kind
	id, index, previous, target int64
	body                        []byte
}

func (r record) value() []byte {
	value := append(make([]byte, 0, headerBytes+len(r.body)), formatVersion, byte(r.kind))
	return append(appendNumbers(value, &r.id, &r.index, &r.previous, &r.target), r.body...)
}

func decodeRecord(key, value []byte) (record, error) {
	if len(value) < headerBytes || len(key) > 2*maxNameBytes {
		return record{}, errors.New("the record was not written by an event store")
	}
	r := record{key: string(key), kind: kind(value[1])}
	if value[0] != formatVersion || r.kind < kindLayout || r.kind > kindCheckpoint {
		return record{}, fmt.Errorf("the record has the unknown format %d, kind %d: "+
			"a newer version or another program wrote it", value[0], r.kind)
	}
	r.body = readNumbers(value[2:], &r.id, &r.index, &r.previous, &r.target)
	return r, nil
}

func appendNumbers(data []byte, numbers ...*int64) []byte {
	for _, number := range numbers {
		data = binary.BigEndian.AppendUint64(data, uint64(*number))
	}
	return data
}

// readNumbers returns the rest of data, whose length the caller has checked.
func readNumbers(data []byte, numbers ...*int64) []byte {
	for _, number := range numbers {
		*number, data = int64(binary.BigEndian.Uint64(data)), data[8:]
	}
	return data
}

// encodeMessage refuses a type that is not registered, because no recovery could decode it.
func encodeMessage(message proto.Message) ([]byte, error) {
	name := proto.MessageName(message)
	if _, err := findType(name); err != nil {
		return nil, err
	}
	return proto.MarshalOptions{}.MarshalAppend(append([]byte(name), 0), message)
}

func decodeMessage(body []byte) (proto.Message, error) {
	name, data, _ := bytes.Cut(body, []byte{0})
	messageType, err := findType(protoreflect.FullName(name))
	if err != nil {
		return nil, err
	}
	message := messageType.New().Interface()
	if err := proto.Unmarshal(data, message); err != nil {
		return nil, fmt.Errorf("decode %s: %w", name, err)
	}
	return message, nil
}

func findType(name protoreflect.FullName) (protoreflect.MessageType, error) {
	messageType, err := protoregistry.GlobalTypes.FindMessageByName(name)
	if err != nil {
		return nil, fmt.Errorf("the message type %q is not linked into this program: %w", name, err)
	}
	return messageType, nil
}
