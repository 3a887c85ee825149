package coordinator

import (
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// respondFromMemory responds to a request that writes no record, so that no commit proves that this node
// still leads the partition. A deposed leader could otherwise confirm a commit that never happens:
//
//  1. A transaction commits here, and then this node is cut off.
//  2. The producer begins its next transaction at the new coordinator.
//  3. Its EndTxn reaches this node, which takes it for a retry and reports success.
//  4. The new coordinator eventually aborts that transaction.
//
// So the response waits until a quorum has confirmed the leadership, unless it is safe even if stale.
func (c *core) respondFromMemory(r request, code protocol.Code, result any) {
	if code != protocol.None {
		result = nil
	}
	switch {
	case safeIfStale(r.body, code, result):
		c.answer(r.ticket, code, result)
	case r.ticket != 0:
		c.unconfirmed = append(c.unconfirmed, answer{r.ticket, code, result})
	}
}

// confirm asks the Raft group for one leadership check that covers the unconfirmed responses of this turn.
func (a *Actor) confirm(c *kit.Context, unconfirmed []answer) {
	if len(unconfirmed) > 0 {
		a.submit(c, group.Confirm{Term: uint64(a.options.Epoch)}, proposal{answers: unconfirmed})
	}
}

// confirmed sends the responses that awaited a leadership check. If the check failed, they carry its error
// code instead.
func (a *Actor) confirmed(unconfirmed []answer, code protocol.Code) {
	if code != protocol.None {
		for i := range unconfirmed {
			unconfirmed[i].code, unconfirmed[i].result = code, nil
		}
	}
	a.reply(unconfirmed)
}

// safeIfStale reports whether a response from memory may be sent without a leadership check:
//
//	CONCURRENT_TRANSACTIONS       the client retries
//	Verify finds all partitions   this is requested for each partition of each transaction, and a check would
//	                              cost a log entry each time
//	Add changes nothing           in transaction version 2 an epoch identifies one transaction, and a
//	                              partition that has its marker accepts no more of its records
func safeIfStale(body any, code protocol.Code, result any) bool {
	if code != protocol.None {
		return code == protocol.ConcurrentTransactions
	}
	switch body := body.(type) {
	case Verify:
		return !slices.Contains(result.([]protocol.Code), protocol.TransactionAbortable)
	case Add:
		return body.TxnVersion >= transaction.Version2
	}
	return false
}
