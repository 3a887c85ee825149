package streams

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/sticky"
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
	if m == nil {
		return protocol.UnknownMemberID
	}
	return membership.CheckCommit(m.epoch, epoch, version)
}

// StaleCommit reports whether a commit that CheckCommit has accepted is stale for a partition: its epoch is
// not the member's current epoch, and the member has not owned the partition's task ever since that epoch.
func (g *Group) StaleCommit(epoch int32, id, topic string, index int32) bool {
	m := g.members[id]
	if m == nil || m.epoch == epoch {
		return false
	}
	since, has := m.since[records.Task{Subtopology: g.readerOf(topic), Partition: index}]
	return !has || epoch < since
}

// readerOf returns the subtopology that reads a topic.
func (g *Group) readerOf(topic string) string {
	if g.topology != nil {
		for i := range g.topology.Subtopologies {
			if s := &g.topology.Subtopologies[i]; slices.Contains(sourcesOf(s), topic) {
				return s.SubtopologyID
			}
		}
	}
	return ""
}

// SubscribesTo reports whether the members read a topic.
func (g *Group) SubscribesTo(topic string) bool {
	return len(g.members) > 0 && g.topology != nil && slices.ContainsFunc(g.topology.Subtopologies,
		func(s kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) bool {
			return slices.Contains(sourcesOf(&s), topic)
		})
}

// ConsumedTopics returns the source topics of the topology while the group has members.
func (g *Group) ConsumedTopics() (names []string) {
	if len(g.members) == 0 || g.topology == nil {
		return nil
	}
	for i := range g.topology.Subtopologies {
		names = append(names, sourcesOf(&g.topology.Subtopologies[i])...)
	}
	return names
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
	}
	return protocol.StaleMemberEpoch
}

// Describe asks for the group as Group.Describe returns it.
type Describe struct{}

// Describe returns the group as StreamsGroupDescribe shows it. Tasks that a member has yet to revoke are
// shown as its own, since nobody else has them. Internal topics have the partitions that they need here.
func (g *Group) Describe(topics Topics) kmsg.StreamsGroupDescribeResponseGroup {
	answer := kmsg.NewStreamsGroupDescribeResponseGroup()
	assignor := sticky.Name
	answer.Group, answer.State, answer.Epoch = g.id, g.State().String(), g.epoch
	answer.AssignmentEpoch, answer.AssignorName = g.targetEpoch, &assignor
	if g.topology != nil {
		answer.Topology = g.describedTopology(topics)
	}
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		answer.Members = append(answer.Members, g.describedMember(g.members[id]))
	}
	return answer
}

func (g *Group) describedMember(m *member) kmsg.StreamsGroupDescribeResponseGroupMember {
	one := kmsg.NewStreamsGroupDescribeResponseGroupMember()
	one.MemberID, one.MemberEpoch = m.id, m.epoch
	one.InstanceID, one.RackID = records.Maybe(m.instance), records.Maybe(m.rack)
	one.ClientID, one.ClientHost = m.client.ID, m.client.Host
	one.TopologyEpoch, one.ProcessID = m.topology, m.process
	if m.endpoint != nil {
		one.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{
			Host: m.endpoint.Host, Port: m.endpoint.Port,
		}
	}
	for _, key := range slices.Sorted(maps.Keys(m.tags)) {
		one.ClientTags = append(one.ClientTags,
			kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: key, Value: m.tags[key]})
	}
	known := g.volatileOf(m.id)
	one.TaskOffsets, one.TaskEndOffsets = described(known.offsets), described(known.ends)
	one.Assignment, one.TargetAssignment = assignment(m.assigned.Plus(m.revoking)), assignment(g.target[m.id])
	return one
}

func described(offsets map[records.Task]int64) []kmsg.TaskOffset {
	var list []kmsg.TaskOffset
	for _, t := range slices.SortedFunc(maps.Keys(offsets), records.Task.Compare) {
		one := kmsg.TaskOffset{SubtopologyID: t.Subtopology, Partition: t.Partition, Offset: offsets[t]}
		list = append(list, one)
	}
	return list
}

func assignment(tasks records.Roles) kmsg.StreamsAssignment {
	return kmsg.StreamsAssignment{
		ActiveTasks: taskIDs(tasks.Active), StandbyTasks: taskIDs(tasks.Standby),
		WarmupTasks: taskIDs(tasks.Warmup),
	}
}

// describedTopology returns the topology; once its topics are there, with their numbers of partitions.
func (g *Group) describedTopology(topics Topics) *kmsg.StreamsGroupDescribeResponseGroupTopology {
	shown := func(infos []kmsg.TopicInfo) []kmsg.TopicInfo {
		list := slices.Clone(infos)
		for i := range list {
			if topic, exists := topics.Topic(list[i].Topic); exists {
				list[i].NumPartitions = topic.Partitions
			}
		}
		return list
	}
	answer := kmsg.NewStreamsGroupDescribeResponseGroupTopology()
	answer.Epoch = g.topology.Epoch
	for i := range g.topology.Subtopologies {
		s := &g.topology.Subtopologies[i]
		one := kmsg.NewStreamsGroupDescribeResponseGroupTopologySubtopology()
		one.SubtopologyID, one.SourceTopics = s.SubtopologyID, s.SourceTopics
		one.RepartitionSinkTopics = s.RepartitionSinkTopics
		one.StateChangelogTopics = shown(s.StateChangelogTopics)
		one.RepartitionSourceTopics = shown(s.RepartitionSourceTopics)
		answer.Subtopologies = append(answer.Subtopologies, one)
	}
	return &answer
}
