package coordinator

import (
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
)

// writeBytes is how large a batch of several writes may grow.
const writeBytes = 256 << 10

// recordOverhead is the largest size of a record apart from its key and value.
const recordOverhead = 40

// flush proposes the writes of all groups in this turn. A write is never split, and the writes keep their
// order.
func (a *Actor) flush(c *kit.Context) {
	if len(a.pending) == 0 {
		return
	}
	var writes []groupactor.Write
	size := 0
	largest := int(a.options.Replica.Config().MaxMessageBytes) - batch.HeaderSize
	for _, one := range a.pending {
		bytes := sizeOf(one.Records)
		switch {
		case a.options.Low(a.options.Replica):
			answer(one, protocol.CoordinatorNotAvailable)
			continue
		case bytes > largest:
			c.Log().Warn().Str("group", one.Group.Name()).Int("bytes", bytes).Int("largest", largest).
				Msg("group state is too large for one batch; refused the write")
			answer(one, protocol.MessageTooLarge)
			continue
		case one.Transaction != nil:
			a.propose(c, writes, nil)
			a.propose(c, []groupactor.Write{one}, one.Transaction)
			writes, size = nil, 0
			continue
		case size+bytes > min(writeBytes, largest) && size > 0:
			a.propose(c, writes, nil)
			writes, size = nil, 0
		}
		writes, size = append(writes, one), size+bytes
	}
	a.pending = nil
	a.propose(c, writes, nil)
}

func sizeOf(list []batch.Record) int {
	size := 0
	for i := range list {
		size += len(list[i].Key) + len(list[i].Value) + recordOverhead
	}
	return size
}

func answer(w groupactor.Write, code protocol.Code) {
	w.Group.Tell(groupactor.Written{Token: w.Token, Code: code})
}

// propose proposes writes as one batch, which is part of a transaction if one is given.
func (a *Actor) propose(c *kit.Context, writes []groupactor.Write, in *groupactor.Transaction) {
	if len(writes) == 0 {
		return
	}
	var list []batch.Record
	now := c.Now().UnixMilli()
	for _, one := range writes {
		for _, record := range one.Records {
			record.Timestamp = now
			list = append(list, record)
		}
	}
	request, options := partition.Append{Epoch: a.options.Epoch}, batch.Options{}
	if in != nil {
		a.markers.begin(in.ProducerID, a.options.Replica.View().End())
		request.Verification = in.Verification
		options.Transactional = true
		options.Producer = &batch.Producer{
			ID: in.ProducerID, Epoch: in.ProducerEpoch, Sequence: batch.NoSequence,
		}
	}
	request.Batch = batch.Build(options, list...)
	a.proposals.Propose(c, a.options.Replica.Core, request, writes)
}

// onProposed tells the groups the outcome of their writes.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	if a.reads.answers(m) {
		a.onConfirmed(c, c.Now(), m.Err)
		return
	}
	writes, open := a.proposals.Take(m)
	if !open {
		return
	}
	if len(writes) == 0 {
		a.loader.OnBarrier(c, a.options.Replica.View(), m.Err != nil)
		return
	}
	appended, _ := m.Result.(partition.Appended)
	err := m.Err
	if in := writes[0].Transaction; in != nil {
		a.markers.settled(in.ProducerID)
		if err == nil {
			err = a.deliverMarkersBefore(writes[0], appended.BaseOffset)
		}
	}
	code := codeOf(err)
	if err != nil && m.Err == nil {
		code = protocol.NotCoordinator // committed, but the result cannot be delivered in log order
	}
	for _, one := range writes {
		one.Group.Tell(groupactor.Written{Token: one.Token, Code: code, Offset: int64(appended.BaseOffset)})
	}
	if code == protocol.NotCoordinator {
		c.Log().Info().Err(err).Msg("group write was not committed here; restarting from the log")
		c.Stop(c.Self())
		return
	}
	a.follow(c)
}

// codeOf maps the error of a proposal to a code for clients. The partition's own errors keep their code: for
// example, the producer is fenced or has no ongoing transaction.
func codeOf(err error) protocol.Code { return coordinatorkit.CodeOf(err, protocol.CodeOf(err)) }
