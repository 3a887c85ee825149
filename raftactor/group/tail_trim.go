package group

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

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
// the WAL are copied too. An entry from a peer has memory of its own from the start (see package wire), and
// so has one that fills its request.

// retention trims the tail by the table above. It never trims an entry that is not applied.
//
// A leader samples its applied index in its first turn after ageTicks, and an entry is old at the second
// sample, or when the group has been idle for idleWorkTicks. The followers learn what is old from appends and
// from Commit. One that misses the last of these keeps its young entries until the next. Heartbeats count as
// samples too.
type retention struct {
	raft    *raftNode
	log     *replicaLog
	members *members

	activeAt  uint64 // on a leader: when entries were last committed, applied or acknowledged
	sampledAt uint64 // on a leader: the time of the last sample
	seen      uint64 // the index at the last sample
	old       uint64 // the index at the sample before that
	pinning   uint64 // Entries after this index have memory of their own.
	// excess is set on a leader whose tail has been above its share since the group was last idle. The tails of
	// the followers probably are too.
	excess bool
	sent   *uint64 // the copy of old that the last appends share
}

// maybeAge takes a leader's next sample if that is due.
func (r *retention) maybeAge(now uint64) {
	if now >= r.sampledAt+ageTicks {
		r.sampledAt = now
		r.age(r.log.applied)
	}
}

// age takes a sample.
func (r *retention) age(committed uint64) {
	old := r.seen
	r.seen = max(old, min(committed, r.log.tail.Last()))
	r.ageTo(old)
}

// ageTo makes the entries up to an index old, trims the tail, and detaches those that remain.
func (r *retention) ageTo(index uint64) {
	before := r.old
	if index <= before {
		return
	}
	r.old = index
	r.trim()
	r.log.tail.Detach(before, min(index, r.pinning))
}

// copied returns the index up to which no entry in the tail pins more than its own memory.
func (r *retention) copied() uint64 { return min(r.old, r.pinning) }

// ageAll makes all applied entries of an idle leader old. It reports whether the followers have something to
// trim. Only then are they told, so a group with small and rare entries sends nothing.
func (r *retention) ageAll(now uint64) (tellsFollowers bool) {
	r.ageTo(r.log.applied)
	r.trim() // also what a peer has acknowledged since the last apply
	r.activeAt, r.excess, tellsFollowers = now, false, r.excess
	return tellsFollowers
}

// noteActivity is called when entries have been committed, applied or acknowledged. It postpones ageAll.
func (r *retention) noteActivity(now uint64) {
	if r.raft.leading {
		r.activeAt = now
		r.excess = r.excess || r.log.tail.Bytes() > min(keepTailBytes, r.log.tail.Budget().Share())
	}
}

// followAge lets the entries of a follower age by a message of its leader.
func (r *retention) followAge(m *raftpb.Message) {
	switch m.GetType() {
	case raftpb.MsgApp:
		r.ageTo(ageOf(m))
	case raftpb.MsgHeartbeat:
		r.age(m.GetCommit())
	}
}

// trim drops the applied entries that are not to be kept.
func (r *retention) trim() {
	if r.log.remnant != nil {
		return
	}
	t := &r.log.tail
	unneeded := min(r.log.applied, t.Last())
	if r.members.alone() {
		t.Trim(unneeded)
		return
	}
	t.Trim(t.Excess(t.Budget().GroupLimit(maxTailBytes), unneeded))
	old := min(unneeded, r.old)
	switch {
	case !r.raft.leading:
	case t.Budget().Exceeded():
		old = min(old, r.peersMatch(false))
	default:
		unneeded = min(unneeded, r.peersMatch(true))
	}
	t.Trim(t.Excess(keepTailBytes, unneeded))
	t.Trim(t.Excess(t.Budget().Share(), min(unneeded, old)))
}

// peersMatch returns the lowest match index of the reachable peers. With includeUnreachable it also counts
// unreachable data replicas. Only a leader may call it.
func (r *retention) peersMatch(includeUnreachable bool) uint64 {
	match := r.log.last
	r.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != r.raft.replica && (includeUnreachable && !IsWitness(id) || r.members.reachable(id)) {
			match = min(match, pr.Match)
		}
	})
	return match
}

// TailBudget bounds the memory that all groups of a node use for entries that lagging peers may need.
type TailBudget = logtail.Budget

// NewTailBudget returns a budget with the given limit in bytes.
func NewTailBudget(bytes int64) *TailBudget { return logtail.NewBudget(bytes) }
