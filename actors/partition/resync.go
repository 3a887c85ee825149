package partition

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/resync"
)

// missed tells the actor that a message may have been lost. events are what its group had published when this
// message was sent, so all earlier events are ahead of it in the mailbox.
type missed struct{ events group.Events }

// Missed returns a message that makes the actor of a replica catch up, or nil if no message to or from that
// actor can have been lost. The manager calls it periodically, so that idle replicas need no timers.
func Missed(r *Replica) any {
	var events group.Events
	current := r.started.Load()
	if status := r.status.Load(); status != nil {
		events = status.Events()
		current = current && r.reflects(events) && !r.groupLacksTarget(status)
	}
	if current && r.watched.Load() {
		view := r.View()
		current = view == nil || int64(view.End()) == r.wokenAt.Load()
	}
	if current {
		return nil
	}
	return missed{events}
}

func (r *Replica) reflects(events group.Events) bool {
	leader := Leadership{Node: NoLeader, Epoch: protocol.LeaderEpoch(events.Leader.Term)}
	if events.Leader.Leader != 0 {
		leader.Node, leader.Ready = image.ReplicaID(events.Leader.Leader).Broker(), events.Leader.Ready
	}
	return !r.Leadership().movedFrom(&leader) && r.Offline() == (events.Offline != nil) &&
		!r.lacksMembers(events.Members)
}

func (r *Replica) lacksMembers(newest *group.MembersChanged) bool {
	known := r.Members()
	if newest == nil || known == nil {
		return newest != nil
	}
	return known.Term != newest.Term || known.Epoch != newest.Epoch || known.Changing != newest.Changing ||
		!slices.Equal(known.InSync, newest.InSync) || !slices.Equal(known.Voters, newest.Voters) ||
		!slices.Equal(known.Learners, newest.Learners)
}

func (r *Replica) groupLacksTarget(status *group.Status) bool {
	want := r.Want()
	return want != nil && status.Lacks(*want)
}

func (a *Actor) onMissed(c *kit.Context, m missed) {
	a.onAdvanced(c)
	switch status := a.replica.status.Load(); {
	case a.deleting:
	case !a.replica.started.Load():
		if a.unstarted++; resync.IsDue(a.unstarted) || a.unstarted%maxStartPause == 0 {
			a.onStarted(c)
		}
	case status != nil && status.Events() == m.events: // Otherwise newer events are on their way.
		a.setOffline(c, m.events.Offline != nil)
		a.onLeaderChanged(c, m.events.Leader)
		if a.replica.lacksMembers(m.events.Members) {
			a.onMembersChanged(c, *m.events.Members)
		}
		if a.replica.groupLacksTarget(status) {
			a.tellMembers()
		}
	}
}

// maxStartPause is the largest number of missed messages between two attempts to start a group.
const maxStartPause = 8
