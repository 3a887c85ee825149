package coordinator

import (
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
)

// writeBytes is how large a batch of several records may grow.
const writeBytes = 256 << 10

// recordOverhead is the largest size of a record apart from its key and value.
const recordOverhead = 40

// endReserve is how far the record of an Empty or Ongoing transaction must stay below the maximum message
// size. The record that ends the transaction is a few bytes longer and must still fit.
const endReserve = 256

// flush proposes the records of this turn, in order.
func (a *Actor) flush(c *kit.Context) {
	if len(a.pending) == 0 {
		return
	}
	var writes []write
	var list []batch.Record
	size := 0
	largest := int(a.options.Replica.Config().MaxMessageBytes) - batch.HeaderSize
	low := a.options.Low(a.options.Replica)
	txnVersion, now := a.options.Settings.TxnVersion(), c.Now().UnixMilli()
	pending := a.pending
	a.pending = nil
	for _, one := range pending {
		record := recordOf(one.id, one.record, txnVersion)
		record.Timestamp = now
		bytes := len(record.Key) + len(record.Value) + recordOverhead
		if code := checkWrite(one.record, bytes, largest, low); code != protocol.None {
			a.core.written(c.Now(), one.token, code)
			continue
		}
		if size+bytes > min(writeBytes, largest) && size > 0 {
			a.propose(c, writes, list)
			writes, list, size = nil, nil, 0
		}
		writes, list, size = append(writes, one), append(list, record), size+bytes
	}
	if len(writes) > 0 {
		a.propose(c, writes, list)
	}
	a.reply(a.core.take().answers) // the answers to refused requests, which have no other effect
}

// checkWrite returns the error code for an Empty or Ongoing record that is too large, or that arrives while
// the disk is nearly full. Records that end a transaction are always attempted.
func checkWrite(r *transaction.Record, bytes, largest int, low bool) protocol.Code {
	begins := r != nil && (r.State == transaction.Empty || r.State == transaction.Ongoing)
	switch {
	case begins && low:
		return protocol.CoordinatorNotAvailable
	case begins && bytes+endReserve > largest:
		return protocol.UnknownServerError
	}
	return protocol.None
}

func (a *Actor) propose(c *kit.Context, writes []write, list []batch.Record) {
	a.submit(c, partition.Append{
		Batch: batch.Build(batch.Options{}, list...), Epoch: a.options.Epoch,
	}, proposal{writes: writes})
}

// proposal holds the writes or responses that wait for a reply of the partition's Raft group.
type proposal struct {
	writes  []write
	answers []answer // responses from memory that await the leadership check
}

// submit gives a request to the partition's Raft group.
func (a *Actor) submit(c *kit.Context, request any, p proposal) {
	a.proposals.Propose(c, a.options.Replica.Core, request, p)
}

// onProposed tells the core the outcome of its records, and answers the clients that waited for the
// confirmation.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	p, open := a.proposals.Take(m)
	if !open {
		return
	}
	switch code := coordinatorkit.CodeOf(m.Err, protocol.UnknownServerError); {
	case code == protocol.NotCoordinator:
		c.Log().Info().Err(m.Err).Msg("transaction write was not committed here; restarting from the log")
		c.Stop(c.Self())
	case a.loader != nil:
		a.loader.OnBarrier(c, a.options.Replica.View(), code != protocol.None)
	default:
		for _, one := range p.writes {
			a.core.written(c.Now(), one.token, code)
		}
		a.confirmed(p.answers, code)
	}
}
