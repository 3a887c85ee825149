package partitionlog

import (
	"encoding/binary"
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// sharedState is the part of a State from version 7 on. It has everything for which a checkpoint would
// otherwise have to write a file of the partition:
//
//	topic id           16 bytes
//	no directory       uint8    1 while the partition has no durable directory
//	name               varint, then that many bytes: the name of that directory
//	producers          varint, then that many bytes (checkpoint_producers_inline.go)
//	closed segments    varint, then that many bytes: a manifest of those that have shared ranges
//	number of ranges   varint
//	  group            varint   the Raft group that wrote the batches
//	  base, offsets    varint, varint
//	  position, bytes  varint, varint   in the segment
type sharedState struct {
	topicID     [16]byte
	noDirectory bool
	erased      bool // stored as the version of the State
	name        string
	producers   []byte
	closed      []manifestEntry
	ranges      sharedRanges // of all segments, ascending by offset, without addresses
}

func (s *sharedState) used() bool {
	return s.noDirectory || s.erased || len(s.producers) > 0 || len(s.ranges) > 0
}

func (s *sharedState) encode(data []byte) []byte {
	data = append(append(data, s.topicID[:]...), flag(s.noDirectory))
	for _, field := range [][]byte{[]byte(s.name), s.producers, encodeManifest(s.closed)} {
		data = append(binary.AppendUvarint(data, uint64(len(field))), field...)
	}
	data = binary.AppendUvarint(data, uint64(len(s.ranges)))
	for _, r := range s.ranges {
		data = appendUvarints(data, int64(r.group), int64(r.base), int64(r.next-r.base), r.from, r.to-r.from)
	}
	return data
}

func (d *decoder) sharedState() (s sharedState) {
	copy(s.topicID[:], d.Take(len(s.topicID)))
	s.noDirectory = d.Uvarint() != 0
	s.name = string(d.Bytes())
	if producers := d.Bytes(); len(producers) > 0 {
		s.producers = producers
	}
	closed, err := parseManifest(d.Bytes())
	d.FailIf(err != nil)
	s.closed = closed
	end := protocol.Offset(0)
	for n := d.Uvarint(); n > 0 && !d.Failed(); n-- {
		r := sharedRange{group: wal.GroupID(d.Uvarint()), base: d.offset()}
		r.next = r.base + d.offset()
		r.from = int64(d.count())
		r.to = r.from + int64(d.count())
		d.FailIf(r.base < end || r.next <= r.base || r.to <= r.from)
		s.ranges, end = append(s.ranges, r), r.next
	}
	return s
}

// between returns the ranges of the segment that has the offsets from base up to end.
func (s *sharedState) between(base, end protocol.Offset) (ranges sharedRanges) {
	for _, r := range s.ranges {
		if r.base >= base && r.base < end {
			ranges = append(ranges, r)
		}
	}
	return ranges
}

// immutableBelow returns the base of the first segment whose file may still be written.
func (s *state) immutableBelow() protocol.Offset {
	if len(s.shared.closed) > 0 {
		return s.shared.closed[0].base
	}
	return s.active.base
}

// minStateBytes is the size of the State of an empty log in version 1.
const minStateBytes = 26

// Claims returns the batches in the shared log that a State refers to. The checkpoints of
// witnesses and of the metadata, which are shorter than any State, have none.
func Claims(checkpoint State) (claims []sharedlog.Claim) {
	s, err := decodeState(checkpoint)
	if err != nil && len(checkpoint) >= minStateBytes {
		return []sharedlog.Claim{sharedlog.UnknownClaim}
	}
	for _, r := range s.shared.ranges {
		if n := len(claims) - 1; n >= 0 && claims[n].Group == r.group && claims[n].Next == r.base {
			claims[n].Next = r.next
		} else {
			claims = append(claims, sharedlog.Claim{Group: r.group, Base: r.base, Next: r.next})
		}
	}
	return claims
}

// HasDirectory reports whether the log of a State needs its directory.
func HasDirectory(checkpoint State) bool {
	s, _ := decodeState(checkpoint)
	return !s.shared.noDirectory
}

// StateInfo is what a State tells about a log that is not open.
type StateInfo struct {
	// Shared says that the State has version 7 or 8. Only then does it name the directory and the topic.
	Shared  bool
	Name    string
	TopicID [16]byte
	// Evicting says that local records wait for the replica to see them in the bucket.
	Evicting bool
	End      protocol.Offset
}

// DescribeState describes a State. The result is zero for other bytes.
func DescribeState(checkpoint State) StateInfo {
	s, _ := decodeState(checkpoint)
	return StateInfo{s.shared.used(), s.shared.name, s.shared.topicID, s.evictTo > s.start, s.end}
}

// findShared sets the addresses of the ranges of the state, and splits off the parts that are missing.
func (o *opening) findShared() (err error) {
	store, shared := o.log.files.store, &o.state.shared
	if len(shared.ranges) > 0 && store == nil {
		return errors.New("some of its batches are in the write-ahead log, which is not open")
	}
	if shared.used() && shared.topicID != o.log.config.TopicID {
		return foreign("its checkpoint belongs to topic %s", topicIDEncoding.EncodeToString(shared.topicID[:]))
	}
	shared.ranges, err = o.resolveAll(shared.ranges)
	return err
}
