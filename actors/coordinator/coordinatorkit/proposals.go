package coordinatorkit

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// proposalTimeout is how long a proposal may go without a reply. It matches the request timeout of clients.
const proposalTimeout = 30 * time.Second

// Overdue triggers a coordinator's check for proposals that have timed out.
type Overdue struct{}

// Proposals tracks the writes that a coordinator has proposed to the partition's Raft group and that have no
// reply yet. W is the state kept for each write. The zero value is empty. The owning actor calls
// CheckTimeouts when it receives Overdue.
//
// The Raft group replies to every proposal, but a reply is lost if the replying actor fails. The outcome of
// the write is then unknown, as after a loss of leadership, so the coordinator stops and its successor
// reloads the log.
type Proposals[W any] struct {
	last    uint64 // last token issued
	checked uint64 // value of last at the previous timeout check
	open    map[uint64]W
}

// Watch starts the ticker that sends Overdue.
func (p *Proposals[W]) Watch(c *kit.Context) { c.Every(proposalTimeout, Overdue{}) }

// Token returns a token that no proposal has.
func (p *Proposals[W]) Token() uint64 {
	p.last++
	return p.last
}

// Add notes a proposal and returns its token.
func (p *Proposals[W]) Add(waiting W) uint64 {
	if p.open == nil {
		p.open = map[uint64]W{}
	}
	token := p.Token()
	p.open[token] = waiting
	return token
}

// Barrier asks the Raft group to reply once all earlier proposals are decided. The proposal is tracked with
// the zero W. A coordinator calls Barrier before it loads the log: a failed predecessor may have left writes
// in flight, and the load would miss a write that commits after it.
func (p *Proposals[W]) Barrier(c *kit.Context, core kit.Address, epoch protocol.LeaderEpoch) {
	core.Tell(group.Propose{
		Request: group.Confirm{Term: uint64(epoch)}, ReplyTo: c.Self(), Token: p.Add(*new(W)),
	})
}

// Take removes the proposal with the given token and returns its state, or false if the token is unknown.
func (p *Proposals[W]) Take(token uint64) (W, bool) {
	waiting, open := p.open[token]
	delete(p.open, token)
	return waiting, open
}

// CheckTimeouts stops the coordinator if a proposal has been pending since before the previous check.
func (p *Proposals[W]) CheckTimeouts(c *kit.Context) {
	for token := range p.open {
		if token <= p.checked {
			c.Log().Warn().Msg("coordinator got no reply to a write; restarting it from its log")
			c.Stop(c.Self())
			return
		}
	}
	p.checked = p.last
}

// CodeOf maps the errors of the partition's Raft group to codes for clients, as Kafka does: after a loss of
// leadership this is not the coordinator any more, and a busy group makes the client retry. Any other error
// maps to other.
func CodeOf(err error, other protocol.Code) protocol.Code {
	var notLeader group.ErrNotLeader
	switch {
	case err == nil:
		return protocol.None
	case errors.As(err, &notLeader), errors.Is(err, group.ErrLostLeadership), errors.Is(err, kit.ErrStopped):
		return protocol.NotCoordinator
	case errors.Is(err, group.ErrBusy):
		return protocol.CoordinatorNotAvailable
	}
	return other
}
