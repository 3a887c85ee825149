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
	replyTo kit.Address
	token   uint64
	peer    bool // the request came from another node
}

// pendingTransfers holds the unanswered leadership transfers by token. Each is answered once, by the group
// or node to which it was forwarded. It is independent of the actor.
type pendingTransfers struct {
	open map[uint64]pendingTransfer
	last uint64
}

// add registers a transfer and returns the token to forward it with. At maxTransfers, it refuses the transfer
// and returns false.
func (q *pendingTransfers) add(one pendingTransfer) (uint64, bool) {
	if len(q.open) >= maxTransfers {
		one.answer(errTooMany)
		return 0, false
	}
	if q.open == nil {
		q.open = make(map[uint64]pendingTransfer)
	}
	q.last++
	q.open[q.last] = one
	return q.last, true
}

// answer relays the result of a transfer to its caller. It ignores an unknown token.
func (q *pendingTransfers) answer(token uint64, err error) {
	if one, open := q.open[token]; open {
		delete(q.open, token)
		one.answer(err)
	}
}

// stop fails all pending transfers, except the one that made the manager panic, which kit has answered.
func (q *pendingTransfers) stop(failed any) {
	for _, one := range q.open {
		if !one.isOf(failed) {
			one.answer(fmt.Errorf("transfer leadership of group %d: %w", one.group, kit.ErrStopped))
		}
	}
	q.open = nil
}

// isOf reports whether message is the request that started this transfer.
func (q *pendingTransfer) isOf(message any) bool {
	switch m := message.(type) {
	case TransferLeadership:
		return !q.peer && m.Token == q.token && m.ReplyTo.Equal(q.replyTo)
	case link.Incoming:
		return q.peer && m.Token == q.token && m.ReplyTo.Equal(q.replyTo)
	}
	return false
}

func (q *pendingTransfer) answer(err error) {
	if q.peer {
		transferMethod.Answer(link.Incoming{ReplyTo: q.replyTo, Token: q.token}, link.None{}, err)
		return
	}
	q.replyTo.Tell(group.Transferred{Group: q.group, Token: q.token, Err: err})
}

// onTransferLeadership forwards the request to the local Raft group if this node leads it, and otherwise to
// the leader's node.
func (a *Actor) onTransferLeadership(c *kit.Context, m TransferLeadership) {
	pending := pendingTransfer{group: m.Group, replyTo: m.ReplyTo, token: m.Token}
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
		replica.Core.Tell(group.Transfer{To: to, ReplyTo: c.Self(), Token: token})
	}
}

// onIncoming handles a call from another node: a leadership transfer or a request for replica states.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if isStateRequest(m.Body) {
		a.recovery.onStateRequest(c, m)
	} else if r, ok := transferMethod.Accept(m); ok {
		a.transfer(c, pendingTransfer{group: r.group, replyTo: m.ReplyTo, token: m.Token, peer: true}, r.to)
	}
}

func (a *Actor) onTransferred(c *kit.Context, m group.Transferred) {
	a.transfers.answer(m.Token, m.Err)
	if m.Err != nil {
		a.balancer.onTransferFailed(c, m.Group)
	}
}

func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	if !a.recovery.onStateResponse(c, m) {
		a.transfers.answer(m.Token, m.Err)
	}
}
