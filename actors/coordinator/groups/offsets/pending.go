package offsets

import (
	"iter"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/capacity"
)

// Pending holds one group's transactional offset commits until their transaction markers arrive. The zero
// value is empty.
type Pending struct {
	producers  map[int64]map[TopicPartition]records.Offset
	extraBytes int // of the names of the topics, and of the metadata
}

// Put notes an offset that a producer's transaction commits.
func (p *Pending) Put(producer int64, at TopicPartition, o records.Offset) {
	if p.producers == nil {
		p.producers = map[int64]map[TopicPartition]records.Offset{}
	}
	if p.producers[producer] == nil {
		p.producers[producer] = map[TopicPartition]records.Offset{}
	}
	p.remove(p.producers[producer], at)
	p.producers[producer][at] = o
	p.extraBytes += len(at.Topic) + len(o.Metadata)
}

func (p *Pending) remove(places map[TopicPartition]records.Offset, at TopicPartition) {
	if o, has := places[at]; has {
		p.extraBytes -= len(at.Topic) + len(o.Metadata)
		delete(places, at)
	}
}

// Has reports whether a partition has a pending offset.
func (p *Pending) Has(at TopicPartition) bool {
	for _, places := range p.producers {
		if _, has := places[at]; has {
			return true
		}
	}
	return false
}

// All iterates over the transactions by producer id, in no order. The caller must not change their offsets.
func (p *Pending) All() iter.Seq2[int64, map[TopicPartition]records.Offset] {
	return maps.All(p.producers)
}

// Len returns the number of transactions.
func (p *Pending) Len() int { return len(p.producers) }

// Footprint returns what the pending offsets count in a capacity account.
func (p *Pending) Footprint() capacity.Amount {
	count := 0
	for _, places := range p.producers {
		count += len(places)
	}
	bytes := count*capacity.OffsetBytes + len(p.producers)*topicBytes + p.extraBytes
	return capacity.Amount{Count: int64(count), Bytes: int64(bytes)}
}

// Partitions returns the partitions of the pending offsets for which keep returns true. The result is
// unsorted and may have duplicates.
func (p *Pending) Partitions(keep func(TopicPartition, records.Offset) bool) []TopicPartition {
	var found []TopicPartition
	for _, places := range p.producers {
		for at, o := range places {
			if keep(at, o) {
				found = append(found, at)
			}
		}
	}
	return found
}

// Remove drops the pending offsets of a partition from all transactions, because a later tombstone has
// deleted them.
func (p *Pending) Remove(at TopicPartition) {
	for producer, places := range p.producers {
		if p.remove(places, at); len(places) == 0 {
			delete(p.producers, producer)
		}
	}
}

// End takes the pending offsets that a producer wrote before its marker at an offset of the log. If the
// marker commits, they go into the table, except where the table has later records: a plain commit that came
// after one in a transaction wins although the transaction ended later, as in Kafka.
func (p *Pending) End(producer, marker int64, commit bool, table *Table) {
	places := p.producers[producer]
	for at, o := range places {
		if o.At >= marker {
			continue
		}
		p.remove(places, at)
		if known, has := table.Get(at); commit && (!has || o.At > known.At) {
			table.Put(at, o)
		}
	}
	if len(places) == 0 {
		delete(p.producers, producer)
	}
}

// Producers returns the producer ids with pending offsets, each with the log offset of its last batch.
func (p *Pending) Producers() map[int64]int64 {
	last := make(map[int64]int64, len(p.producers))
	for producer, places := range p.producers {
		for _, o := range places {
			last[producer] = max(last[producer], o.At)
		}
	}
	return last
}

// Distinct sorts partitions and removes duplicates.
func Distinct(places []TopicPartition) []TopicPartition {
	slices.SortFunc(places, TopicPartition.compare)
	return slices.Compact(places)
}
