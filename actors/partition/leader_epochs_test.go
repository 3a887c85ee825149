package partition

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const baseTerm = image.MinBaseTerm

func newCopy(t *testing.T) *bench {
	b := newBench(t)
	b.replica.BaseTerm, b.replica.FirstTerm = baseTerm, baseTerm+1
	b.preparer = b.machine.Lead(baseTerm + 2)
	return b
}

func TestForeignEpochsEndAtTheForkOffset(t *testing.T) {
	b := newCopy(t)
	wantFork := func(when string, want protocol.Offset) {
		t.Helper()
		for _, asked := range []protocol.LeaderEpoch{0, 7, 1<<20 + 3, baseTerm + 2 - image.CopyGap} {
			if epoch, end := b.replica.EpochEnd(b.replica.View(), asked, baseTerm+9); epoch != asked || end != want {
				t.Errorf("%s: got epoch %d until %d, want %d until %d", when, epoch, end, asked, want)
			}
		}
	}
	write := func(request any, term uint64, want protocol.LeaderEpoch) {
		t.Helper()
		data := b.propose(request).Data
		if got := batch.Batch(data).LeaderEpoch(); got != want || !WrittenIn(got, term) {
			t.Fatalf("got epoch %d in term %d, want %d", got, term, want)
		}
		b.apply(data)
	}
	wantFork("empty", 0)
	write(placed(0, 4), baseTerm+2, baseTerm+2-image.CopyGap)
	b.preparer = b.machine.Lead(baseTerm + 3)
	write(placed(5, 9), baseTerm+3, baseTerm+3-image.CopyGap)
	wantFork("copied", 10)
	write(Append{Batch: records(5, nil)}, baseTerm+3, baseTerm+3)
	write(placed(15, 19), baseTerm+3, baseTerm+3)
	b.preparer = b.machine.Lead(baseTerm + 4)
	write(placed(20, 24), baseTerm+4, baseTerm+4)
	wantFork("written to", 10)
	b.apply(b.propose(DeleteRecords{Offset: 12}).Data)
	wantFork("deleted beyond the fork", 12)
}

// Two sources, or a source and this cluster before its upgrade, have both given out the id 0.
func TestACopyDoesNotTakeAnotherProducersBatchForADuplicate(t *testing.T) {
	b := newCopy(t)
	at := func(timestamp int64) Append {
		return Append{Batch: batch.Build(batch.Options{Producer: &batch.Producer{}}, batch.Record{Timestamp: timestamp})}
	}
	b.apply(b.propose(at(1000)).Data)
	if got := b.propose(at(1000)); got.Err != nil || !got.Answer.(Appended).Duplicate {
		t.Errorf("got %+v for a retry, want a duplicate", got)
	}
	if got := b.propose(at(1001)); code(got.Err) != protocol.OutOfOrderSequenceNumber {
		t.Errorf("got %+v for another batch, want OUT_OF_ORDER_SEQUENCE_NUMBER", got)
	}
}

func TestAnOrdinaryTopicTellsProducersWithOneIDApartByTheirRecords(t *testing.T) {
	b := newBench(t)
	at := func(timestamp int64, value string) Append {
		record := batch.Record{Timestamp: timestamp, Value: []byte(value)}
		return Append{Batch: batch.Build(batch.Options{Producer: &batch.Producer{}}, record)}
	}
	b.apply(b.propose(at(1000, "first")).Data)
	for value, want := range map[string]protocol.Code{"first": 0, "other": protocol.OutOfOrderSequenceNumber} {
		answer, err := b.propose(at(1001, value)).Answer.(SuspectedDuplicate).Confirm(b.replica)
		if code(err) != want || answer.Duplicate != (err == nil) {
			t.Errorf("got %+v and %v for the value %s, want %v", answer, err, value, want)
		}
	}
}

func TestTheEpochInWhichTheLeaderWritesEndsAfterItsProposals(t *testing.T) {
	b := newCopy(t)
	wantEnd := func(when string, asked, current protocol.LeaderEpoch, want protocol.Offset) {
		t.Helper()
		if _, end := b.replica.EpochEnd(b.replica.View(), asked, current); end != want {
			t.Errorf("%s: got epoch %d until %d, want %d", when, asked, end, want)
		}
	}
	const term, copied = baseTerm + 2, baseTerm + 2 - image.CopyGap
	data := b.propose(placed(0, 4)).Data
	wantEnd("a copied batch", copied, term, 5)
	b.apply(data)

	data = b.propose(Append{Batch: records(5, nil)}).Data
	wantEnd("a batch after the fork", copied, term, 5)
	wantEnd("the first batch of the term", term, term, 10)
	b.apply(data)
	b.propose(Append{Batch: records(5, nil)})
	wantEnd("a later batch", term, term, 15)

	b.preparer = b.machine.Lead(term + 1)
	wantEnd("a proposal of an earlier term", term+1, term+1, 10)
	b.propose(Append{Batch: records(5, nil)})
	wantEnd("a batch of a later term", term, term+1, 10)
}
