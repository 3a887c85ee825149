package transactions

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// ownersOf returns the transactions to which the open transactions of partitions belong. Those that have
// ended meanwhile are left out. The package comment explains the order of the requests.
func (c cluster) ownersOf(open []openTransaction) []Transaction {
	if len(open) == 0 {
		return nil
	}
	producers := map[int64]bool{}
	for i := range open {
		producers[open[i].producer.ProducerID] = true
	}
	l := c.list(filter{producers: slices.Sorted(maps.Keys(producers))})
	described := c.describe(l, slices.Sorted(maps.Keys(l.coordinators)))
	owners := map[int64]*Transaction{}
	for i := range described {
		owners[described[i].ProducerID] = &described[i]
	}
	var orphans []openTransaction
	owning := map[int64]bool{}
	for i := range open {
		owner := owners[open[i].producer.ProducerID]
		if owner == nil || !owner.IsOpen() || owner.partition(open[i].topicPartition) == nil {
			orphans = append(orphans, open[i])
			continue
		}
		owner.partition(open[i].topicPartition).attach(&open[i])
		owning[owner.ProducerID] = true
	}
	found := c.orphaned(orphans, owners, l)
	for _, owner := range described {
		if owning[owner.ProducerID] {
			found = append(found, owner)
		}
	}
	return found
}

// attach adds what the partition knows about the transaction.
func (p *Partition) attach(open *openTransaction) {
	p.open, p.FirstOffset = open, &open.producer.CurrentTxnStartOffset
	if open.producer.LastTimestamp >= 0 && open.producer.LastTimestamp < maxTimestamp {
		p.LastWrite = new(time.UnixMilli(open.producer.LastTimestamp).UTC())
	}
}

// maxTimestamp is the start of the year 10000, which JSON cannot hold. Producers choose their timestamps.
const maxTimestamp = 253402300800000

// orphaned returns one Hanging or Unknown transaction for each producer whose orphans are still open.
func (c cluster) orphaned(orphans []openTransaction, owners map[int64]*Transaction, l *listing,
) (found []Transaction) {
	partitions := map[topicPartition]bool{}
	for i := range orphans {
		partitions[orphans[i].topicPartition] = true
	}
	again, failed := c.describeProducers(slices.Collect(maps.Keys(partitions)))
	type start struct {
		topicPartition
		producer, offset int64
	}
	startOf := func(o *openTransaction) start {
		return start{o.topicPartition, o.producer.ProducerID, o.producer.CurrentTxnStartOffset}
	}
	stillOpen := map[start]bool{}
	for _, open := range again {
		for i := range open {
			stillOpen[startOf(&open[i])] = true
		}
	}
	byProducer := map[int64]*Transaction{}
	for i := range orphans {
		orphan, id := &orphans[i], orphans[i].producer.ProducerID
		err := failed[orphan.topicPartition]
		if err == nil && !stillOpen[startOf(orphan)] {
			continue
		}
		if byProducer[id] == nil {
			byProducer[id] = orphanOf(orphan, owners[id], l)
		}
		t := byProducer[id]
		if err != nil {
			t.State, t.Reason, t.forcible = Unknown, fmt.Sprintf("%v: %v", orphan.topicPartition, err), false
		}
		t.Partitions = append(t.Partitions, Partition{Topic: orphan.topic, Partition: orphan.partition})
		t.Partitions[len(t.Partitions)-1].attach(orphan)
	}
	for _, id := range slices.Sorted(maps.Keys(byProducer)) {
		sortPartitions(byProducer[id].Partitions)
		found = append(found, *byProducer[id])
	}
	return found
}

// orphanOf returns the transaction of an orphan, without its partitions. owner is the transactional id that
// has the orphan's producer id, or nil.
func orphanOf(orphan *openTransaction, owner *Transaction, l *listing) *Transaction {
	t := &Transaction{
		State: Hanging, ProducerID: orphan.producer.ProducerID, ProducerEpoch: orphan.producer.ProducerEpoch,
		Reason: "no transactional id has this producer", unguarded: !l.covered,
	}
	switch {
	case owner != nil && l.err == nil:
		t.Reason = fmt.Sprintf("the coordinator of its transactional id %q does not know it", owner.ID)
	case l.doubt() != nil:
		t.State, t.Reason, t.forcible = Unknown, l.doubt().Error(), errors.Is(l.doubt(), errUnproven)
	}
	return t
}

// addOffsets sets the last stable offset and the end of the partitions of transactions.
func addOffsets(transactions []Transaction, states map[topicPartition]*partitionState) {
	for _, t := range transactions {
		for i := range t.Partitions {
			if state := states[t.Partitions[i].key()]; state != nil {
				t.Partitions[i].LastStable, t.Partitions[i].End = &state.lastStable, &state.end
			}
		}
	}
}

// oldest returns the open transaction with the lowest first offset. open must not be empty.
func oldest(open []openTransaction) openTransaction {
	return slices.MinFunc(open, func(a, b openTransaction) int {
		return cmp.Compare(a.producer.CurrentTxnStartOffset, b.producer.CurrentTxnStartOffset)
	})
}
