package transaction

import (
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

// A producer that was replaced asks for the next epoch of the id that it has, as clients do after an error
// (KIP-360). The transaction that is open is that of its successor.
func TestReplacedProducerDoesNotAbortTheTransactionOfItsSuccessor(t *testing.T) {
	for _, txnVersion := range []int16{Version0, Version2} {
		o, old, next := newOwner(t), Producer{7, 0}, Producer{7, 1}
		init := func(has *Producer) Step { return o.tx.Init(o.at, Init{minute, has}, txnVersion, 7) }
		o.want(init(nil), protocol.None, old)
		o.want(init(nil), protocol.None, next)
		o.want(o.add(next, txnVersion), protocol.None, NoProducer)
		for _, has := range []Producer{old, {7, 2}, {6, maxEpoch}} {
			o.refused(init(&has), protocol.ProducerFenced)
		}
		o.state(Ongoing)
		if step := o.end(next, true, txnVersion, 8); step.Code != protocol.None || !step.Write {
			t.Errorf("got %v for the commit of the successor", step.Code)
		}
	}
}

// The same when the successor has another producer id, since the epochs of the one before were used up.
func TestReplacedProducerOfTheLastEpochIsFencedToo(t *testing.T) {
	old := Producer{7, maxEpoch}
	o := restored(t, Record{Producer: old, Previous: 7, Next: -1, LastEpoch: -1, State: Empty})
	o.want(o.init(nil, 8), protocol.None, Producer{8, 0})
	o.want(o.add(Producer{8, 0}, Version2), protocol.None, NoProducer)
	o.refused(o.init(&old, 9), protocol.ProducerFenced)
	o.state(Ongoing)
}

// A producer that does not know that its transaction has begun, since an answer was lost, may go on with its
// id: the transaction is aborted, and it comes again with the same epoch.
func TestProducerGoesOnAfterItsOwnTransactionWasAborted(t *testing.T) {
	for _, txnVersion := range []int16{Version0, Version2} {
		for _, p := range []Producer{{7, 3}, {7, maxEpoch}} {
			o := restored(t, Record{
				Producer: p, Previous: 7, Next: -1, LastEpoch: -1, State: Ongoing, Partitions: []TopicPartition{{"t", 1}},
			})
			init := func() Step { return o.tx.Init(o.at, Init{minute, &p}, txnVersion, 8) }
			o.want(init(), protocol.ConcurrentTransactions, NoProducer)
			o.finish()
			want := Producer{7, 4}
			if p.Epoch == maxEpoch {
				want = Producer{8, 0}
			}
			for range 3 { // the first two answers get lost
				o.want(init(), protocol.None, want)
			}
		}
	}
}
