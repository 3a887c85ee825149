package records

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

// The versions that are written, as in Kafka 4.1. A commit with its own expiry time needs
// offsetExpiringVersion, which has no topic id.
const (
	offsetKeyVersion      = 1
	offsetValueVersion    = 4
	offsetExpiringVersion = 1
	groupKeyVersion       = 2
)

// Offset is a committed offset.
type Offset struct {
	TopicID     TopicID // zero: not known
	Offset      int64
	LeaderEpoch int32 // -1: not known; see also MirroredEpoch
	Metadata    string
	Committed   int64 // Unix milliseconds
	Expires     int64 // Unix milliseconds; -1: the default retention applies
	At          int64 // where its batch begins in the log; not part of the record
}

// OffsetKey names the group and partition of a committed offset.
type OffsetKey struct {
	Group, Topic string
	Partition    int32
}

// GroupKey is the group that a group's record belongs to.
type GroupKey struct{ Group string }

// Key returns an OffsetKey, a GroupKey, a EpochGroupKey, or nil for a key that stands for something else.
func Key(data []byte) any {
	if len(data) < 2 {
		return nil
	}
	switch version := binary.BigEndian.Uint16(data); version {
	case 0, 1:
		key := kmsg.NewOffsetCommitKey()
		if key.ReadFrom(data) != nil {
			return nil
		}
		return OffsetKey{Group: key.Group, Topic: key.Topic, Partition: key.Partition}
	case groupKeyVersion:
		key := kmsg.NewGroupMetadataKey()
		if key.ReadFrom(data) != nil {
			return nil
		}
		return GroupKey{Group: key.Group}
	}
	return readEpochGroupKey(data)
}

// ReadOffset decodes the value of an offset's record.
func ReadOffset(data []byte) (Offset, error) {
	value := kmsg.NewOffsetCommitValue()
	if err := value.ReadFrom(data); err != nil {
		return Offset{}, err
	}
	o := Offset{
		TopicID: value.TopicID, Offset: value.Offset, LeaderEpoch: value.LeaderEpoch, Metadata: value.Metadata,
		Committed: value.CommitTimestamp, Expires: -1,
	}
	if value.Version < 3 {
		o.LeaderEpoch = -1
	}
	if value.Version == offsetExpiringVersion {
		o.Expires = value.ExpireTimestamp
	}
	return o, nil
}

// OffsetRecord returns the record of a committed offset, or its tombstone if o is nil.
func OffsetRecord(k OffsetKey, o *Offset) batch.Record {
	key := kmsg.NewOffsetCommitKey()
	key.Version, key.Group, key.Topic, key.Partition = offsetKeyVersion, k.Group, k.Topic, k.Partition
	record := batch.Record{Key: key.AppendTo(nil)}
	if o == nil {
		return record
	}
	value := kmsg.NewOffsetCommitValue()
	value.Version = offsetValueVersion
	if o.Expires >= 0 {
		value.Version, value.ExpireTimestamp = offsetExpiringVersion, o.Expires
	}
	value.Offset, value.LeaderEpoch, value.Metadata = o.Offset, o.LeaderEpoch, o.Metadata
	value.CommitTimestamp, value.TopicID = o.Committed, o.TopicID
	record.Value = value.AppendTo(nil)
	return record
}

// GroupRecord returns the record of a group; a nil value removes it.
func GroupRecord(group string, value []byte) batch.Record {
	key := kmsg.NewGroupMetadataKey()
	key.Version, key.Group = groupKeyVersion, group
	return batch.Record{Key: key.AppendTo(nil), Value: value}
}

// MirroredEpoch is the LeaderEpoch of an offset that a mirror has copied from its source, whose epochs mean
// nothing here. Clients see -1. Such an offset does not expire, since its group is active elsewhere.
const MirroredEpoch = -2
