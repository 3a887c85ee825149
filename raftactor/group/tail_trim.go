package group

import "github.com/chronik-go/chronik/raftactor/group/internal/logtail"

// Applied entries stay in memory only for peers. A leader keeps those that a follower lacks, and every
// replica keeps the most recent ones in case it becomes the leader. A follower that needs older entries gets
// a snapshot (snapshot_transfer.go).
//
//	the oldest applied entry         is trimmed above a tail of   if the node's budget is exceeded
//	a reachable peer lacks it        maxTailBytes                 keepTailBytes
//	an unreachable peer lacks it     maxTailBytes                 as if no peer lacked it
//	no peer lacks it; it is young    keepTailBytes                the same
//	no peer lacks it; it is old      the group's share            the same; 0 beyond twice the budget
//
// Entries that a reachable peer lacks are never limited to the share. Otherwise the entries after a snapshot
// would be gone by the end of its transfer, and the peer would fetch snapshots forever. Young entries need no
// share: together they are only what the node has applied in the last few ticks.
//
// On a follower entries age by the heartbeats of the leader, not by ticks. If the leader falls silent, its
// last entries are still there for the other follower, without which no new leader can commit.
//
// The data of a proposed entry is a slice of the request that brought it, and pins that whole buffer: a
// hundred bytes for a quiet partition may pin megabytes that went to busy ones. So such an entry is copied
// when it becomes old, and then uses only the memory that is counted for it. Entries that were loaded from
// the WAL are copied too. An entry from a peer has memory of its own from the start; see package wire.

// ages distinguishes young entries from old ones. The commit index is sampled at each heartbeat, and an entry
// is old at the second sample after its commit. Two heartbeats fit in quiesceTicks, so a group has no young
// entries left when it quiesces and can no longer trim. A follower that misses a heartbeat keeps them until
// the next.
type ages struct {
	ticks int    // on a leader: ticks since the last sample
	seen  uint64 // commit index at the last sample
	old   uint64 // commit index at the sample before that
	local uint64 // highest index that was proposed here or loaded; later entries came from peers
}

// tickTail lets the entries of a leader age.
func (c *Core) tickTail() {
	if c.ages.ticks++; c.leading && c.ages.ticks >= heartbeatTicks {
		c.age(c.applied)
	}
}

// age takes a sample of the commit index, trims the tail, and detaches the entries that have become old. The
// trim also frees entries that a peer has acknowledged since the last apply.
func (c *Core) age(committed uint64) {
	before := c.ages
	c.ages = ages{seen: max(before.seen, min(committed, c.tail.Last())), old: before.seen, local: before.local}
	c.trim()
	c.tail.Detach(before.old, min(c.ages.old, c.ages.local))
}

// trim drops the applied entries that are not to be kept.
func (c *Core) trim() {
	if c.remnant() != nil {
		return
	}
	t := &c.tail
	unneeded := min(c.applied, t.Last())
	if c.members.alone() {
		t.Trim(unneeded)
		return
	}
	t.Trim(t.Excess(maxTailBytes, unneeded))
	old := min(unneeded, c.ages.old)
	switch {
	case !c.leading:
	case t.Budget().Exceeded():
		old = min(old, c.peersMatch(false))
	default:
		unneeded = min(unneeded, c.peersMatch(true))
	}
	t.Trim(t.Excess(keepTailBytes, unneeded))
	t.Trim(t.Excess(t.Budget().Share(), min(unneeded, old)))
}

// TailBudget bounds the memory that all groups of a node use for entries that lagging peers may need.
type TailBudget = logtail.Budget

// NewTailBudget returns a budget with the given limit in bytes.
func NewTailBudget(bytes int64) *TailBudget { return logtail.NewBudget(bytes) }
