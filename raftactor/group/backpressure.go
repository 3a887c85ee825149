package group

// blockedProposal is a proposal under backpressure: it waits, unprepared, because too much of the log is
// uncommitted.
//
// Normally the disk or the followers catch up within moments, and a rejected caller would only retry. If they
// do not, the proposal fails before its caller times out. So the caller of a blocked proposal still accounts
// for its memory, and no proposal enters the log after its caller has given up.
type blockedProposal struct {
	Propose
	ticks int // ticks until it fails with ErrBusy
}

// maxBlockedTicks is how long a proposal may be blocked. It is well below the timeout of produce requests.
const maxBlockedTicks = 30

// full reports whether too much is uncommitted for another proposal.
func (c *Core) full() bool {
	return c.pending.bytes >= maxPendingBytes || c.pending.count >= maxPending || c.waiters.len() >= 2*maxPending
}

// enqueue holds p until the uncommitted log is below maxPendingBytes and maxPending. It fails p with ErrBusy
// if maxPending proposals are already blocked.
func (c *Core) enqueue(p *Propose) {
	if c.blocked.len() >= maxPending {
		c.answer(p, nil, ErrBusy)
		return
	}
	c.blocked.push(blockedProposal{*p, maxBlockedTicks})
}

// tickBlocked fails the proposals that have been blocked for maxBlockedTicks.
func (c *Core) tickBlocked() {
	for i := range c.blocked.len() {
		c.blocked.at(i).ticks--
	}
	for c.blocked.len() > 0 && c.blocked.first().ticks <= 0 {
		c.answer(&c.blocked.first().Propose, nil, ErrBusy)
		c.blocked.pop()
	}
}

// admit prepares blocked proposals while there is room. After a loss of leadership it fails all of them with
// ErrNotLeader.
func (c *Core) admit() {
	if c.blocked.len() == 0 || c.transferring() || c.changing() {
		return
	}
	for c.blocked.len() > 0 && (c.preparer == nil || !c.full()) {
		c.offered = []Propose{c.blocked.pop().Propose}
		c.offer(&c.offered[0])
		c.offered = nil
		if c.preparedBytes >= maxStepBytes {
			c.submit()
		}
	}
	c.submit()
}
