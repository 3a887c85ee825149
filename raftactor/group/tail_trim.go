package group

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
)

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
// On a follower entries age by the messages of the leader, not by time. If the leader falls silent, its
// last entries are still there for the other follower, without which no new leader can commit.
//
// The data of a proposed entry is a slice of the request that brought it, and pins that whole buffer: a
// hundred bytes for a quiet partition may pin megabytes that went to busy ones. So such an entry is copied
// when it becomes old, and then uses only the memory that is counted for it. Entries that were loaded from
// the WAL are copied too. An entry from a peer has memory of its own from the start; see package wire.

// ages distinguishes young entries from old ones. A leader samples its applied index in its first turn after
// ageTicks, and an entry is old at the second sample, or when the group has been idle for idleWorkTicks. The
// followers learn what is old from appends and from Commit. One that misses the last of these keeps its young
// entries until the next. Heartbeats count as samples too, for leaders of an older version.
type ages struct {
	sampledAt uint64 // on a leader: the time of the last sample
	seen      uint64 // the index at the last sample
	old       uint64 // the index at the sample before that
	local     uint64 // highest index that was proposed here or loaded; later entries came from peers
	// excess is set on a leader whose tail has been above its share since the group was last idle. The tails of
	// the followers probably are too.
	excess bool
	sent   *uint64 // the copy of old that the last appends share
}

// maybeAge takes a leader's next sample if that is due.
func (c *Core) maybeAge() {
	if c.now >= c.ages.sampledAt+ageTicks {
		c.ages.sampledAt = c.now
		c.age(c.applied)
	}
}

// age takes a sample.
func (c *Core) age(committed uint64) {
	old := c.ages.seen
	c.ages.seen = max(old, min(committed, c.tail.Last()))
	c.ageTo(old)
}

// ageTo makes the entries up to an index old, trims the tail, and detaches those that remain.
func (c *Core) ageTo(index uint64) {
	before := c.ages.old
	if index <= before {
		return
	}
	c.ages.old = index
	c.trim()
	c.tail.Detach(before, min(index, c.ages.local))
}

// ageAll makes all applied entries of an idle leader old. It tells the followers only if they have something
// to trim, so a group with small and rare entries sends nothing. Older versions ignore the Commit.
func (c *Core) ageAll() {
	c.ageTo(c.applied)
	c.trim() // also what a peer has acknowledged since the last apply
	if c.ages.excess {
		c.ages.excess = false
		out := c.effects()
		out.Commit, out.HoldCommit = c.commit(), false
		out.CommitTo = slices.DeleteFunc(c.members.all(), func(id uint64) bool {
			return id == c.replica || !c.reachable(id)
		})
	}
}

// noteActivity is called when entries have been committed, applied or acknowledged. It postpones ageAll.
func (c *Core) noteActivity() {
	if c.leading {
		c.activeAt = c.now
		c.ages.excess = c.ages.excess || c.tail.Bytes() > min(keepTailBytes, c.tail.Budget().Share())
	}
}

// attachAge puts ages.old into the Vote field of a MsgApp, which raft does not use.
func (c *Core) attachAge(m *raftpb.Message) {
	if c.ages.sent == nil || *c.ages.sent != c.ages.old {
		c.ages.sent = new(c.ages.old)
	}
	m.Vote = c.ages.sent
}

// followAge lets the entries of a follower age by a message of its leader.
func (c *Core) followAge(m *raftpb.Message) {
	switch m.GetType() {
	case raftpb.MsgApp:
		c.ageTo(m.GetVote())
	case raftpb.MsgHeartbeat:
		c.age(m.GetCommit())
	}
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
	t.Trim(t.Excess(t.Budget().GroupLimit(maxTailBytes), unneeded))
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
