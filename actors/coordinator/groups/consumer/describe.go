package consumer

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// CheckCommit reports whether offsets may be committed for a member, or without one (epoch below 0) while the
// group is empty. version is the OffsetCommit version, or math.MaxInt16 for a transactional commit. An epoch
// older than that of the member is accepted here, but see StaleCommit.
func (g *Group) CheckCommit(epoch int32, id string, version int16) protocol.Code {
	if epoch < 0 && len(g.members) == 0 {
		return protocol.None
	}
	m := g.members[id]
	switch {
	case m == nil:
		return protocol.UnknownMemberID
	case m.classic != nil && epoch != m.epoch:
		return protocol.IllegalGeneration
	case m.classic != nil:
		return protocol.None
	}
	return membership.CheckCommit(m.epoch, epoch, version)
}

// StaleCommit reports whether a commit that CheckCommit has accepted is stale for a partition: its epoch is
// not the member's current epoch, and the member has not owned the partition ever since that epoch
// (KIP-1251).
func (g *Group) StaleCommit(epoch int32, id, topic string, index int32) bool {
	m := g.members[id]
	if m == nil || m.epoch == epoch {
		return false
	}
	since, has := m.since[g.topics[topic].ID][index]
	return !has || epoch < since
}

// CheckFetch validates the member id and epoch of an OffsetFetch. A request without a member (no id and a
// negative epoch) is always allowed.
func (g *Group) CheckFetch(epoch int32, id *string) protocol.Code {
	if id == nil && epoch < 0 {
		return protocol.None
	}
	m := g.members[records.OrEmpty(id)]
	switch {
	case m == nil:
		return protocol.UnknownMemberID
	case m.epoch == epoch:
		return protocol.None
	case m.classic != nil:
		return protocol.IllegalGeneration
	}
	return protocol.StaleMemberEpoch
}

// The values of MemberType in a ConsumerGroupDescribe response.
const (
	describedClassic  = 0
	describedConsumer = 1
)

// Describe returns the group as ConsumerGroupDescribe shows it. Partitions that a member has yet to revoke
// are shown as its own, since nobody else has them.
func (g *Group) Describe(topics Topics) kmsg.ConsumerGroupDescribeResponseGroup {
	answer := kmsg.NewConsumerGroupDescribeResponseGroup()
	answer.Group, answer.State, answer.Epoch = g.id, g.State().String(), g.epoch
	answer.AssignmentEpoch, answer.AssignorName = g.targetEpoch, g.Assignor()
	if len(g.members) == 0 {
		answer.AssignmentEpoch = g.epoch // there is nothing to assign
	}
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		m := g.members[id]
		one := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		one.MemberID, one.MemberEpoch = id, m.epoch
		one.InstanceID, one.RackID = records.Maybe(m.instance), records.Maybe(m.rack)
		one.ClientID, one.ClientHost = m.client.ID, m.client.Host
		regex := m.regex // the answer outlives this turn
		one.SubscribedTopics, one.SubscribedTopicRegex = m.names, &regex
		one.Assignment = described(m.assigned.Plus(m.revoking), topics)
		one.TargetAssignment = described(g.target[id], topics)
		one.MemberType = describedConsumer
		if m.classic != nil {
			one.MemberType = describedClassic
		}
		answer.Members = append(answer.Members, one)
	}
	return answer
}

func described(p records.Partitions, topics Topics) kmsg.Assignment {
	assignment := kmsg.NewAssignment()
	for _, id := range p.Topics() {
		topic, exists := topics.TopicByID(id)
		if !exists {
			continue
		}
		one := kmsg.NewAssignmentTopicPartition()
		one.TopicID, one.Topic, one.Partitions = id, topic.Name, p[id]
		assignment.TopicPartitions = append(assignment.TopicPartitions, one)
	}
	return assignment
}
