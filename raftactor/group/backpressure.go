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
func (ps *proposals) full() bool {
	return ps.pending.bytes >= maxPendingBytes || ps.pending.count >= maxPending ||
		ps.waiters.len() >= 2*maxPending
}

// enqueue holds p until the uncommitted log is below maxPendingBytes and maxPending. It fails p with ErrBusy
// if maxPending proposals are already blocked.
func (ps *proposals) enqueue(p *Propose) {
	if ps.blocked.len() >= maxPending {
		ps.out.refuse(p, ErrBusy)
		return
	}
	ps.blocked.push(blockedProposal{*p, maxBlockedTicks})
}

// tick fails the proposals that have been blocked for maxBlockedTicks.
func (ps *proposals) tick() {
	for i := range ps.blocked.len() {
		ps.blocked.at(i).ticks--
	}
	for ps.blocked.len() > 0 && ps.blocked.first().ticks <= 0 {
		ps.out.refuse(&ps.blocked.first().Propose, ErrBusy)
		ps.blocked.pop()
	}
}

// admit prepares blocked proposals while there is room. After a loss of leadership it fails all of them with
// ErrNotLeader.
func (c *Core) admit() {
	if c.proposals.blocked.len() == 0 || c.holdsProposals() {
		return
	}
	for c.proposals.takeBlocked() {
		if c.proposals.preparedBytes >= maxStepBytes {
			c.submit()
		}
	}
	c.submit()
}

// takeBlocked prepares or answers the oldest blocked proposal. It returns false if none can leave the queue.
func (ps *proposals) takeBlocked() bool {
	if ps.blocked.len() == 0 || ps.preparer != nil && ps.full() {
		return false
	}
	ps.offered = []Propose{ps.blocked.pop().Propose}
	ps.offer(&ps.offered[0])
	ps.offered = nil
	return true
}
