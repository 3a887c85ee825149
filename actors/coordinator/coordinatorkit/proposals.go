package coordinatorkit

import (
	"errors"
	"iter"
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Waits are measured in checks, so that a pause of the process or a step of the clock ends none of them.
const (
	checkInterval = time.Second
	probeChecks   = 2  // A proposal of this age causes a probe.
	timeoutChecks = 30 // A proposal of this age has timed out, like the request of its client.
)

// Overdue makes an actor check what it waits for. It comes about once a second while the actor waits.
type Overdue struct{}

// Ages says how many checks have found each request open, by token.
type Ages map[uint64]int

// Next returns the ages after a check that finds the given requests open.
func (a Ages) Next(open iter.Seq[uint64]) Ages {
	next := Ages{}
	for token := range open {
		next[token] = a[token] + 1
	}
	return next
}

// Proposals tracks the writes that a coordinator has proposed to the partition's Raft group and that have no
// reply yet. W is the state kept for each write. The zero value is empty. The owning actor calls
// CheckTimeouts when it receives Overdue.
//
// The Raft group replies to every proposal, but a reply is lost if the replying actor fails. The outcome of
// the write is then unknown, as after a loss of leadership, so the coordinator stops and its successor
// reloads the log. A probe tells a lost reply from a slow quorum: it is a leadership check, which the Raft
// group completes only after all earlier proposals.
type Proposals[W any] struct {
	last    uint64 // last token issued
	open    map[uint64]W
	ages    Ages
	ticker  kit.Timer // nil while the actor waits for nothing
	probe   uint64    // token of the probe in flight, or 0
	decided uint64    // token of the last probe that has succeeded
	lost    uint64    // value of decided at the previous check; earlier proposals get no reply any more
}

// Watch schedules Overdue if a proposal is open or the actor waits for something else. The actor calls it at
// the end of each turn.
func (p *Proposals[W]) Watch(c *kit.Context, waits bool) {
	if p.ticker == nil && (waits || len(p.open) > 0) {
		p.ticker = c.Every(checkInterval, Overdue{})
	}
}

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
	p.Watch(c, true)
}

// Take removes the proposal that m answers and returns its state, or false if there is no such proposal.
func (p *Proposals[W]) Take(m group.Proposed) (W, bool) {
	if m.Token == p.probe {
		if p.probe = 0; m.Err == nil {
			p.decided = m.Token
		}
	}
	waiting, open := p.open[m.Token]
	delete(p.open, m.Token)
	return waiting, open
}

// CheckTimeouts stops the actor if the reply to a proposal is lost or has timed out.
func (p *Proposals[W]) CheckTimeouts(c *kit.Context, core kit.Address) {
	if p.ticker != nil {
		p.ticker.Stop()
		p.ticker = nil
	}
	p.ages = p.ages.Next(maps.Keys(p.open))
	late := false
	for token, age := range p.ages {
		if token < p.lost || age > timeoutChecks {
			c.Log().Warn().Msg("coordinator got no reply to a write; restarting it from its log")
			c.Stop(c.Self())
			return
		}
		late = late || age >= probeChecks
	}
	if p.lost = p.decided; !late {
		p.probe = 0
	} else if p.probe == 0 {
		p.probe = p.Token()
		core.Tell(group.Propose{Request: group.Confirm{}, ReplyTo: c.Self(), Token: p.probe})
	}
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
