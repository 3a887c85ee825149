package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// admitted is the member that a request comes from.
type admitted struct {
	m        *member // the member before the request, or a new member
	isNew    bool
	missed   bool    // the member missed the response with its current epoch
	replaces *member // the static member that it replaces, or nil
}

// admit validates the sender of a heartbeat and returns its member, which is new if the sender is joining.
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

// admitStatic is admit for a static member. A new member id can take over an instance id once its owner has
// left temporarily (epoch -2).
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

// admitInEpoch validates the member epoch of a heartbeat. The previous epoch means that the member missed a
// response. It is accepted if the member owns only tasks that are assigned to it or pending revocation.
func (g *Group) admitInEpoch(m *member, r *kmsg.StreamsGroupHeartbeatRequest) (admitted, error) {
	owned := ownedBy(r)
	missed := r.MemberEpoch < m.epoch && r.MemberEpoch == m.previous
	if r.MemberEpoch == m.epoch || missed && owned != nil && owned.Minus(m.assigned.Plus(m.revoking)).Empty() {
		return admitted{m: m, missed: missed}, nil
	}
	return admitted{}, membership.FencedEpoch("streams", r.MemberEpoch, m.epoch)
}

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
