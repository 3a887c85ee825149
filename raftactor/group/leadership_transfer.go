package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
)

// transfer is the state of a leadership transfer from this replica (Raft thesis, section 3.10).
//
// Raft accepts no proposals during a transfer, so that the target can catch up; they wait here. Once the
// target leads, they fail with an ErrNotLeader that names it. If the transfer times out, they are prepared
// here after all. Proposals that were prepared earlier are in the log, and commit under either leader.
type transfer struct {
	to      uint64 // the target; 0 if no transfer is running
	callers []transferCaller
	waiting []Propose
	ticks   int // ticks that proposals have waited since the transfer ended
}

// transferCaller is a caller that waits for the end of the transfer.
type transferCaller struct {
	replyTo kit.Address
	token   uint64
}

// maxLeaderless is how many ticks proposals wait for the next leader to become known.
const maxLeaderless = 5

func (c *Core) transferring() bool { return c.transfer.to != 0 }

// Transfer starts a leadership transfer. The response appears in Effects.Transferred.
func (c *Core) Transfer(m Transfer) {
	to := m.To
	if to == 0 {
		to = c.transferTarget(c.members.Voters, c.active)
	}
	switch {
	case !c.leading:
		c.answerTransfer(transferCaller{m.ReplyTo, m.Token}, ErrNotLeader{Leader: c.leader, Term: c.term})
	case to == c.replica || !slices.Contains(c.members.Voters, to) || !c.active(to) || !c.isr.has(to):
		c.answerTransfer(transferCaller{m.ReplyTo, m.Token}, ErrNoTransfer)
	default:
		c.beginTransfer(to, &transferCaller{m.ReplyTo, m.Token})
	}
}

// Resign is this replica's part of a controlled shutdown. A leader transfers its leadership to a voter in the
// ISR, and retries on later ticks until that succeeds. The replica also stops starting campaigns and
// accepting transfers. It keeps replicating and voting.
func (c *Core) Resign() {
	c.election.shuttingDown = true
	c.maybeHandOver()
}

// maybeHandOver starts a transfer if this replica still leads during controlled shutdown. There may have been
// no target before, a transfer may have failed, or this replica may have been elected because no other could
// be.
func (c *Core) maybeHandOver() {
	if c.election.shuttingDown && c.leading && !c.transferring() {
		c.beginTransfer(c.successor(c.members.Voters), nil)
	}
}

func (c *Core) beginTransfer(to uint64, who *transferCaller) {
	if to == 0 {
		return
	}
	c.drainReady()
	c.transfer.to, c.dirty = to, true
	if who != nil {
		c.transfer.callers = append(c.transfer.callers, *who)
	}
	c.wake()
	c.node.TransferLeader(to)
}

// tickTransfer ends a transfer that has timed out in raft, and counts how long proposals have waited for a
// leader. During controlled shutdown the next attempt starts a tick later, so that waiting proposals are
// served in between.
func (c *Core) tickTransfer() {
	if c.transferring() && c.leading && c.node.BasicStatus().LeadTransferee == raft.None {
		c.endTransfer(ErrNoTransfer)
		return
	}
	if !c.transferring() && len(c.transfer.waiting) > 0 {
		c.transfer.ticks++
	}
	c.maybeHandOver()
}

// endTransfer answers the callers of the current transfer.
func (c *Core) endTransfer(err error) {
	for _, who := range c.transfer.callers {
		c.answerTransfer(who, err)
	}
	c.transfer.to, c.transfer.callers, c.transfer.ticks = 0, nil, 0
}

func (c *Core) answerTransfer(who transferCaller, err error) {
	c.effects().Transferred = append(c.effects().Transferred, TransferAnswer{
		who.replyTo, Transferred{Group: c.group, Token: who.token, Err: err},
	})
}

// releaseWaiting resubmits the proposals that waited for a leadership transfer or a membership change.
func (c *Core) releaseWaiting() {
	t := &c.transfer
	if len(t.waiting) == 0 || c.transferring() || c.changing() {
		return
	}
	if !c.leading && c.leader == raft.None && t.ticks < maxLeaderless {
		return
	}
	waiting := t.waiting
	t.waiting, t.ticks = nil, 0
	c.Propose(waiting)
}

// isTransfer reports whether a request for votes comes from a replica that was asked to take over.
func isTransfer(m *raftpb.Message) bool { return len(m.GetContext()) > 0 }
