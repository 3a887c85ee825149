package handover

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// KAFKA-17754. The opposite outcome at the end would fail if the delayed request had ended the transaction.
func TestDelayedRequestsLeaveTheNextTransactionAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(t)
		p := b.producer("payments")
		for _, begin := range []kmsg.Request{p.addPartitions, p.addOffsets} {
			for _, ends := range [][2]kmsg.Request{{p.commit, p.abort}, {p.abort, p.commit}} {
				older, old, current := b.dial(1), b.dial(1), b.dial(1)
				old.expect(protocol.None, begin)
				current.expect(protocol.None, ends[0], begin)
				old.expect(closed, ends[0])
				current.expect(protocol.None, ends[1])
				older.expect(closed, begin)
				current.expect(protocol.InvalidTxnState, ends[0])
			}
		}
		old, current, oldToGroup := b.dial(1), b.dial(1), b.dial(2)
		current.expect(protocol.None, p.addOffsets)
		b.dial(2).expect(protocol.None, p.offsets)
		current.expect(protocol.None, p.commit, p.addOffsets)
		oldToGroup.expect(closed, p.offsets)

		b.move(image.TransactionsTopic, 3)
		b.move(image.TransactionsTopic, 1)
		old.expect(protocol.CoordinatorLoadInProgress, p.commit)
		current.expect(protocol.CoordinatorLoadInProgress, p.abort)
		old.expect(closed, p.commit)
		current.expect(protocol.None, p.abort, p.addPartitions)
		b.move(image.TransactionsTopic, 3)
		b.dial(3).expect(protocol.None, p.commit)
	})
}

func TestProducersMayUseSeveralConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(t)
		p, old, current := b.producer("pool"), b.dialAs(1, ""), b.dialAs(1, "")
		for range 2 { // kafka-go has a pool.
			current.expect(protocol.None, p.addPartitions)
			old.expect(protocol.None, p.addOffsets, p.commit)
		}
		committer := b.dial(1)
		for range 2 { // Another process commits, and each transaction has its own epoch.
			p = b.producer("resumed")
			b.dial(1).expect(protocol.None, p.addPartitions)
			committer.expect(protocol.None, p.commit, p.commit)
		}
	})
}
