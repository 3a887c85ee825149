package streams

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/sticky"
)

// StaleCommit reports whether a commit that CheckCommit has accepted is stale for a partition: its epoch is
// not the member's current epoch, and the member has not owned the partition's task ever since that epoch.
func (g *Group) StaleCommit(epoch int32, id, topic string, index int32) bool {
	m := g.Members.Get(id)
	if m == nil || m.Epoch == epoch {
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
	return g.Size() > 0 && g.topology != nil && slices.ContainsFunc(g.topology.Subtopologies,
		func(s kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) bool {
			return slices.Contains(sourcesOf(&s), topic)
		})
}

// ConsumedTopics returns the source topics of the topology while the group has members.
func (g *Group) ConsumedTopics() (names []string) {
	if g.Size() == 0 || g.topology == nil {
		return nil
	}
	for i := range g.topology.Subtopologies {
		names = append(names, sourcesOf(&g.topology.Subtopologies[i])...)
	}
	return names
}

// Describe asks for the group as Group.Describe returns it.
type Describe struct{}

// Describe returns the group as StreamsGroupDescribe shows it. Tasks that a member has yet to revoke are
// shown as its own, since nobody else has them. Internal topics have the partitions that they need here.
func (g *Group) Describe(topics Topics) kmsg.StreamsGroupDescribeResponseGroup {
	answer := kmsg.NewStreamsGroupDescribeResponseGroup()
	assignor := sticky.Name
	answer.Group, answer.State, answer.Epoch = g.ID, g.State().String(), g.GroupEpoch
	answer.AssignmentEpoch, answer.AssignorName = g.TargetEpoch, &assignor
	if g.topology != nil {
		answer.Topology = g.describedTopology(topics)
	}
	for _, id := range g.MemberIDs() {
		answer.Members = append(answer.Members, g.describedMember(g.Members.Get(id)))
	}
	return answer
}

func (g *Group) describedMember(m *member) kmsg.StreamsGroupDescribeResponseGroupMember {
	one := kmsg.NewStreamsGroupDescribeResponseGroupMember()
	one.MemberID, one.MemberEpoch = m.ID, m.Epoch
	one.InstanceID, one.RackID = records.Maybe(m.Instance), records.Maybe(m.Rack)
	one.ClientID, one.ClientHost = m.ClientID, m.ClientHost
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
	known := g.Reports(m.ID)
	one.TaskOffsets, one.TaskEndOffsets = described(known.offsets), described(known.ends)
	one.Assignment = assignment(m.Assigned.Plus(m.Revoking))
	one.TargetAssignment = assignment(g.Target.Get(m.ID))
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
