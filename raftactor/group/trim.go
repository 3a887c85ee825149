package group

import "sync/atomic"

// Applied entries stay in memory for peers only: a leader keeps those that a peer lacks, and every replica
// keeps the last few, since it may become the leader. A peer that needs more copies from the machine instead
// (install.go).
//
//	the oldest applied entry         goes if the tail is above   and while the node's budget is spent
//	a reachable peer lacks it        maxTailBytes                keepTailBytes
//	a peer lacks it that is away     maxTailBytes                as if nobody lacked it
//	nobody lacks it; it is young     keepTailBytes               the same
//	nobody lacks it; it is old       the group's share           the same; 0 beyond twice the budget
//
// A reachable peer is never held to the share: by the end of each copy the entries after it would be gone,
// and it would copy for ever. Young entries need no share: together they are what the node has applied in the
// last few ticks.
//
// On a follower entries age by the heartbeats of the leader, not by ticks. If the leader falls silent, its
// last entries are still there for the other follower, without which no new leader can commit.
//
// The data of an entry is a part of the request or message that brought it, and keeps all of that from being
// freed: a hundred bytes for a quiet partition may hold megabytes that went to busy ones. So an entry that
// stays until it is old is copied, and takes what it is counted for. Most of a flood is gone by then.

// ages tells young entries from old ones. An entry is old at the second look after it was committed. There is
// a look for each heartbeat, and two of those fit in quietTicks. So a group has shed its young entries when
// it sleeps, and nobody could ask it for memory. A follower that misses one keeps them until the next.
type ages struct {
	ticks int    // of a leader, since the last look
	seen  uint64 // what was committed at the last look
	old   uint64 // and at the one before
}

// tickTail lets the entries of a leader age.
func (c *Core) tickTail() {
	if c.ages.ticks++; c.leading && c.ages.ticks >= heartbeatTicks {
		c.age(c.applied)
	}
}

// age is a look at the entries up to a committed one. It also frees those that a peer has got since the last
// one was applied.
func (c *Core) age(committed uint64) {
	before := c.ages
	c.ages = ages{seen: max(before.seen, min(committed, c.tail.last())), old: before.seen}
	c.trim()
	c.tail.detach(before.old, c.ages.old)
}

// trim drops the applied entries that are not to be kept.
func (c *Core) trim() {
	t := &c.tail
	unneeded := min(c.applied, t.last())
	if c.members.alone() {
		t.trim(unneeded)
		return
	}
	t.trim(t.excess(maxTailBytes, unneeded))
	old := min(unneeded, c.ages.old)
	switch {
	case !c.leading:
	case t.shared.spent():
		old = min(old, c.peersMatch(false))
	default:
		unneeded = min(unneeded, c.peersMatch(true))
	}
	t.trim(t.excess(keepTailBytes, unneeded))
	t.trim(t.excess(t.shared.share(), min(unneeded, old)))
}

// TailBudget bounds what all groups of a node keep in memory for peers that lag. Beyond it a group keeps
// little, and its peers are brought up to date from the machine instead. The groups share it; with a nil one
// each has only its own limits.
type TailBudget struct {
	limit   int64
	used    atomic.Int64
	holders atomic.Int64 // tails that are not empty
}

// sparePart says how much of a budget is shared out for entries that nobody is known to lack: one part in so
// many. The rest stays free for the moment when a peer falls behind.
const sparePart = 8

// NewTailBudget returns a budget of so many bytes.
func NewTailBudget(bytes int64) *TailBudget { return &TailBudget{limit: bytes} }

// Used returns how many bytes all tails together hold.
func (b *TailBudget) Used() int64 { return b.used.Load() }

// change notes that a tail has another size.
func (b *TailBudget) change(before, after int64) {
	if b == nil || before == after {
		return
	}
	b.used.Add(after - before)
	switch {
	case before == 0:
		b.holders.Add(1)
	case after == 0:
		b.holders.Add(-1)
	}
}

func (b *TailBudget) spent() bool { return b != nil && b.Used() > b.limit }

// share returns how many bytes of old entries a group may keep. Groups that fell asleep while shares were
// larger still have theirs, so shares alone are no bound.
func (b *TailBudget) share() int64 {
	switch {
	case b == nil:
		return keepTailBytes
	case b.Used()/2 > b.limit:
		return 0
	}
	return b.limit / sparePart / max(b.holders.Load(), 1)
}
