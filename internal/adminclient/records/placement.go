package records

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/show"
)

// These stand in a record in place of a partition.
const (
	anyPartition = -1 // The producer chooses, by murmur2 if the record has a key.
	likeItsKey   = -2 // The record goes where the topic has its key, or would put it.
)

// maxWrittenKeys bounds placement.written. Beyond it, the further keys of several topics must follow one
// partitioner.
const maxWrittenKeys = 1 << 20

// placement chooses partitions so that the records of a key stay together. The number of a partition means
// little outside its topic, so a record that names the topic which it was read from goes by the first rule
// that fits:
//
//	if                                                        it goes to
//	this write has had its key                                the partition of that record
//	the newest records of the target have its key             their partition
//	the keys of the target plainly follow a partitioner       the partition that this chooses
//	its topic has as many partitions as the target, or is     the partition that it names
//	not in this cluster, or has the name of the target
//	a partitioner fits, or the target surely lacks the key    the partition that this, or murmur2, chooses
//
// Otherwise it is refused. A record that names only a partition goes there.
type placement struct {
	to        *target
	note      func(format string, values ...any)
	byKey     bool // The user has chosen --by-key, which is never refused.
	mayDelete bool // The input may have tombstones.

	written    map[uint64]int32 // It has the partition of each key, by its hash.
	lastOrigin string
	isMixed    bool          // The records are from more than one topic.
	foreign    []partitioner // They explain the partitions of the records from unknown topics.
	overflow   []partitioner // They explain the partitions of the keys that written has no room for.
	noted      []string      // It has the formats that noteOnce has printed.
}

func (p *placement) noteOnce(format string, values ...any) {
	if !slices.Contains(p.noted, format) {
		p.noted = append(p.noted, format)
		p.note(format, values...)
	}
}

// place sets the partition of a record and appends it to result, with the further tombstones that it needs.
// The argument origin is empty unless the record is a copy, and typedKey is its key before the encoding.
func (p *placement) place(result []*kgo.Record, record *kgo.Record, origin string, typedKey []byte,
) (_ []*kgo.Record, err error) {
	keys, named := p.to.keys, record.Partition
	findsDeleted := keys != nil && p.mayDelete && p.to.mayCompact
	if findsDeleted || keys != nil && (origin != "" || named == likeItsKey) {
		if err = keys.begin(); err == nil {
			err = p.choose(record, origin)
		}
	}
	switch record.Partition = max(record.Partition, anyPartition); {
	case err != nil:
		return nil, err
	case int(record.Partition) >= p.to.partitions:
		return nil, fmt.Errorf("it is of partition %d, and topic %q has only 0 to %d: give it as many as the "+
			"original has with topic set --partitions, or let --by-key choose among these",
			record.Partition, p.to.topic, p.to.partitions-1)
	case findsDeleted && record.Key != nil && record.Value == nil:
		return p.appendTombstones(result, tombstone{record, typedKey, origin != "", origin == "" && named >= 0})
	}
	return append(result, record), nil
}

// choose gives a record that has a key its final partition, and notes it for later records of that key.
func (p *placement) choose(record *kgo.Record, origin string) (err error) {
	keys, named, count := p.to.keys, record.Partition, 0
	if origin != "" {
		p.isMixed, p.lastOrigin = p.isMixed || p.lastOrigin != "" && p.lastOrigin != origin, origin
		if count, err = keys.partitionsOf(origin); err != nil {
			return err
		}
	}
	if record.Key == nil {
		if named >= 0 && count > 0 { // The records of one partition keep their order.
			record.Partition %= int32(p.to.partitions)
		}
		return nil
	}
	hash := keys.hash(record.Key)
	earlier, isWritten := p.written[hash]
	// librdkafka sends an empty key to any partition, so the copy of one topic leaves it there.
	isSpread := len(record.Key) == 0 && named >= 0 && !p.isMixed
	switch {
	case named == anyPartition:
		record.Partition = int32(partitioners[0](record.Key, p.to.partitions))
	case origin == "" && named >= 0:
	case isWritten && !isSpread:
		record.Partition = earlier
	default:
		record.Partition, err = p.homeOf(record, hash, count)
		if err == nil && !isSpread && len(p.written) == maxWrittenKeys {
			err = p.checkOverflow(record, hash)
		}
	}
	if origin != "" && named >= 0 && record.Partition != named && err == nil {
		p.noteOnce("Note: records go to other partitions than they had, so that each key has one partition in "+
			"topic %s; --as-is keeps the partitions.", show.Text(p.to.topic))
	}
	if record.Value != nil && (isWritten || len(p.written) < maxWrittenKeys) {
		if p.written == nil {
			p.written = map[uint64]int32{}
		}
		p.written[hash] = record.Partition
	}
	return err
}

// checkOverflow takes a placed record whose key cannot be noted. Such keys stay together as long as their
// partitions depend on the key alone.
func (p *placement) checkOverflow(record *kgo.Record, hash uint64) error {
	if sample := p.to.keys.sampled; sample != nil {
		if _, isKnown := sample.homes[hash]; isKnown {
			return nil
		}
	}
	if p.overflow == nil {
		p.overflow = slices.Clone(partitioners)
	}
	if p.overflow = fitting(p.overflow, record, p.to.partitions); len(p.overflow) == 0 && p.isMixed {
		return fmt.Errorf("the records of several topics have more than %s keys, which follow no single "+
			"partitioner; give --by-key", show.Count(maxWrittenKeys))
	}
	return nil
}

// homeOf returns the partition for the key of a record whose topic has count partitions, or 0 if that is
// unknown.
func (p *placement) homeOf(record *kgo.Record, hash uint64, count int) (int32, error) {
	keeps := record.Partition >= 0 && (count == 0 || count == p.to.partitions)
	if p.to.partitions == 1 && (!keeps || record.Partition == 0) {
		return 0, nil
	}
	sample, err := p.to.keys.sample()
	if err != nil {
		return 0, err
	}
	home, isKnown := sample.homes[hash]
	switch {
	case isKnown:
		return home, nil
	case keeps && !sample.isConclusive(p.to.partitions):
		if count == 0 {
			p.checkForeign(record)
		}
		return record.Partition, nil
	case len(sample.partitioners) > 0:
		return int32(sample.partitioners[0](record.Key, p.to.partitions)), nil
	case sample.isWhole || p.byKey:
		return int32(partitioners[0](record.Key, p.to.partitions)), nil
	}
	cause := "its keys follow no usual partitioner"
	if sample.err != nil {
		cause = "you may not read it"
	}
	return 0, fmt.Errorf("it is unknown which partition of topic %q has its key, because %s: --by-key chooses "+
		"as Java's producers do, and --as-is keeps the partition", p.to.topic, cause)
}

// checkForeign warns if records of an unknown topic seem to be placed for another number of partitions.
func (p *placement) checkForeign(record *kgo.Record) {
	if p.foreign == nil {
		p.foreign = slices.Clone(partitioners)
	}
	if p.foreign = fitting(p.foreign, record, p.to.partitions); len(p.foreign) == 0 {
		p.noteOnce("warning: the records keep their partitions, but the usual producers would send their keys to "+
			"other partitions of topic %s; --by-key chooses as Java's do", show.Text(p.to.topic))
	}
}
