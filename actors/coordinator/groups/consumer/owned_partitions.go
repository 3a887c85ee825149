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

// mayOwnAny reports whether the member may still own one of the given partitions.
func (s ownedPartitions) mayOwnAny(some records.Partitions) bool {
	return s.owned == nil && len(some) > 0 || s.owned.And(some).Len() > 0
}

// recordOwned returns the partitions that a member reports in a heartbeat, and remembers them.
func (g *Group) recordOwned(r *kmsg.ConsumerGroupHeartbeatRequest, m *member) ownedPartitions {
	timers, owned := g.timersOf(m.id), ownedBy(r.Topics)
	switch {
	case r.MemberEpoch == 0:
		timers.acked = nil
	case owned != nil && timers.assumed:
		timers.acked = owned
	case owned != nil:
		timers.acked = timers.acked.Plus(owned)
	}
	if r.MemberEpoch == 0 || owned != nil {
		timers.unreported, timers.assumed = false, false
	}
	// This heartbeat may complete a revocation and assign the same partition again. The member then has to
	// report that partition again, so partitions pending revocation are forgotten here.
	timers.acked = timers.acked.And(m.assigned)
	return ownedPartitions{owned: owned, idle: r.MemberEpoch == 0, acked: timers.acked}
}

// needsFullReport reports whether a member must send its owned partitions before any can be revoked. A member
// is asked only once. If it still omits them, it is assumed to own its whole assignment.
func (g *Group) needsFullReport(r *kmsg.ConsumerGroupHeartbeatRequest, m *member) bool {
	timers := g.timersOf(m.id)
	if !timers.unreported || r.MemberEpoch == 0 || r.Topics != nil ||
		len(g.unacknowledged(m, timers.acked)) == 0 {
		return false
	}
	timers.unreported, timers.assumed = false, true
	timers.acked = m.assigned
	return true
}

// unacknowledged returns the partitions that a member has to revoke but has not reported. Partitions of
// deleted topics, and of topics that its regular expression may not match, are ignored: the member may never
// have found them.
func (g *Group) unacknowledged(m *member, acked records.Partitions) records.Partitions {
	missing := m.assigned.Minus(g.target[m.id]).Minus(acked)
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
