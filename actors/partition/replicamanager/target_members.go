package replicamanager

import (
	"cmp"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// A new leader may have an older image than its predecessor, and must not act on it:
//
//	1 (leads first)                           2 (its image still has the target 2, 3)
//	moves the group from 2, 3 to 1, 2
//	reports the completion                    is elected
//	                                          moves the group back to 2, 3
//	the controller has replica 3 deleted      has no quorum
//
// So a leader changes members only after a read barrier on the metadata log that began in its term. Its image
// is then at least as new as any for which an earlier leader has committed something. One barrier serves all
// groups that wait, and a group that has its target members needs none.
//
// An epoch in the group's own log would save the barrier. But checkpoints, snapshots and witnesses would have
// to store it.

const (
	// barrierTimeout is how long the controller has to answer a read barrier.
	barrierTimeout = 5 * time.Second
	// barrierRetryAfter is the delay before a read barrier that has failed is repeated.
	barrierRetryAfter = 200 * time.Millisecond
)

// retryBarrier is the timer message that repeats a failed read barrier.
type retryBarrier struct{}

// targetMembers returns the target membership of a partition's Raft group. It omits the replicas being
// removed: the group always adds the new replicas before it removes the old ones. validated is the last term
// for which the local replica has passed a read barrier, or 0.
func targetMembers(p image.Partition, validated uint64) group.Want {
	return group.Want{
		Voters: raftIDs(p.Voters()), Preferred: uint64(p.Preferred()),
		Epoch: p.Epoch, Term: cmp.Or(validated, group.NoTerm),
	}
}

// initialTarget returns the target that a replica has without a message.
func initialTarget(replica *partition.Replica) group.Want {
	return group.Want{Voters: replica.Voters, Preferred: replica.Preferred, Term: group.NoTerm}
}

// needsBarrier reports whether the leader on this node has members to change, and may not do so yet.
func needsBarrier(
	p image.Partition, l *partition.Leadership, m *group.MembersChanged, validated uint64,
) bool {
	return currentMembers(l, m) && m.Term != validated &&
		(len(m.Learners) > 0 || !sameReplicas(m.Voters, p.Voters()))
}

// syncGroup takes the next step for a local replica after its assignment, leader or members have changed.
func (rs *reassignments) syncGroup(c *kit.Context, p image.Partition, local *hosted) {
	if want := targetMembers(p, local.validated); !want.Equal(local.want) {
		local.want = want
		local.child.Tell(partition.SetMembers{Want: want})
	}
	m := local.replica.Members()
	if needsBarrier(p, local.replica.Leadership(), m, local.validated) && rs.inBarrier[p.Group] != m.Term {
		rs.nextBarrier[p.Group] = m.Term
		rs.maybeStartBarrier(c)
	}
	rs.maybeComplete(c, p, local)
	if rs.cluster.avoidsLeading(rs.cluster.self) {
		rs.balancer.check(c, p, local.replica)
	}
}

func (rs *reassignments) maybeStartBarrier(c *kit.Context) {
	if rs.inBarrier == nil && len(rs.nextBarrier) > 0 {
		rs.inBarrier, rs.nextBarrier = rs.nextBarrier, map[wal.GroupID]uint64{}
		rs.sendBarrier(c)
	}
}

func (rs *reassignments) sendBarrier(c *kit.Context) {
	rs.cluster.submit(c, controller.ReadBarrier(), barrierTimeout, barrierToken)
}

// onReadBarrier lets the leaders that waited change their members. The image arrives before the reply, unless
// the metadata actor has restarted and the manager has not subscribed again yet.
func (rs *reassignments) onReadBarrier(c *kit.Context, m metadata.Submitted) {
	if m.Err != nil || rs.cluster.image.Version() < m.Version {
		c.Log().Debug().Err(m.Err).Msg("cannot confirm that the replica assignments are current; retrying")
		c.After(barrierRetryAfter, retryBarrier{})
		return
	}
	for id, term := range kit.InOrder(rs.inBarrier) {
		if p, local := rs.actors.assigned(id); local != nil {
			local.validated = term
			rs.syncGroup(c, p, local)
		}
	}
	rs.inBarrier = nil
	rs.maybeStartBarrier(c)
}
