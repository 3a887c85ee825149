package streams

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// reports holds the tasks and offsets that a member has reported. They are not in the log.
//
// A member keeps sending heartbeats while it applies a new assignment, so a task that is missing from its
// report may be revoked or may not be applied yet; see package consumer. The coordinator therefore revokes
// only active tasks that the member has acknowledged by reporting them. A new coordinator has neither these
// reports nor the task offsets. It fails one heartbeat of each member with a retriable error, after which the
// member sends all fields.
type reports struct {
	acked      records.Tasks // assigned active tasks that the member has reported
	unreported bool          // the member was loaded from the log and has not reported since
	asked      bool          // a full report has been requested
	noOffsets  bool          // the client's version does not report task offsets

	offsets map[records.Task]int64 // offsets of its local state, except for running tasks
	ends    map[records.Task]int64 // end offsets of the tasks that it restores
}

// firstWithLags is the first version of the heartbeat whose clients report task offsets.
const firstWithLags = 1

// ownedBy returns the tasks that a heartbeat reports as owned, or nil if it omits them.
func ownedBy(r *kmsg.StreamsGroupHeartbeatRequest) *records.Roles {
	if r.ActiveTasks == nil {
		return nil
	}
	return &records.Roles{
		Active: tasksIn(r.ActiveTasks), Standby: tasksIn(r.StandbyTasks), Warmup: tasksIn(r.WarmupTasks),
	}
}

func tasksIn(list []kmsg.TaskIDs) records.Tasks {
	var tasks []records.Task
	for i := range list {
		for _, partition := range list[i].Partitions {
			tasks = append(tasks, records.Task{Subtopology: list[i].SubtopologyID, Partition: partition})
		}
	}
	return records.TasksOf(tasks)
}

// needsFullReport reports whether a member must send its owned tasks. A member is asked only once. If it
// still omits them, it is assumed to own its whole assignment.
func (g *Group) needsFullReport(r *kmsg.StreamsGroupHeartbeatRequest, m *member) bool {
	known := g.Reports(m.ID)
	if !known.unreported || known.asked || r.ActiveTasks != nil {
		return false
	}
	known.asked = true
	return true
}

// recordOwned remembers what a member reports in a heartbeat.
func (g *Group) recordOwned(r *kmsg.StreamsGroupHeartbeatRequest, m *member) {
	known, owned := g.Reports(m.ID), ownedBy(r)
	switch {
	case r.MemberEpoch == 0:
		known.acked = m.active() // A joining member is not applying an assignment.
	case owned != nil:
		known.acked = known.acked.Plus(owned.Active)
	case known.unreported:
		known.acked = m.active()
	}
	// This heartbeat may complete a revocation and assign the same task again. The member then has to report
	// that task again, so tasks pending revocation are forgotten here.
	known.acked = known.acked.And(m.Assigned.Active)
	known.unreported, known.noOffsets = false, r.Version < firstWithLags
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

// upToDate reports whether the member's replica of a task is at most lag records behind. Clients report an
// unknown offset as math.MaxInt64.
func (k *reports) upToDate(t records.Task, lag int64) bool {
	offset, known := k.offsets[t]
	end, ends := k.ends[t]
	return known && ends && offset < math.MaxInt64 && end < math.MaxInt64 && end-offset <= lag
}

// unacknowledged returns the active tasks that a member is to lose but has not reported.
func (g *Group) unacknowledged(m *member) records.Tasks {
	return m.Assigned.Active.Minus(g.Target.Get(m.ID).Active).Minus(g.Reports(m.ID).acked)
}
