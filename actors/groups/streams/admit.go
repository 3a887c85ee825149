package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// admitted is the member that a request comes from.
type admitted struct {
	m        *member // as it is, or a new one
	isNew    bool
	missed   bool    // it has not heard of the epoch that it is in
	replaces *member // a static member whose place it takes
}

// admit finds the member that sends a heartbeat, or makes one.
func (g *Group) admit(r *kmsg.StreamsGroupHeartbeatRequest) (admitted, error) {
	m := g.members[r.MemberID]
	returns := r.InstanceID != nil && g.members[g.statics[*r.InstanceID]] != nil
	switch {
	case len(g.members) >= g.settings.MaxSize && m == nil && !returns:
		return admitted{}, membership.Full("streams", g.settings.MaxSize)
	case r.InstanceID != nil:
		return g.admitStatic(r)
	case m == nil && r.MemberEpoch != 0:
		return admitted{}, membership.Unknown(r.MemberID, g.id)
	case m == nil:
		return admitted{m: &member{id: r.MemberID}, isNew: true}, nil
	case r.MemberEpoch == 0:
		return admitted{m: m}, nil
	}
	return g.admitInEpoch(m, r)
}

// admitStatic does it for a member with an instance id. Its place can be taken once it has left for a while.
func (g *Group) admitStatic(r *kmsg.StreamsGroupHeartbeatRequest) (admitted, error) {
	existing := g.members[g.statics[*r.InstanceID]]
	switch {
	case existing == nil && r.MemberEpoch != 0:
		return admitted{}, membership.UnknownInstance(*r.InstanceID)
	case existing == nil && g.members[r.MemberID] != nil:
		return admitted{m: g.members[r.MemberID]}, nil
	case existing == nil:
		return admitted{m: &member{id: r.MemberID}, isNew: true}, nil
	case r.MemberEpoch != 0 && existing.id != r.MemberID:
		return admitted{}, membership.FencedInstance(r.MemberID, existing.instance, existing.id)
	case r.MemberEpoch != 0:
		return g.admitInEpoch(existing, r)
	case existing.id == r.MemberID && existing.epoch != membership.Absent:
		return admitted{m: existing}, nil
	case existing.epoch != membership.Absent:
		return admitted{}, membership.UnreleasedInstance(r.MemberID, existing.instance, existing.id)
	}
	successor := *existing
	successor.id, successor.epoch, successor.previous = r.MemberID, 0, 0
	return admitted{m: &successor, isNew: true, replaces: existing}, nil
}

// admitInEpoch admits a member that is in the epoch that it should be in. A member in the epoch before has
// missed an answer. That is fine if it has only tasks that belong to it, including those that it still has to
// give back.
func (g *Group) admitInEpoch(m *member, r *kmsg.StreamsGroupHeartbeatRequest) (admitted, error) {
	owned := ownedBy(r)
	missed := r.MemberEpoch < m.epoch && r.MemberEpoch == m.previous
	if r.MemberEpoch == m.epoch || missed && owned != nil && owned.Minus(m.assigned.Plus(m.revoking)).Empty() {
		return admitted{m: m, missed: missed}, nil
	}
	return admitted{}, membership.FencedEpoch("streams", r.MemberEpoch, m.epoch)
}

// ownedBy returns the tasks that a member reports, nil if it does not say.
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
