package offsets

import (
	"encoding/binary"
	"iter"
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// A packed table is a sequence of offsets in the order of their partitions. It exists only in memory. The
// offsets of one commit differ in little, so each has only the fields that differ from its predecessor's:
//
//	| fields, 1 byte | topic | topic id | metadata | partition | offset | epoch | committed | expires | at |
//
// A string has its length before it. A number is the varint of its difference from the predecessor's.

// The bits of the first byte. The partition and the offset are always there.
const (
	hasTopic = 1 << iota
	hasTopicID
	hasMetadata
	hasEpoch
	hasCommitted
	hasExpires
	hasAt
)

// Pack makes the table take a few bytes for each offset instead of a hundred. Len, All and MayHave leave it
// packed, and the other methods unpack it. A copy of a packed Table is independent of the original.
func (t *Table) Pack() {
	if t.packed != "" {
		return
	}
	var data []byte
	var lastAt TopicPartition
	var last records.Offset
	for _, at := range t.Partitions(nil) {
		o, first := t.topics[at.Topic][at.Partition], len(data)
		data = append(data, 0)
		text := func(field byte, value, before string) {
			if value != before {
				data[first] |= field
				data = append(binary.AppendVarint(data, int64(len(value))), value...)
			}
		}
		number := func(field byte, value, before int64) {
			if value != before || field == 0 {
				data[first] |= field
				data = binary.AppendVarint(data, value-before)
			}
		}
		text(hasTopic, at.Topic, lastAt.Topic)
		text(hasTopicID, string(o.TopicID[:]), string(last.TopicID[:]))
		text(hasMetadata, o.Metadata, last.Metadata)
		number(0, int64(at.Partition), int64(lastAt.Partition))
		number(0, o.Offset, last.Offset)
		number(hasEpoch, int64(o.LeaderEpoch), int64(last.LeaderEpoch))
		number(hasCommitted, o.Committed, last.Committed)
		number(hasExpires, o.Expires, last.Expires)
		number(hasAt, o.At, last.At)
		lastAt, last = at, o
	}
	t.topics, t.packed = nil, string(data)
}

// MayHave reports whether the table may have an offset of a topic. It may err towards true.
func (t *Table) MayHave(topic string) bool {
	return t.topics[topic] != nil || strings.Contains(t.packed, topic)
}

func (t *Table) unpack() {
	if t.packed == "" {
		return
	}
	all := decode(t.packed)
	*t = Table{}
	for at, o := range all {
		t.Put(at, o)
	}
}

// decode iterates over the offsets of a packed table.
func decode(packed string) iter.Seq2[TopicPartition, records.Offset] {
	return func(yield func(TopicPartition, records.Offset) bool) {
		var at TopicPartition
		var o records.Offset
		for r := (packedReader{rest: packed}); r.rest != ""; {
			r.fields, r.rest = r.rest[0], r.rest[1:]
			at.Topic = r.text(hasTopic, at.Topic)
			copy(o.TopicID[:], r.text(hasTopicID, ""))
			o.Metadata = r.text(hasMetadata, o.Metadata)
			at.Partition += int32(r.varint())
			o.Offset += r.varint()
			o.LeaderEpoch += int32(r.difference(hasEpoch))
			o.Committed += r.difference(hasCommitted)
			o.Expires += r.difference(hasExpires)
			o.At += r.difference(hasAt)
			if !yield(at, o) {
				return
			}
		}
	}
}

type packedReader struct {
	rest   string
	fields byte // of the current offset
}

func (r *packedReader) varint() int64 {
	value, size := binary.Varint([]byte(r.rest[:min(len(r.rest), binary.MaxVarintLen64)]))
	r.rest = r.rest[size:]
	return value
}

func (r *packedReader) difference(field byte) int64 {
	if r.fields&field == 0 {
		return 0
	}
	return r.varint()
}

func (r *packedReader) text(field byte, before string) (value string) {
	if r.fields&field == 0 {
		return before
	}
	size := r.varint()
	value, r.rest = r.rest[:size], r.rest[size:]
	return value
}
