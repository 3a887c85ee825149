package streams

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/records"
)

// memory is what the coordinator knows of a member that is not in the log: deadlines, and what the member has
// said.
//
// Members send heartbeats while they take over new tasks. One that does not report a task may have given it
// back, or may still be taking it over; see package consumer. So a member is told to give back only active
// tasks that it has reported, which it does as soon as it has taken them over. The next coordinator does not
// know these reports, nor how far copies are. It asks each member once, by an error: after one, members
// report everything.
type memory struct {
	session   time.Time // deadline for the next heartbeat
	rebalance time.Time // deadline for giving tasks back

	had     records.Tasks // active tasks of its own that it has reported
	unheard bool          // it may have said so to another coordinator
	asked   bool          // to say it again
	silent  bool          // its client does not say how far copies are

	offsets map[records.Task]int64 // how far the states on its disk are, but for tasks that it works on
	ends    map[records.Task]int64 // how far they could be, for those that it restores
}

// firstWithLags is the first version of the heartbeat whose clients report how far copies are.
const firstWithLags = 1

// memoryOf returns what is known of a member.
func (g *Group) memoryOf(id string) *memory {
	known := g.known[id]
	if known == nil {
		known = &memory{}
		g.known[id] = known
	}
	return known
}

// hasToSay tells whether a member has to report what it has. It is asked once. If it does not report it then,
// it counts as having everything that it was given.
func (g *Group) hasToSay(r *kmsg.StreamsGroupHeartbeatRequest, m *member) bool {
	known := g.memoryOf(m.id)
	if !known.unheard || known.asked || r.ActiveTasks != nil {
		return false
	}
	known.asked = true
	return true
}

// hear remembers what a member reports in a heartbeat.
func (g *Group) hear(r *kmsg.StreamsGroupHeartbeatRequest, m *member) {
	known, owned := g.memoryOf(m.id), ownedBy(r)
	switch {
	case r.MemberEpoch == 0:
		known.had = m.active() // it begins anew, and takes over nothing at the moment
	case owned != nil:
		known.had = known.had.Plus(owned.Active)
	case known.unheard:
		known.had = m.active()
	}
	// This heartbeat may complete a revocation and assign the same task again. The member then has to report
	// that task again, so tasks pending revocation are forgotten here.
	known.had = known.had.And(m.assigned.Active)
	known.unheard, known.silent = false, r.Version < firstWithLags
	if r.TaskOffsets != nil {
		known.offsets = offsetsIn(r.TaskOffsets)
	}
	if r.TaskEndOffsets != nil {
		known.ends = offsetsIn(r.TaskEndOffsets)
	}
}

func offsetsIn(list []kmsg.TaskOffset) map[records.Task]int64 {
	offsets := make(map[records.Task]int64, len(list))
	for i := range list {
		offsets[records.Task{Subtopology: list[i].SubtopologyID, Partition: list[i].Partition}] = list[i].Offset
	}
	return offsets
}

// upToDate tells whether the member's copy of a task lags by no more than that. Clients say the largest
// number for an offset that they do not know.
func (k *memory) upToDate(t records.Task, lag int64) bool {
	offset, known := k.offsets[t]
	end, ends := k.ends[t]
	return known && ends && offset < math.MaxInt64 && end < math.MaxInt64 && end-offset <= lag
}

// untaken returns the active tasks that a member is to lose but has not reported.
func (g *Group) untaken(m *member) records.Tasks {
	return m.assigned.Active.Minus(g.target[m.id].Active).Minus(g.memoryOf(m.id).had)
}
