package upgrade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// member sends the next heartbeat of a member of a group, and returns an error if the coordinator refuses it.
type member func(context.Context, *kgo.Client) error

// heartbeat returns the member that sends a request. The function code finds the error code in the response.
func heartbeat[Response kmsg.Response](group string, request kmsg.Request, code func(Response) int16) member {
	return func(ctx context.Context, client *kgo.Client) error {
		answer, err := askCoordinator[Response](ctx, client, group, request)
		if err == nil {
			err = kerr.ErrorForCode(code(answer))
		}
		if err != nil {
			return fmt.Errorf("heartbeat in group %s: %w", group, err)
		}
		return nil
	}
}

func (d *description) addGroups(ctx context.Context) error {
	types := map[string]string{} // by the name of the group
	for _, shard := range d.client.RequestSharded(ctx, kmsg.NewPtrListGroupsRequest()) {
		if shard.Err != nil {
			return shard.Err
		}
		answer := shard.Resp.(*kmsg.ListGroupsResponse)
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return fmt.Errorf("list groups: %w", err)
		}
		for _, group := range answer.Groups {
			types[group.Group] = group.GroupType
		}
	}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		var err error
		switch types[name] {
		case "classic":
			err = errors.Join(d.addClassicGroup(ctx, name), d.addOffsets(ctx, name))
		case "consumer":
			err = errors.Join(d.addConsumerGroup(ctx, name), d.addOffsets(ctx, name))
		case "streams":
			err = errors.Join(d.addStreamsGroup(ctx, name), d.addOffsets(ctx, name))
		case "share":
			err = errors.Join(d.addShareGroup(ctx, name), d.addShareOffsets(ctx, name))
		default:
			err = fmt.Errorf("unknown type %q", types[name])
		}
		if err := errors.Join(err, d.addConfigsOf(ctx, kmsg.ConfigResourceTypeGroupConfig, name)); err != nil {
			return fmt.Errorf("group %s: %w", name, err)
		}
	}
	return nil
}

func (d *description) addClassicGroup(ctx context.Context, name string) error {
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.Groups = []string{name}
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	group := answer.Groups[0]
	d.line("group %s %s %q, %d members", name, group.State, group.ProtocolType, len(group.Members))
	for _, m := range group.Members {
		d.line("  member %s, instance %s, client %s at %s: %s %x, assigned %x", m.MemberID, orNone(m.InstanceID),
			m.ClientID, m.ClientHost, group.Protocol, m.ProtocolMetadata, m.MemberAssignment)
		beat := kmsg.NewPtrHeartbeatRequest()
		beat.Group, beat.MemberID, beat.InstanceID, beat.Generation = name, m.MemberID, m.InstanceID, classicGeneration
		d.members = append(d.members, heartbeat(name, beat, func(r *kmsg.HeartbeatResponse) int16 { return r.ErrorCode }))
	}
	return kerr.ErrorForCode(group.ErrorCode)
}

func (d *description) addConsumerGroup(ctx context.Context, name string) error {
	request := kmsg.NewPtrConsumerGroupDescribeRequest()
	request.Groups = []string{name}
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	group := answer.Groups[0]
	d.line("consumer group %s %s, epoch %d, assignment epoch %d, assignor %q", name, group.State, group.Epoch,
		group.AssignmentEpoch, group.AssignorName)
	for _, m := range group.Members {
		d.line("  member %s, epoch %d, rack %s, client %s at %s: %q", m.MemberID, m.MemberEpoch, orNone(m.RackID),
			m.ClientID, m.ClientHost, m.SubscribedTopics)
		for _, topic := range m.Assignment.TopicPartitions {
			d.line("    assigned %s %d", topic.Topic, topic.Partitions)
		}
		for _, topic := range m.TargetAssignment.TopicPartitions {
			d.line("    target %s %d", topic.Topic, topic.Partitions)
		}
		beat := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		beat.Group, beat.MemberID, beat.MemberEpoch = name, m.MemberID, m.MemberEpoch
		d.members = append(d.members,
			heartbeat(name, beat, func(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode }))
	}
	return kerr.ErrorForCode(group.ErrorCode)
}

func (d *description) addStreamsGroup(ctx context.Context, name string) error {
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Groups = []string{name}
	answer, err := askCoordinator[*kmsg.StreamsGroupDescribeResponse](ctx, d.client, name, request)
	if err != nil {
		return err
	}
	group := answer.Groups[0]
	d.line("streams group %s %s, epoch %d, assignment epoch %d", name, group.State, group.Epoch, group.AssignmentEpoch)
	if group.Topology != nil {
		for _, part := range group.Topology.Subtopologies {
			d.line("  subtopology %s of epoch %d reads %q", part.SubtopologyID, group.Topology.Epoch, part.SourceTopics)
		}
	}
	for _, m := range group.Members {
		d.line("  member %s, epoch %d, process %s, client %s at %s", m.MemberID, m.MemberEpoch, m.ProcessID,
			m.ClientID, m.ClientHost)
		for _, tasks := range m.Assignment.ActiveTasks {
			d.line("    assigned %s %d", tasks.SubtopologyID, tasks.Partitions)
		}
		for _, tasks := range m.TargetAssignment.ActiveTasks {
			d.line("    target %s %d", tasks.SubtopologyID, tasks.Partitions)
		}
		beat := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		// A coordinator that has just loaded the group wants to hear which tasks the member has.
		beat.ActiveTasks, beat.StandbyTasks, beat.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		for _, tasks := range m.Assignment.ActiveTasks {
			beat.ActiveTasks = append(beat.ActiveTasks,
				kmsg.TaskIDs{SubtopologyID: tasks.SubtopologyID, Partitions: tasks.Partitions})
		}
		beat.Group, beat.MemberID, beat.MemberEpoch = name, m.MemberID, m.MemberEpoch
		d.members = append(d.members,
			heartbeat(name, beat, func(r *kmsg.StreamsGroupHeartbeatResponse) int16 { return r.ErrorCode }))
	}
	return kerr.ErrorForCode(group.ErrorCode)
}

func (d *description) addShareGroup(ctx context.Context, name string) error {
	request := kmsg.NewPtrShareGroupDescribeRequest()
	request.GroupIDs = []string{name}
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	group := answer.Groups[0]
	d.line("share group %s %s, epoch %d, assignment epoch %d", name, group.GroupState, group.GroupEpoch,
		group.AssignmentEpoch)
	for _, m := range group.Members {
		d.line("  member %s, epoch %d, client %s at %s: %q", m.MemberID, m.MemberEpoch, m.ClientID, m.ClientHost,
			m.SubscribedTopicNames)
		for _, topic := range m.Assignment.TopicPartitions {
			d.line("    assigned %s %d", topic.Topic, topic.Partitions)
		}
		beat := kmsg.NewPtrShareGroupHeartbeatRequest()
		beat.GroupID, beat.MemberID, beat.MemberEpoch = name, m.MemberID, m.MemberEpoch
		d.members = append(d.members,
			heartbeat(name, beat, func(r *kmsg.ShareGroupHeartbeatResponse) int16 { return r.ErrorCode }))
	}
	return kerr.ErrorForCode(group.ErrorCode)
}

func (d *description) addOffsets(ctx context.Context, name string) error {
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group = name
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group, request.Groups = name, []kmsg.OffsetFetchRequestGroup{group}
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	var lines []string
	for _, topic := range answer.Groups[0].Topics {
		for _, p := range topic.Partitions {
			lines = append(lines, fmt.Sprintf("  offset of %s-%d: %d, epoch %d, %q", topic.Topic, p.Partition,
				p.Offset, p.LeaderEpoch, *p.Metadata))
		}
	}
	d.sorted(lines)
	return kerr.ErrorForCode(answer.Groups[0].ErrorCode)
}

func (d *description) addShareOffsets(ctx context.Context, name string) error {
	group := kmsg.NewDescribeShareGroupOffsetsRequestGroup()
	group.GroupID = name
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = append(request.Groups, group)
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	for _, topic := range answer.Groups[0].Topics {
		for _, p := range topic.Partitions {
			d.line("  start of %s-%d: %d, lag %d", topic.Topic, p.Partition, p.StartOffset, p.Lag)
			err := errors.Join(kerr.ErrorForCode(p.ErrorCode), d.addShareState(ctx, name, topic.TopicID, p.Partition))
			if err != nil {
				return err
			}
		}
	}
	return kerr.ErrorForCode(answer.Groups[0].ErrorCode)
}

// addShareState adds the states and delivery counts of the records after the start offset of a share group.
func (d *description) addShareState(ctx context.Context, group string, topicID [16]byte, partition int32) error {
	at := slices.IndexFunc(d.topics, func(t kmsg.MetadataResponseTopic) bool { return t.TopicID == topicID })
	if at < 0 {
		return fmt.Errorf("no topic has the id %x", topicID)
	}
	leader := d.topics[at].Partitions[partition]
	request := kmsg.NewPtrReadShareGroupStateRequest()
	request.GroupID = group
	request.Topics = []kmsg.ReadShareGroupStateRequestTopic{{
		TopicID:    topicID,
		Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{Partition: partition, LeaderEpoch: leader.LeaderEpoch}},
	}}
	answer, err := ask[*kmsg.ReadShareGroupStateResponse](ctx, d.client, leader.Leader, request)
	if err != nil {
		return err
	}
	state := answer.Topics[0].Partitions[0]
	for _, run := range state.StateBatches {
		d.line("    records %d-%d: state %d, %d deliveries", run.FirstOffset, run.LastOffset, run.DeliveryState,
			run.DeliveryCount)
	}
	return kerr.ErrorForCode(state.ErrorCode)
}

func orNone(text *string) string {
	if text == nil {
		return "none"
	}
	return *text
}
