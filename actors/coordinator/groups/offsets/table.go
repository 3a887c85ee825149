package offsets

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/capacity"
)

// TopicPartition is a partition of a topic.
type TopicPartition struct {
	Topic     string
	Partition int32
}

func (p TopicPartition) compare(other TopicPartition) int {
	return cmp.Or(cmp.Compare(p.Topic, other.Topic), cmp.Compare(p.Partition, other.Partition))
}

// topicBytes is the memory of the smallest map of partitions.
const topicBytes = 600

// Table holds the offsets of one group. The zero value is empty.
type Table struct {
	topics     map[string]map[int32]records.Offset
	count      int
	extraBytes int    // of the topics, and of the metadata of their offsets
	packed     string // has the offsets in the place of topics; see Pack
}

// Len returns the number of offsets.
func (t *Table) Len() int { return t.count }

// Footprint returns what the offsets count in a capacity account.
func (t *Table) Footprint() capacity.Amount {
	bytes := cmp.Or(len(t.packed), t.count*capacity.OffsetBytes+t.extraBytes)
	return capacity.Amount{Count: int64(t.count), Bytes: int64(bytes)}
}

// Put stores the offset of a partition, replacing any previous offset.
func (t *Table) Put(at TopicPartition, o records.Offset) {
	t.unpack()
	partitions := t.topics[at.Topic]
	if partitions == nil {
		if t.topics == nil {
			t.topics = map[string]map[int32]records.Offset{}
		}
		partitions = map[int32]records.Offset{}
		t.topics[at.Topic] = partitions
		t.extraBytes += topicBytes + len(at.Topic)
	}
	before, known := partitions[at.Partition]
	if !known {
		t.count++
	}
	t.extraBytes += len(o.Metadata) - len(before.Metadata)
	partitions[at.Partition] = o
}

// Get returns an offset, false if there is none.
func (t *Table) Get(at TopicPartition) (records.Offset, bool) {
	t.unpack()
	o, found := t.topics[at.Topic][at.Partition]
	return o, found
}

// Remove takes an offset out.
func (t *Table) Remove(at TopicPartition) {
	t.unpack()
	partitions := t.topics[at.Topic]
	if _, known := partitions[at.Partition]; !known {
		return
	}
	t.count--
	t.extraBytes -= len(partitions[at.Partition].Metadata)
	delete(partitions, at.Partition)
	if len(partitions) == 0 {
		delete(t.topics, at.Topic)
		t.extraBytes -= topicBytes + len(at.Topic)
	}
}

// All iterates over all offsets, in no particular order.
func (t *Table) All() iter.Seq2[TopicPartition, records.Offset] {
	if t.packed != "" {
		return decode(t.packed)
	}
	return func(yield func(TopicPartition, records.Offset) bool) {
		for topic, partitions := range t.topics {
			for index, o := range partitions {
				if !yield(TopicPartition{topic, index}, o) {
					return
				}
			}
		}
	}
}

// Partitions returns the sorted partitions whose offsets satisfy keep. A nil keep selects all.
func (t *Table) Partitions(keep func(TopicPartition, records.Offset) bool) []TopicPartition {
	t.unpack()
	var found []TopicPartition
	for _, topic := range slices.Sorted(maps.Keys(t.topics)) {
		partitions := t.topics[topic]
		for _, index := range slices.Sorted(maps.Keys(partitions)) {
			at := TopicPartition{topic, index}
			if keep == nil || keep(at, partitions[index]) {
				found = append(found, at)
			}
		}
	}
	return found
}

// Expired reports whether an offset's retention time has passed. The time counts from the commit or from
// used, whichever is later. A retention time that the commit has requested overrides retention.
func Expired(o records.Offset, used, now time.Time, retention time.Duration) bool {
	if o.Expires >= 0 {
		retention = time.UnixMilli(o.Expires).Sub(time.UnixMilli(o.Committed))
	}
	return now.Sub(RetainedFrom(o, used)) >= retention
}

// RetainedFrom returns when the retention time of an offset begins; see Expired.
func RetainedFrom(o records.Offset, used time.Time) time.Time {
	if committed := time.UnixMilli(o.Committed); used.Before(committed) {
		return committed
	}
	return used
}
