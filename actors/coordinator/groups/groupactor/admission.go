package groupactor

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// These estimates admit a request. The group is measured afterwards; see core.footprint.
const (
	memberBytes    = 1 << 10
	partitionBytes = 120 // for an assigned partition of a KIP-848 group
	taskBytes      = 200 // for a task of a streams group
	// initializingBytes is for a partition of a share group while its state is requested and replicated.
	initializingBytes = 2 << 10
	// usualRequestBytes is the size up to which a member's request is never refused. The subscriptions and
	// assignments of a classic group differ in each rebalance, which must succeed on a full node too.
	usualRequestBytes = 8 << 10
)

// AdmitGroup reports whether the node has room for the group that the request creates, and answers the
// request if not.
func (m Ask) AdmitGroup(settings *Settings) bool {
	empty := core{id: m.Group, settings: settings, classic: new(classic.Group)}
	bytes := int64(capacity.GroupBytes+len(m.Group)) + empty.growth(m.Client, m.Body)
	refusal := settings.Account.Admit(capacity.Groups, capacity.UserOf(m.Group), bytes)
	if refusal != nil {
		m.Answer(refused(m.Body, refusal))
	}
	return refusal == nil
}

// admit reports whether the node has room for what a request adds to the group, and answers the request if
// not.
func (c *core) admit(q queued) bool {
	bytes := c.growth(q.client, q.body)
	if bytes == 0 {
		return true
	}
	if refusal := c.settings.Account.AdmitGrowth(capacity.Groups, capacity.UserOf(c.id), bytes); refusal != nil {
		code, result := refused(q.body, refusal)
		c.answer(q.ticket, code, result)
		return false
	}
	c.size.bytes, c.size.isStale = c.size.bytes+bytes, true
	return true
}

func refused(body any, refusal *protocol.Error) (protocol.Code, any) {
	switch body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return protocol.None, consumer.Refused(refusal)
	case *kmsg.ShareGroupHeartbeatRequest:
		return protocol.None, share.Refused(refusal)
	case *kmsg.StreamsGroupHeartbeatRequest:
		return protocol.None, streams.Refused(refusal)
	case Commit: // Clients do not expect the other code in this response.
		return protocol.InvalidCommitOffsetSize, nil
	}
	return refusal.Code, nil
}

// growth estimates the bytes that a request adds to the group, apart from offsets. It is 0 for a heartbeat
// that is about to leave, or to be rejected for its unknown member.
func (c *core) growth(client classic.Client, body any) int64 {
	switch r := body.(type) {
	case *kmsg.JoinGroupRequest:
		return c.memberGrowth(r.MemberID, r.InstanceID, capacity.SizeOf(client.ID, r))
	case *kmsg.SyncGroupRequest:
		if bytes := capacity.SizeOf(r.GroupAssignment); bytes > max(usualRequestBytes, c.size.bytes) {
			return bytes
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if !c.joinsOrStays(r.MemberID, r.MemberEpoch) {
			return 0
		}
		expression := expressionIn(r)
		bytes := c.memberGrowth(r.MemberID, r.InstanceID, capacity.SizeOf(client.ID, r)) +
			partitionBytes*c.newPartitions(slices.Concat(r.SubscribedTopicNames, c.regexes.matches[expression]))
		if expression != "" && !c.knows(expression) {
			bytes += capacity.RegexpSize(expression)
		}
		return bytes
	case *kmsg.ShareGroupHeartbeatRequest:
		if c.joinsOrStays(r.MemberID, r.MemberEpoch) {
			return c.memberGrowth(r.MemberID, nil, capacity.SizeOf(client.ID, r)) +
				c.initializing(c.newPartitions(r.SubscribedTopicNames))
		}
	case *kmsg.StreamsGroupHeartbeatRequest:
		if c.joinsOrStays(r.MemberID, r.MemberEpoch) {
			return c.memberGrowth(r.MemberID, r.InstanceID, capacity.SizeOf(client.ID, r)) +
				taskBytes*c.newTasks(r.Topology)
		}
	case share.AlterOffsets:
		count, group := int64(0), c.shares()
		for _, at := range r.Partitions {
			if group == nil || !group.Initialized().Has(at.Topic, at.Partition) {
				count++
			}
		}
		return c.initializing(count)
	}
	return 0
}

func (c *core) joinsOrStays(member string, epoch int32) bool {
	return epoch == 0 || epoch > 0 && c.epochBased.group != nil && c.epochBased.group.HasMember(member)
}

// memberGrowth returns what a request of so many bytes adds to its member.
func (c *core) memberGrowth(id string, instance *string, bytes int64) int64 {
	var held int64
	switch group := c.epochBased.group; {
	case group == nil:
		held = c.classic.MemberBytes(id, instance)
	case bytes <= memberBytes && group.HasMember(id): // This is the usual heartbeat.
		return 0
	default:
		held = group.MemberBytes(id, instance)
	}
	c.size.isStale = true
	switch {
	case held == 0:
		return memberBytes + bytes
	case bytes <= usualRequestBytes:
		return 0
	}
	return max(bytes-held, 0)
}

// newPartitions counts the partitions of those topics that the group does not read yet.
func (c *core) newPartitions(names []string) (count int64) {
	if len(names) == 0 {
		return 0
	}
	current, known := c.settings.Image(), map[string]bool{}
	for _, name := range c.consumedTopics() {
		known[name] = true
	}
	for _, name := range names {
		if topic := current.Topic(name); topic != nil && !known[name] {
			known[name], count = true, count+int64(len(topic.Partitions))
		}
	}
	return count
}

// newTasks estimates the tasks of a topology, which only the first member of a group sets.
func (c *core) newTasks(topology *records.Topology) (count int64) {
	if topology == nil || !c.empty() {
		return 0
	}
	for i := range topology.Subtopologies {
		sub, tasks := &topology.Subtopologies[i], int32(0)
		for _, name := range sub.SourceTopics {
			topic, _ := c.topics().Topic(name)
			tasks = max(tasks, topic.Partitions)
		}
		for _, source := range sub.RepartitionSourceTopics {
			topic, _ := c.topics().Topic(source.Topic)
			tasks = max(tasks, topic.Partitions)
		}
		count += int64(tasks)
	}
	return count
}

// initializing returns the bytes of so many partitions whose share state is being created.
func (c *core) initializing(partitions int64) int64 {
	return partitions * int64(initializingBytes+len(c.id))
}

// upcomingBytes returns the memory that admitted requests are going to take, and that no measurement shows
// yet. Without it, a burst of new groups would be admitted before the first of them counts.
func (c *core) upcomingBytes() int64 {
	switch group := c.epochBased.group.(type) {
	case shareGroup:
		return c.initializing(int64(group.Initializing().Len()))
	case streamsGroup:
		return taskBytes * group.UnassignedTasks()
	}
	return 0
}
