package replicamanager

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// maxTransfers bounds the leadership transfers that have been forwarded and not yet answered.
const maxTransfers = 10_000

var errTooMany = errors.New("too many leadership transfers are in progress")

// pendingTransfer is a leadership transfer that has been forwarded to the local Raft group or to the node
// that leads the group.
//
// These transfers are the ones that ElectLeaders requests. The transfers of a controlled shutdown do not
// pass through the manager: see "Controlled shutdown" in the package comment.
type pendingTransfer struct {
	group   wal.GroupID
	request kit.Request // a TransferLeadership, or the link.Incoming of another node
}

// pendingTransfers holds the unanswered leadership transfers by token. Each is answered once, by the group
// or node to which it was forwarded. It is independent of the actor.
type pendingTransfers struct {
	open map[uint64]pendingTransfer
	last uint64
}

// add registers a transfer and returns the token to forward it with. At maxTransfers, it refuses the transfer
// and returns false.
func (q *pendingTransfers) add(pending pendingTransfer) (uint64, bool) {
	if len(q.open) >= maxTransfers {
		pending.answer(errTooMany)
		return 0, false
	}
	if q.open == nil {
		q.open = make(map[uint64]pendingTransfer)
	}
	q.last++
	q.open[q.last] = pending
	return q.last, true
}

// answer relays the result of a transfer to its caller. It ignores an unknown token.
func (q *pendingTransfers) answer(token uint64, err error) {
	if pending, open := q.open[token]; open {
		delete(q.open, token)
		pending.answer(err)
	}
}

func (q *pendingTransfer) answer(err error) {
	if call, is := q.request.(link.Incoming); is {
		transferMethod.Answer(call, link.None{}, err)
	} else if m, is := q.request.(TransferLeadership); is {
		m.ReplyTo.Tell(group.Transferred{Group: m.Group, Token: m.Token, Err: err})
	}
}

// onTransferLeadership forwards the request to the local Raft group if this node leads it, and otherwise to
// the leader's node.
func (a *Actor) onTransferLeadership(c *kit.Context, m TransferLeadership) {
	pending := pendingTransfer{group: m.Group, request: m}
	switch leader := a.options.Leaders.Of(m.Group).Node; {
	case leader == a.options.NodeID:
		a.transfer(c, pending, m.To)
	case leader == partition.NoLeader || !a.cluster.routes.Serves(leader):
		pending.answer(fmt.Errorf("leader of group %d is unknown: %w", m.Group, group.ErrNotLeader{}))
	default:
		if token, ok := a.transfers.add(pending); ok {
			request := transferRequest{m.Group, m.To}
			transferMethod.Within(m.Timeout).Send(a.cluster.routes, leader, request, c.Self(), token)
		}
	}
}

// transfer asks the local Raft group to transfer its leadership to replica to (Raft thesis §3.10).
func (a *Actor) transfer(c *kit.Context, pending pendingTransfer, to uint64) {
	if replica := a.index.local(pending.group); replica == nil {
		pending.answer(group.ErrNotLeader{})
	} else if token, ok := a.transfers.add(pending); ok {
		replica.Core.Call(c.Self(), 0, func(replyTo kit.Address) kit.Request {
			return group.Transfer{To: to, ReplyTo: replyTo, Token: token}
		})
	}
}

// onIncoming handles a call from another node: a leadership transfer or a request for replica states.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if isStateRequest(m.Body) {
		a.recovery.onStateRequest(c, m)
	} else if r, ok := transferMethod.Accept(m); ok {
		a.transfer(c, pendingTransfer{group: r.group, request: m}, r.to)
	}
}

// onTransferred tries a failed transfer again if this node is in maintenance. Otherwise the periodic check
// does, because writes wait during each attempt.
func (a *Actor) onTransferred(c *kit.Context, m group.Transferred) {
	a.transfers.answer(m.Token, m.Err)
	p, local := a.actors.assigned(m.Group)
	if m.Err != nil && local != nil && a.cluster.avoidsLeading(a.cluster.self) {
		a.balancer.check(c, p, local.replica)
	}
}

func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	if !a.recovery.onStateResponse(c, m) {
		a.transfers.answer(m.Token, m.Err)
	}
}

// transferRequest asks another node to transfer the leadership of a group to a replica. Its layout is drawn
// in the package comment.
type transferRequest struct {
	group wal.GroupID
	to    uint64
}

const (
	callVersion  = 1
	callTransfer = 1
)

var errCall = errors.New("cannot decode a call about leaders: sent by a newer version")

var transferMethod = link.Method[transferRequest, link.None]{
	Service: link.ServiceLeaders,
	Request: link.NewCodec(transferRequest.encode, decodeTransferRequest), Response: link.Empty,
}

func (h transferRequest) encode() []byte {
	return appendUvarints([]byte{callVersion, callTransfer}, uint64(h.group), h.to)
}

func decodeTransferRequest(data []byte) (transferRequest, error) {
	if len(data) < 2 || data[0] != callVersion || data[1] != callTransfer {
		return transferRequest{}, errCall
	}
	d := newDecoder(data[2:])
	h := transferRequest{group: wal.GroupID(d.Uvarint()), to: d.Uvarint()}
	if !d.Done() {
		return transferRequest{}, errCall
	}
	return h, nil
}
