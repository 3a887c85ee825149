package records

import "github.com/chronik-go/chronik/protocol/batch"

// Kind is the type of a record of a consumer, share or streams group. It is stored as the version of the
// record's key.
type Kind uint16

// The kinds of records of consumer groups (KIP-848).
const (
	EpochKind       Kind = 3 // the epoch of the group
	TopicsKind      Kind = 4 // the topics that its members read
	MemberKind      Kind = 5 // metadata of a member
	TargetEpochKind Kind = 6 // the epoch that the target assignment was made for
	TargetKind      Kind = 7 // target assignment of a member
	CurrentKind     Kind = 8 // current assignment of a member
	RegexKind       Kind = 16
)

// kinds lists all kinds. The value is true if the key has a name after the group id.
var kinds = map[Kind]bool{
	EpochKind: false, TopicsKind: false, MemberKind: true, TargetEpochKind: false, TargetKind: true,
	CurrentKind: true, RegexKind: true,
	ShareMemberKind: true, ShareEpochKind: false, ShareTargetEpochKind: false, ShareTargetKind: true,
	ShareCurrentKind: true, ShareStateKind: false,
	StreamsEpochKind: false, StreamsMemberKind: true, StreamsTargetEpochKind: false, StreamsTargetKind: true,
	StreamsCurrentKind: true, StreamsTopologyKind: false,
}

// EpochGroupKey is the key of a record of an epoch-based group: a consumer, share or streams group.
type EpochGroupKey struct {
	Kind  Kind
	Group string
	Name  string // member id or regular expression; empty for kinds with one record per group
}

// readEpochGroupKey decodes an EpochGroupKey. It returns nil if the key is malformed or of an unknown kind.
func readEpochGroupKey(data []byte) any {
	r := newReader(data)
	key := EpochGroupKey{Kind: Kind(r.int16())}
	named, known := kinds[key.Kind]
	if !known {
		return nil
	}
	key.Group = r.plain()
	if named {
		key.Name = r.plain()
	}
	if r.Failed() {
		return nil
	}
	return key
}

// Record returns the record with this key and a value. A nil value makes a tombstone.
func (k EpochGroupKey) Record(value []byte) batch.Record {
	w := &writer{}
	w.int16(int16(k.Kind))
	w.plain(k.Group)
	if kinds[k.Kind] {
		w.plain(k.Name)
	}
	return batch.Record{Key: w.data, Value: value}
}

// begin starts a value of version 0, the only version of each kind.
func begin() *writer {
	w := &writer{}
	w.int16(0)
	return w
}

// open starts to read a value. If its version is not known, the reader has failed from the start.
func open(data []byte) *reader {
	r := newReader(data)
	if r.version = r.int16(); r.version != 0 {
		r.Fail()
	}
	return r
}

// EpochValue encodes the record value of EpochKind and of TargetEpochKind.
func EpochValue(epoch int32) []byte {
	w := begin()
	w.int32(epoch)
	return w.end()
}

// ReadEpoch decodes a value that EpochValue has encoded. Later versions of Kafka add a hash of the topics,
// which is left alone.
func ReadEpoch(data []byte) (int32, error) {
	r := open(data)
	epoch := r.int32()
	return epoch, r.end()
}

// Topic is a topic that members of a group read.
type Topic struct {
	Name       string
	ID         TopicID
	Partitions int32
}

// TopicsValue encodes the record value of TopicsKind, without the racks of partitions, as Kafka 4 writes it.
func TopicsValue(topics []Topic) []byte {
	w := begin()
	w.list(len(topics))
	for i := range topics {
		w.data = append(w.data, topics[i].ID[:]...)
		w.text(topics[i].Name)
		w.int32(topics[i].Partitions)
		w.list(0)
		w.noTags()
	}
	return w.end()
}

// ReadTopics decodes a value that TopicsValue has encoded.
func ReadTopics(data []byte) ([]Topic, error) {
	r := open(data)
	var topics []Topic
	for range r.list() {
		one := Topic{ID: r.topic(), Name: r.text(), Partitions: r.int32()}
		for range r.list() {
			r.int32()
			r.texts()
			r.tags(nil)
		}
		r.tags(nil)
		topics = append(topics, one)
	}
	return topics, r.end()
}

// TargetValue encodes the record value of TargetKind.
func TargetValue(p Partitions) []byte {
	w := begin()
	w.partitions(p)
	return w.end()
}

// ReadTarget decodes a value that TargetValue has encoded.
func ReadTarget(data []byte) (Partitions, error) {
	r := open(data)
	p := r.partitions()
	return p, r.end()
}

// Current is the current assignment of a member.
type Current struct {
	Epoch, Previous int32
	State           int8
	Assigned        Partitions
	Revoking        Partitions // partitions pending revocation
}

// CurrentValue encodes the record value of CurrentKind.
func CurrentValue(c *Current) []byte {
	w := begin()
	w.int32(c.Epoch)
	w.int32(c.Previous)
	w.int8(c.State)
	w.partitions(c.Assigned)
	w.partitions(c.Revoking)
	return w.end()
}

// ReadCurrent decodes a value that CurrentValue has encoded.
func ReadCurrent(data []byte) (Current, error) {
	r := open(data)
	c := Current{Epoch: r.int32(), Previous: r.int32(), State: r.int8()}
	c.Assigned, c.Revoking = r.partitions(), r.partitions()
	return c, r.end()
}

// Regex is the topics that a regular expression matches.
type Regex struct {
	Topics  []string // sorted
	Version int64    // version of the metadata image in which they were resolved
	Time    int64    // time of that resolution, in Unix milliseconds
}

// RegexValue encodes the record value of RegexKind.
func RegexValue(x *Regex) []byte {
	w := begin()
	w.texts(x.Topics)
	w.int64(x.Version)
	w.int64(x.Time)
	return w.end()
}

// ReadRegex decodes a value that RegexValue has encoded.
func ReadRegex(data []byte) (Regex, error) {
	r := open(data)
	x := Regex{Topics: r.texts(), Version: r.int64(), Time: r.int64()}
	return x, r.end()
}
