package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// StaleCommit reports whether a commit that CheckCommit has accepted is stale for a partition: its epoch is
// not the member's current epoch, and the member has not owned the partition ever since that epoch
// (KIP-1251).
func (g *Group) StaleCommit(epoch int32, id, topic string, index int32) bool {
	m := g.Members.Get(id)
	if m == nil || m.Epoch == epoch {
		return false
	}
	since, has := m.since[g.topics[topic].ID][index]
	return !has || epoch < since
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
	answer.Group, answer.State, answer.Epoch = g.ID, g.State().String(), g.GroupEpoch
	answer.AssignmentEpoch, answer.AssignorName = g.TargetEpoch, g.Assignor()
	if g.Size() == 0 {
		answer.AssignmentEpoch = g.GroupEpoch // there is nothing to assign
	}
	for _, id := range g.MemberIDs() {
		m := g.Members.Get(id)
		one := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		one.MemberID, one.MemberEpoch = id, m.Epoch
		one.InstanceID, one.RackID = records.Maybe(m.Instance), records.Maybe(m.Rack)
		one.ClientID, one.ClientHost = m.ClientID, m.ClientHost
		regex := m.regex // the answer outlives this turn
		one.SubscribedTopics, one.SubscribedTopicRegex = m.names, &regex
		one.Assignment = described(m.Assigned.Plus(m.Revoking), topics)
		one.TargetAssignment = described(g.Target.Get(id), topics)
		one.MemberType = describedConsumer
		if m.Classic != nil {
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
