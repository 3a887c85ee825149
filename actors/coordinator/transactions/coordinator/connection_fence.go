package coordinator

import (
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/protocol"
)

// Below transaction version 2, the transactions of a producer share an epoch, so a request does not say to
// which of them it belongs (KAFKA-17754):
//
//  1. The network delays an EndTxn. The producer gives up the connection, and repeats it on a new one.
//  2. The producer begins its next transaction, and writes half of it.
//  3. The first EndTxn arrives, and would commit or abort that half.
//
// A delayed Add would begin a transaction that nobody ends. The connection tells such requests apart.

// StaleConnection is the code for a request over an older connection than its producer has used since. That
// connection must be closed: a client that still uses it then retries on a new one.
const StaleConnection = protocol.NetworkException

// connectionFence is what a coordinator knows about the connections of one producer epoch. It is not in the
// log, since the numbers of connections mean nothing to another process.
type connectionFence struct {
	producer transaction.Producer
	newest   uint64 // the highest number of a connection
	admitted bool   // This coordinator has admitted a request.
	first    bool   // The first transaction of the epoch is open, so no request can be of an earlier one.
}

// admit returns None if an Add or an EndTxn may go on to the transaction. Other requests always may.
//
// A coordinator that has loaded an open transaction does not know which connection began it. An EndTxn over
// a connection that is older than the coordinator therefore gets COORDINATOR_LOAD_IN_PROGRESS once. Only a
// client that still reads from the connection repeats it there.
func (c *core) admit(r request, record *transaction.Record) protocol.Code {
	producer, txnVersion, ends := transaction.NoProducer, int16(transaction.Version2), false
	switch body := r.body.(type) {
	case Add:
		producer, txnVersion = body.Producer, body.TxnVersion
	case transaction.End:
		producer, txnVersion, ends = body.Producer, body.TxnVersion, true
	}
	if txnVersion >= transaction.Version2 || r.from.Number == 0 || producer != record.Producer {
		return protocol.None
	}
	fence, known := c.fences[r.id]
	if !known || fence.producer != producer {
		fence = connectionFence{producer: producer, first: record.State == transaction.Empty}
	}
	code := protocol.None
	switch {
	case fence.first, ends && record.State != transaction.Ongoing:
	case r.from.Number < fence.newest:
		return StaleConnection
	case ends && !fence.admitted && r.from.Number > fence.newest && r.from.Opened.Before(c.loaded):
		code = protocol.CoordinatorLoadInProgress
	}
	fence.newest = max(fence.newest, r.from.Number)
	fence.admitted, fence.first = code == protocol.None, fence.first && !ends
	c.fences[r.id] = fence
	return code
}
