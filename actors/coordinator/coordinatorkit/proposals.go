package coordinatorkit

import (
	"context"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

const (
	checkInterval = time.Second
	// proposalTimeout is that of the requests of clients.
	proposalTimeout = 30 * time.Second
)

// Overdue makes an actor check what it waits for. It comes about once a second while the actor waits.
type Overdue struct{}

// Proposals tracks the writes that a coordinator has proposed to the partition's Raft group and that have no
// reply yet. W is the state kept for each write. The zero value is empty.
//
// If the Raft group fails or a proposal times out, the outcome of the write is unknown, as after a loss of
// leadership. The coordinator then stops, and its successor reloads the log; see CodeOf.
type Proposals[W any] struct {
	last uint64 // last token issued
	open map[uint64]W
}

// CheckSoon schedules Overdue if the actor waits for something. The actor calls it at the end of each turn.
func CheckSoon(c *kit.Context, check *kit.Alarm, waits bool) {
	if waits && !check.IsSet() {
		check.Set(c, checkInterval, Overdue{})
	}
}

// Token returns a token that no proposal has.
func (p *Proposals[W]) Token() uint64 {
	p.last++
	return p.last
}

// Propose sends a request to the Raft group, and keeps a state until its reply.
func (p *Proposals[W]) Propose(c *kit.Context, core kit.Address, request any, waiting W) {
	if p.open == nil {
		p.open = map[uint64]W{}
	}
	token := p.Token()
	p.open[token] = waiting
	group.Call(core, proposalTimeout, group.Propose{Request: request, ReplyTo: c.Self(), Token: token})
}

// Barrier asks the Raft group to reply once all earlier proposals are decided. The proposal is tracked with
// the zero W. A coordinator calls Barrier before it loads the log: a failed predecessor may have left writes
// in flight, and the load would miss a write that commits after it.
func (p *Proposals[W]) Barrier(c *kit.Context, core kit.Address, epoch protocol.LeaderEpoch) {
	p.Propose(c, core, group.Confirm{Term: uint64(epoch)}, *new(W))
}

// Take removes the proposal that m answers and returns its state, or false if there is no such proposal.
func (p *Proposals[W]) Take(m group.Proposed) (W, bool) {
	waiting, open := p.open[m.Token]
	delete(p.open, m.Token)
	return waiting, open
}

// CodeOf maps the errors of the partition's Raft group to codes for clients, as Kafka does: after a loss of
// leadership this is not the coordinator any more, and a busy group makes the client retry. Any other error
// maps to other.
func CodeOf(err error, other protocol.Code) protocol.Code {
	var notLeader group.ErrNotLeader
	switch {
	case err == nil:
		return protocol.None
	case errors.As(err, &notLeader), errors.Is(err, group.ErrLostLeadership), kit.IsGone(err),
		errors.Is(err, context.DeadlineExceeded):
		return protocol.NotCoordinator
	case errors.Is(err, group.ErrBusy):
		return protocol.CoordinatorNotAvailable
	}
	return other
}
