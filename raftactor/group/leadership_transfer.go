package group

import (
	"slices"

	"go.etcd.io/raft/v3"
)

// transfer is the state of a leadership transfer from this replica (Raft thesis, section 3.10).
//
// Raft accepts no proposals during a transfer, so that the target can catch up; they wait here. Once the
// target leads, they fail with an ErrNotLeader that names it. If the transfer times out, they are prepared
// here after all. Proposals that were prepared earlier are in the log, and commit under either leader.
type transfer struct {
	raft       *raftNode
	members    *members
	isr        *isr
	out        *outbox
	successors *RoundRobin

	to      uint64     // the target; 0 if no transfer is running
	callers []Transfer // that wait for the end of the transfer
	waiting []Propose
	ticks   int // ticks that proposals have waited since the transfer ended
	retryIn int // ticks until the next transfer for health
}

// maxLeaderless is how many ticks proposals wait for the next leader to become known.
const maxLeaderless = 5

func (t *transfer) running() bool { return t.to != 0 }

// Transfer starts a leadership transfer. The response appears in Effects.Transferred.
func (c *Core) Transfer(m Transfer) {
	to := m.To
	if to == 0 {
		to = c.transfer.target(c.members.Voters, c.members.active)
	}
	switch {
	case !c.raft.leading:
		c.transfer.answer(m, c.raft.notLeader())
	case to == c.replica || !slices.Contains(c.members.Voters, to) || !c.members.active(to) || !c.isr.has(to):
		c.transfer.answer(m, ErrNoTransfer)
	default:
		c.beginTransfer(to, m)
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
	if c.election.shuttingDown && c.raft.leading && !c.transfer.running() {
		c.beginTransfer(c.transfer.successor(c.members.Voters))
	}
}

// beginTransfer starts a transfer, unless to is 0.
func (c *Core) beginTransfer(to uint64, callers ...Transfer) {
	if to == 0 {
		return
	}
	c.drainReady()
	c.transfer.to, c.transfer.callers = to, append(c.transfer.callers, callers...)
	c.quiescence.wake()
	c.raft.dirty = true
	c.raft.TransferLeader(to)
}

// tick ends a transfer that has timed out in raft, and counts how long proposals have waited for a
// leader.
func (t *transfer) tick() (timedOut bool) {
	if t.running() && t.raft.leading && t.raft.BasicStatus().LeadTransferee == raft.None {
		t.end(ErrNoTransfer)
		return true
	}
	if !t.running() && len(t.waiting) > 0 {
		t.ticks++
	}
	return false
}

// end answers the callers of the current transfer.
func (t *transfer) end(err error) {
	for _, who := range t.callers {
		t.answer(who, err)
	}
	t.to, t.callers, t.ticks = 0, nil, 0
}

func (t *transfer) answer(who Transfer, err error) {
	t.out.effects().Transferred = append(t.out.effects().Transferred, TransferAnswer{
		who.ReplyTo, Transferred{Group: t.members.group, Token: who.Token, Err: err},
	})
}

// postpone holds proposals until a leadership transfer or membership change ends. Beyond maxPending they fail
// with ErrBusy.
func (t *transfer) postpone(requests []Propose) {
	t.waiting = append(t.waiting, requests...)
	for len(t.waiting) > maxPending {
		last := len(t.waiting) - 1
		t.out.refuse(&t.waiting[last], ErrBusy)
		t.waiting = t.waiting[:last]
	}
}

// release returns the waiting proposals, unless they should wait for the next leader to become known.
func (t *transfer) release() (waiting []Propose) {
	if len(t.waiting) > 0 && (t.raft.leading || t.raft.hasLeader() || t.ticks >= maxLeaderless) {
		waiting, t.waiting, t.ticks = t.waiting, nil, 0
	}
	return waiting
}
