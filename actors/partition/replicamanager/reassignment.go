package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// completeAfter is the delay before the completion of a reassignment is reported to the controller again.
const completeAfter = time.Second

// reassignments passes the target members to the local replicas, and reports to the controller when a group
// that this node leads has them. A group has at most one report under way.
type reassignments struct {
	cluster    *clusterView
	actors     *replicaActors
	balancer   *leaderBalancer
	witnesses  *witnesses
	completing map[wal.GroupID]removalReport
	// These have the groups whose leaders wait for a read barrier, with their terms.
	inBarrier   map[wal.GroupID]uint64 // terms that began before the running barrier; nil if none runs
	nextBarrier map[wal.GroupID]uint64
}

// raftIDs converts replica ids to Raft node ids.
func raftIDs(replicas []image.ReplicaID) []uint64 {
	ids := make([]uint64, 0, len(replicas))
	for _, replica := range replicas {
		ids = append(ids, uint64(replica))
	}
	return ids
}

// currentMembers reports whether m is from the term in which this node leads the group now.
func currentMembers(l *partition.Leadership, m *group.MembersChanged) bool {
	return l.Ready && m != nil && m.Term == uint64(l.Epoch)
}

// settled reports whether the leader on this node knows the assignment p, and is not changing members.
func settled(p image.Partition, l *partition.Leadership, m *group.MembersChanged) bool {
	return currentMembers(l, m) && !m.Changing && m.Epoch == p.Epoch
}

// reassigned reports whether the group of a partition has exactly the members that its reassignment aims
// at, as the leader on this node knows.
func reassigned(p image.Partition, l *partition.Leadership, m *group.MembersChanged) bool {
	return p.Reassigning() && settled(p, l, m) && len(group.WithoutWitnesses(m.Learners)) == 0 &&
		sameReplicas(group.WithoutWitnesses(m.Voters), p.Target())
}

// sameReplicas reports whether two lists without duplicates have the same replicas, in any order.
func sameReplicas(ids []uint64, replicas []image.ReplicaID) bool {
	missing := func(id image.ReplicaID) bool { return !slices.Contains(ids, uint64(id)) }
	return len(ids) == len(replicas) && !slices.ContainsFunc(replicas, missing)
}

// removalReport is a leader's finding that replicas have left its group, and may be deleted.
type removalReport struct {
	completion *controller.CompleteReassignment // nil unless a reassignment is complete
	witnesses  []image.ReplicaID                // the dismissed witnesses that have left
}

// removalsOf returns what the leader on this node has to report about a partition.
func removalsOf(
	topic image.TopicID, p image.Partition, l *partition.Leadership, m *group.MembersChanged,
) (report removalReport) {
	if !settled(p, l, m) {
		return report
	}
	if reassigned(p, l, m) {
		report.completion = &controller.CompleteReassignment{
			ID: topic, Partition: p.Index, Target: p.Target(), Epoch: p.Epoch,
		}
	}
	for _, id := range p.Dismissed {
		if !slices.Contains(m.Voters, uint64(id)) && !slices.Contains(m.Learners, uint64(id)) {
			report.witnesses = append(report.witnesses, id)
		}
	}
	return report
}

// maybeComplete starts reporting to the controller that a reassignment is complete, or that dismissed
// witnesses have left. The group's leader repeats the report until the image reflects it, so the reassignment
// completes even if the controller or the leader changes.
//
// The report deletes the removed replicas, so a quorum must first confirm that this node still leads. A
// deposed leader that has not noticed still sees the membership from before a reassignment. If that
// reassignment is cancelled, the stale membership equals the target, although the group may consist only of
// the other replicas by now.
func (rs *reassignments) maybeComplete(c *kit.Context, p image.Partition, local *hosted) {
	if _, told := rs.completing[p.Group]; told {
		return
	}
	l := local.replica.Leadership()
	report := removalsOf(local.replica.TopicID, p, l, local.replica.Members())
	if report.completion == nil && (report.witnesses == nil || slices.Equal(report.witnesses, local.released)) {
		return
	}
	rs.completing[p.Group] = report
	group.Call(local.replica.Core, 0, group.Propose{
		Request: group.Confirm{Term: uint64(l.Epoch)}, Group: p.Group,
		ReplyTo: c.Self(), Token: confirmToken | uint64(p.Group),
	})
}

// onConfirmed tells the controller, unless the leadership or the members have changed meanwhile. The next
// witness check reports the witnesses, in one request for each topic.
func (rs *reassignments) onConfirmed(c *kit.Context, m group.Proposed) {
	id := wal.GroupID(m.Token &^ confirmToken)
	report := rs.completing[id]
	_, local := rs.actors.assigned(id)
	if m.Err != nil || local == nil {
		c.After(completeAfter, complete{group: id})
		return
	}
	if len(report.witnesses) > 0 {
		local.released = report.witnesses
		rs.witnesses.scheduleCheck(c)
	}
	if report.completion == nil || !rs.ended(id) {
		rs.onComplete(c, id)
		return
	}
	rs.cluster.submit(c, *report.completion, 0, uint64(id))
}

// onCompleted schedules another check if the controller did not record the completion, or if the next
// reassignment has finished meanwhile.
func (rs *reassignments) onCompleted(c *kit.Context, m metadata.Submitted) {
	id := wal.GroupID(m.Token)
	if m.Err != nil {
		c.Log().Debug().Err(m.Err).Uint64("group", m.Token).
			Msg("cannot record the end of a reassignment yet; retrying")
	} else if !rs.ended(id) {
		rs.onComplete(c, id)
		return
	}
	c.After(completeAfter, complete{group: id})
}

// ended reports whether a group that this node leads has finished a reassignment that the image still
// shows.
func (rs *reassignments) ended(id wal.GroupID) bool {
	p, local := rs.actors.assigned(id)
	return local != nil && reassigned(p, local.replica.Leadership(), local.replica.Members())
}

// onComplete ends a report, and starts the next one if there is something to report.
func (rs *reassignments) onComplete(c *kit.Context, id wal.GroupID) {
	delete(rs.completing, id)
	if p, local := rs.actors.assigned(id); local != nil {
		rs.maybeComplete(c, p, local)
	}
}
