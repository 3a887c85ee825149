package exporter

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// A lag query between nodes lists positions, and its response lists their backlogs in the same order.
// Numbers are unsigned varints.
//
//	query    | version 1 | topics | topic ... |     topic | id, 16 bytes | positions | partition, offset | ...
//	response | version 1 | end + 1, since + 2 | ... |
const queryVersion = 1

// These are the smallest encoded sizes of a topic and of a position.
const (
	minTopicBytes    = 16 + 1
	minPositionBytes = 2
)

var (
	errBadQuery    = errors.New("cannot decode a question about partitions")
	errBadResponse = errors.New("cannot decode an answer about partitions")
)

// encodePositions encodes a query. Consecutive positions of one topic share the topic id.
func encodePositions(positions []Position) []byte {
	topics := 0
	for i := range positions {
		if i == 0 || positions[i].Topic != positions[i-1].Topic {
			topics++
		}
	}
	b := make([]byte, 0, 8+minTopicBytes*topics+8*len(positions))
	b = binary.AppendUvarint(append(b, queryVersion), uint64(topics))
	for len(positions) > 0 {
		same := 1
		for same < len(positions) && positions[same].Topic == positions[0].Topic {
			same++
		}
		b = binary.AppendUvarint(append(b, positions[0].Topic[:]...), uint64(same))
		for _, one := range positions[:same] {
			b = binary.AppendUvarint(b, uint64(one.Partition))
			b = binary.AppendUvarint(b, uint64(one.Offset))
		}
		positions = positions[same:]
	}
	return b
}

// decodePositions decodes a query, which may have up to maxOffsets positions.
func decodePositions(data []byte) ([]Position, error) {
	if len(data) == 0 || data[0] != queryVersion {
		return nil, errBadQuery
	}
	d := decoder{rest: data[1:]}
	topics := d.number(uint64(len(d.rest) / minTopicBytes))
	positions := make([]Position, 0, min(len(d.rest)/minPositionBytes/4, maxOffsets))
	for range topics {
		id := d.id()
		for range d.number(uint64(min(len(d.rest)/minPositionBytes, maxOffsets-len(positions)))) {
			at := Position{Topic: id, Partition: int32(d.number(math.MaxInt32))}
			at.Offset = protocol.Offset(d.number(math.MaxInt64))
			positions = append(positions, at)
		}
	}
	if d.failed || len(d.rest) > 0 {
		return nil, errBadQuery
	}
	return positions, nil
}

// encodeBacklogs encodes a response.
func encodeBacklogs(backlogs []Backlog) []byte {
	b := append(make([]byte, 0, 1+12*len(backlogs)), queryVersion)
	for _, one := range backlogs {
		b = binary.AppendUvarint(b, uint64(one.End+1))
		b = binary.AppendUvarint(b, uint64(one.Since+2))
	}
	return b
}

// decodeBacklogs decodes the response to a query with the given number of positions.
func decodeBacklogs(data []byte, positions int) ([]Backlog, error) {
	if len(data) < 1+minPositionBytes*positions || data[0] != queryVersion {
		return nil, errBadResponse
	}
	d := decoder{rest: data[1:]}
	backlogs := make([]Backlog, positions)
	for i := range backlogs {
		backlogs[i].End = protocol.Offset(d.number(math.MaxInt64)) - 1
		backlogs[i].Since = int64(d.number(math.MaxInt64)) - 2
	}
	if d.failed || len(d.rest) > 0 {
		return nil, errBadResponse
	}
	return backlogs, nil
}

// decoder reads from the front of the remaining bytes. After an error it returns zeros.
type decoder struct {
	rest   []byte
	failed bool
}

// number reads an unsigned varint, and fails if it exceeds limit.
func (d *decoder) number(limit uint64) uint64 {
	value, size := binary.Uvarint(d.rest)
	if d.failed || size <= 0 || value > limit {
		d.failed = true
		return 0
	}
	d.rest = d.rest[size:]
	return value
}

func (d *decoder) id() (id image.TopicID) {
	if d.failed || len(d.rest) < len(id) {
		d.failed = true
		return id
	}
	d.rest = d.rest[copy(id[:], d.rest):]
	return id
}
