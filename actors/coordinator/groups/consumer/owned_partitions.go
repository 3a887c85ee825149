package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// ownedPartitions holds the partitions that a member has reported as owned.
//
// A member keeps sending heartbeats while it applies a new assignment. A partition that is missing from its
// report may therefore be revoked, or may not be applied yet:
//
//  1. The member is assigned a partition and starts to apply the assignment.
//  2. The target changes, and the member is told to revoke the partition.
//  3. After an error the member sends a full report, which lacks the partition.
//  4. The member finishes step 1 and consumes the partition.
//
// So the coordinator revokes only partitions that the member has acknowledged by reporting them, which it
// does as soon as it has applied the assignment. After that, a partition that is missing from a report has
// been revoked.
//
// The reports are not in the log. If a new coordinator needs a member's report, it fails one heartbeat with a
// retriable error, after which the member sends all fields.
type ownedPartitions struct {
	owned records.Partitions // reported by this request; nil if omitted
	idle  bool               // the member is joining, so it is not applying an assignment
	acked records.Partitions // assigned partitions that it has reported, now or earlier
}

// reports is what the coordinator remembers of a member's heartbeats. It is not in the log.
type reports struct {
	acked      records.Partitions // assigned partitions that the member has reported as owned
	unreported bool               // the member was loaded from the log and has not reported since
	assumed    bool               // acked is a guess, until the requested report arrives
	resend     bool               // the member may have missed its assignment, so responses repeat it
}

// mayOwnAny reports whether the member may still own one of the given partitions.
func (s ownedPartitions) mayOwnAny(some records.Partitions) bool {
	return s.owned == nil && len(some) > 0 || s.owned.And(some).Len() > 0
}

// recordOwned returns the partitions that a member reports in a heartbeat, and remembers them.
func (g *Group) recordOwned(r *kmsg.ConsumerGroupHeartbeatRequest, m *member) ownedPartitions {
	known, owned := g.Reports(m.ID), ownedBy(r.Topics)
	switch {
	case r.MemberEpoch == 0:
		known.acked = nil
	case owned != nil && known.assumed:
		known.acked = owned
	case owned != nil:
		known.acked = known.acked.Plus(owned)
	}
	if r.MemberEpoch == 0 || owned != nil {
		known.unreported, known.assumed = false, false
	}
	// This heartbeat may complete a revocation and assign the same partition again. The member then has to
	// report that partition again, so partitions pending revocation are forgotten here.
	known.acked = known.acked.And(m.Assigned)
	return ownedPartitions{owned: owned, idle: r.MemberEpoch == 0, acked: known.acked}
}

// needsFullReport reports whether a member must send its owned partitions before any can be revoked. A member
// is asked only once. If it still omits them, it is assumed to own its whole assignment.
func (g *Group) needsFullReport(r *kmsg.ConsumerGroupHeartbeatRequest, m *member) bool {
	known := g.Reports(m.ID)
	if !known.unreported || r.MemberEpoch == 0 || r.Topics != nil ||
		len(g.unacknowledged(m, known.acked)) == 0 {
		return false
	}
	known.unreported, known.assumed = false, true
	known.acked = m.Assigned
	return true
}

// unacknowledged returns the partitions that a member has to revoke but has not reported. Partitions of
// deleted topics, and of topics that its regular expression may not match, are ignored: the member may never
// have found them.
func (g *Group) unacknowledged(m *member, acked records.Partitions) records.Partitions {
	missing := m.Assigned.Minus(g.Target.Get(m.ID)).Minus(acked)
	return missing.Keep(func(topic records.TopicID, _ int32) bool {
		name, read := g.topicName(topic)
		return read && !g.forbids(m, name)
	})
}

// reads reports whether a topic exists that some member reads.
func (g *Group) reads(id records.TopicID) bool {
	_, read := g.topicName(id)
	return read
}

// topicName returns the name of a topic that some member reads, or false for any other topic.
func (g *Group) topicName(id records.TopicID) (string, bool) {
	for _, topic := range g.topics {
		if topic.ID == id {
			return topic.Name, true
		}
	}
	return "", false
}
