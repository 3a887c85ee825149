package logsalvage

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// A gap may have held the marker of a transaction. Without it the transaction would never end, or share the
// outcome of the producer's next one. So the gap gets a new marker:
//
//	the transaction index lists it                     abort, at the offset that the index has
//	the index does not, and it is not open any more    commit
//	neither is known                                   abort, which is reported as a loss
//
// If the gap has fewer offsets than there are transactions to abort, their records become fillers instead.

// transactions follows the transactions of a log that has gaps.
type transactions struct {
	open        map[int64]*transaction
	interrupted []transaction // by ascending next
	aborted     map[int64][]format.AbortedEntry
	knownFrom   protocol.Offset // aborted is complete for the records from here up to the checkpoint

	markers   map[protocol.Offset]marker
	dropped   []transaction
	abandoned []marker // for the end of the log
}

// transaction is a transaction up to one of its batches.
type transaction struct {
	producer    batch.Producer
	first, last protocol.Offset
	timestamp   int64
	gapsBefore  int
	// gaps may have held a marker, and lie before the producer's next batch, which may be a marker too.
	gaps       []gap
	next       protocol.Offset
	nextMarker int16
}

type marker struct {
	of     *transaction
	commit bool
}

func (t *transactions) addAborted(index format.AbortedIndex) {
	if t.aborted == nil {
		t.aborted = map[int64][]format.AbortedEntry{}
	}
	for i := range index.Entries() {
		e := index.Entry(i)
		t.aborted[e.Producer] = append(t.aborted[e.Producer], e)
	}
}

// abortOf returns the offset of the marker that aborts a record, if the indexes have one.
func (t *transactions) abortOf(producer int64, offset protocol.Offset) (protocol.Offset, bool) {
	entries := t.aborted[producer]
	i := sort.Search(len(entries), func(i int) bool { return entries[i].Last >= offset })
	if i == len(entries) || entries[i].First > offset {
		return protocol.NoOffset, false
	}
	return entries[i].Last, true
}

func (t *transactions) follow(b batch.Batch, gaps []gap) {
	if !b.IsTransactional() || b.Count() == 0 && !b.IsControl() {
		return
	}
	txn := t.open[b.ProducerID()]
	if txn != nil {
		t.maybeInterrupt(*txn, gaps, b.BaseOffset(), format.MarkerOf(b))
	}
	if b.IsControl() {
		delete(t.open, b.ProducerID())
		return
	}
	if t.open == nil {
		t.open = map[int64]*transaction{}
	}
	if txn == nil {
		txn = &transaction{first: b.BaseOffset()}
		t.open[b.ProducerID()] = txn
	}
	txn.producer = batch.Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch(), Sequence: batch.NoSequence}
	txn.last, txn.timestamp, txn.gapsBefore = b.LastOffset(), b.MaxTimestamp(), len(gaps)
}

func (t *transactions) maybeInterrupt(
	txn transaction, gaps []gap, next protocol.Offset, marker int16,
) {
	txn.gaps = slices.DeleteFunc(slices.Clone(gaps[txn.gapsBefore:]),
		func(g gap) bool { return g.noMarker })
	if txn.next, txn.nextMarker = next, marker; len(txn.gaps) > 0 {
		t.interrupted = append(t.interrupted, txn)
	}
}

// decideTransactions chooses the new markers. Those whose offsets are known come first.
func (s *Salvage) decideTransactions() {
	t := &s.txns
	t.markers = map[protocol.Offset]marker{}
	open := slices.Sorted(maps.Keys(t.open))
	for _, id := range open {
		t.maybeInterrupt(*t.open[id], s.gaps, openEnd, format.MarkerNone)
	}
	for i, txn := range t.interrupted {
		if at, aborted := t.abortOf(txn.producer.ID, txn.last); aborted && at < txn.next {
			t.markers[at] = marker{of: &t.interrupted[i]}
		}
	}
	resumed := map[int64]protocol.Offset{} // the first batch of each producer after its last new marker
	for i := range t.interrupted {
		txn := &t.interrupted[i]
		if txn.first = max(txn.first, resumed[txn.producer.ID]); s.endInGap(txn) {
			resumed[txn.producer.ID] = txn.next
		}
	}
	for _, id := range open {
		if txn := t.open[id]; resumed[id] != openEnd && s.in.Abandoned != nil && s.in.Abandoned(id) {
			txn.first, t.abandoned = max(txn.first, resumed[id]), append(t.abandoned, marker{of: txn})
			s.segments[len(s.segments)-1].rewrite = true
			s.reportAborted(txn, "", "its coordinator has lost it")
		}
	}
}

// endInGap gives an interrupted transaction a marker if it needs one, and reports whether it does.
func (s *Salvage) endInGap(txn *transaction) bool {
	t, id := &s.txns, txn.producer.ID
	if at, aborted := t.abortOf(id, txn.last); aborted {
		return at < txn.next
	}
	if s.wasCommitted(id, txn.last) {
		if txn.nextMarker == format.MarkerCommit ||
			txn.nextMarker == format.MarkerNone && s.wasCommitted(id, txn.next) {
			return false
		}
		if t.place(marker{txn, true}) {
			return true
		}
	} else if s.wasOpen(id, txn.last) {
		txn.gaps = slices.DeleteFunc(txn.gaps, func(g gap) bool { return g.next <= s.state.ProducersEnd })
		if len(txn.gaps) == 0 {
			return false
		}
	}
	s.reportAborted(txn, txn.gaps[0].file, "its marker may be lost")
	if txn.nextMarker != format.MarkerAbort && !t.place(marker{of: txn}) {
		t.dropped = append(t.dropped, *txn)
		for _, segment := range s.segments {
			segment.rewrite = segment.rewrite || segment.Base <= txn.last && txn.first < segment.End
		}
	}
	return true
}

// wasOpen reports whether the checkpoint shows a record in an open transaction.
func (s *Salvage) wasOpen(producer int64, offset protocol.Offset) bool {
	if s.producers == nil {
		return false
	}
	first, open := s.producers.Open.Of(producer)
	return open && first <= offset
}

// wasCommitted reports whether the checkpoint proves that a transactional record was committed.
func (s *Salvage) wasCommitted(producer int64, offset protocol.Offset) bool {
	_, aborted := s.txns.abortOf(producer, offset)
	return !aborted && s.producers != nil && !s.wasOpen(producer, offset) &&
		s.txns.knownFrom <= offset && offset < s.state.ProducersEnd
}

// place gives a marker the first free offset in the gaps of its transaction, if there is one.
func (t *transactions) place(m marker) bool {
	for _, g := range m.of.gaps {
		for at := g.base; at < g.next; at++ {
			if _, taken := t.markers[at]; !taken {
				t.markers[at] = m
				return true
			}
		}
	}
	return false
}

func (s *Salvage) reportAborted(txn *transaction, file, why string) {
	if txn.last < s.state.Start {
		return
	}
	s.add(Finding{
		File: file, Base: max(txn.first, s.state.Start), Next: txn.last + 1, Reason: fmt.Sprintf(
			"only the transaction of producer %d, which is aborted because %s", txn.producer.ID, why),
	})
}

func (t *transactions) drops(b batch.Batch) bool {
	return slices.ContainsFunc(t.dropped, func(txn transaction) bool {
		return txn.producer.ID == b.ProducerID() && txn.first <= b.BaseOffset() && b.BaseOffset() <= txn.last
	})
}

func (m marker) build(at protocol.Offset, epoch protocol.LeaderEpoch) batch.Batch {
	return batch.Build(batch.Options{
		BaseOffset: at, LeaderEpoch: epoch, Producer: &m.of.producer, Transactional: true, Control: true,
	}, batch.Marker(m.commit, 0, m.of.timestamp))
}
