package upgrade

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// addOffsets adds groups without members: some that only commit offsets, and one whose member has left.
func (f *filler) addOffsets() error {
	admin := kadm.NewClient(f.client)
	for _, group := range []string{"readers-0", "readers-1"} { // They have different partitions of the offsets topic.
		for i := range int64(checkpointed) {
			var offsets kadm.Offsets
			for p := range int32(2) {
				offsets.Add(kadm.Offset{Topic: "copied", Partition: p, At: 18 + i%10, LeaderEpoch: -1, Metadata: "half way"})
			}
			offsets.Add(kadm.Offset{Topic: tiered, At: i, LeaderEpoch: -1})
			if err := admin.CommitAllOffsets(f.ctx, group, offsets); err != nil {
				return fmt.Errorf("commit offsets: %w", err)
			}
		}
	}
	member, err := f.endpoint.connect(kgo.ConsumerGroup("members"), kgo.ConsumeTopics("pairs"))
	if err != nil {
		return err
	}
	defer member.Close()
	if err := member.PollFetches(f.ctx).Err(); err != nil {
		return err
	}
	return member.CommitUncommittedOffsets(f.ctx)
}

// queue is the topic that the groups with members read. It has tiered storage, so that their offsets survive a
// restore.
const queue = "queue"

// addMembers adds a group of each protocol, with a member that has its assignment and never leaves. It sends the
// requests itself, because a client would leave its group or change it later.
func (f *filler) addMembers() error {
	err := f.create(queue, 1, 3, kept("remote.storage.enable", "true", "internal.segment.bytes", "4096"))
	if err != nil {
		return err
	}
	if err := f.write(f.client, queue, 1, 10, checkpointed); err != nil {
		return err
	}
	return errors.Join(f.joinClassic(), f.joinConsumer(), f.joinStreams(), f.joinShare(), f.acknowledge())
}

// classicGeneration is the generation of the classic group, which DescribeGroups does not report.
const classicGeneration = 1

func (f *filler) joinClassic() error {
	const group = "classic"
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{queue}}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.InstanceID, join.ProtocolType = group, new("static"), "consumer"
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 600_000, 600_000
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	joined, err := join.RequestWith(f.ctx, f.client)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(joined.ErrorCode); err != nil {
		return fmt.Errorf("join the classic group: %w", err)
	}
	assignment := kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: queue, Partitions: []int32{0}}},
	}
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.Generation, sync.MemberID = group, classicGeneration, joined.MemberID
	sync.InstanceID, sync.ProtocolType, sync.Protocol = join.InstanceID, joined.ProtocolType, joined.Protocol
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{
		{MemberID: joined.MemberID, MemberAssignment: assignment.AppendTo(nil)},
	}
	synced, err := sync.RequestWith(f.ctx, f.client)
	if err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(synced.ErrorCode), f.commitAs(group, joined.MemberID, classicGeneration))
}

var errUnassigned = errors.New("the member has no assignment yet")

func (f *filler) joinConsumer() error {
	beat := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	beat.Group, beat.MemberID, beat.RackID = "consumer", "consumer-member", new("rack")
	beat.RebalanceTimeoutMillis, beat.SubscribedTopicNames = 600_000, []string{queue}
	beat.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	err := f.until("join the consumer group", func() error {
		answer, err := askCoordinator[*kmsg.ConsumerGroupHeartbeatResponse](f.ctx, f.client, beat.Group, beat)
		if err != nil {
			return err
		}
		if beat.MemberEpoch = answer.MemberEpoch; answer.Assignment == nil || len(answer.Assignment.Topics) == 0 {
			return errors.Join(errUnassigned, kerr.ErrorForCode(answer.ErrorCode))
		}
		return nil
	})
	return errors.Join(err, f.commitAs(beat.Group, beat.MemberID, beat.MemberEpoch))
}

func (f *filler) joinStreams() error {
	const group = "streams"
	if err := f.configure(kmsg.ConfigResourceTypeGroupConfig, group, "streams.initial.rebalance.delay.ms", "0"); err != nil {
		return err
	}
	subtopology := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology()
	subtopology.SubtopologyID, subtopology.SourceTopics = "0", []string{queue}
	beat := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	beat.Group, beat.MemberID, beat.ProcessID = group, "streams-member", new("process")
	beat.RebalanceTimeoutMillis = 600_000
	beat.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{subtopology},
	}
	beat.ActiveTasks, beat.StandbyTasks, beat.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	err := f.until("join the streams group", func() error {
		answer, err := askCoordinator[*kmsg.StreamsGroupHeartbeatResponse](f.ctx, f.client, group, beat)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return err
		}
		beat.MemberEpoch, beat.Topology = answer.MemberEpoch, nil // Only the first heartbeat has the topology.
		if len(answer.ActiveTasks) == 0 {
			return errUnassigned
		}
		return nil
	})
	return errors.Join(err, f.commitAs(group, beat.MemberID, beat.MemberEpoch))
}

// commitAs commits an offset of the queue as a member of a group.
func (f *filler) commitAs(group, memberID string, epoch int32) (err error) {
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset, partition.Metadata = 10+int64(len(group)), &group
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.Partitions = queue, append(topic.Partitions, partition)
	if topic.TopicID, err = f.topicID(queue); err != nil {
		return err
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.MemberID, request.Generation = group, memberID, epoch
	request.Topics = append(request.Topics, topic)
	answer, err := request.RequestWith(f.ctx, f.client)
	if err == nil {
		err = kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("commit in group %s: %w", group, err)
	}
	return nil
}

const shareGroup, shareMember = "share", "AAAAAAAAAAAAAAAAAAAAAg"

func (f *filler) joinShare() error {
	err := f.configure(kmsg.ConfigResourceTypeGroupConfig, shareGroup, "share.auto.offset.reset", "earliest")
	if err != nil {
		return err
	}
	beat := kmsg.NewPtrShareGroupHeartbeatRequest()
	beat.GroupID, beat.MemberID, beat.SubscribedTopicNames = shareGroup, shareMember, []string{queue}
	return f.until("join the share group", func() error {
		answer, err := askCoordinator[*kmsg.ShareGroupHeartbeatResponse](f.ctx, f.client, shareGroup, beat)
		if err != nil {
			return err
		}
		beat.MemberEpoch = answer.MemberEpoch
		if answer.Assignment == nil || len(answer.Assignment.TopicPartitions) == 0 {
			return errors.Join(errUnassigned, kerr.ErrorForCode(answer.ErrorCode))
		}
		return nil
	})
}

// These are the types of acknowledgements in KIP-932.
const accept, release, reject = 1, 2, 3

// acknowledge acquires the first records of the queue for the share group and closes the session with
// acknowledgements of each type. The start offset moves on, and records in different states follow it.
func (f *filler) acknowledge() error {
	details, err := kadm.NewClient(f.client).ListTopics(f.ctx, queue)
	if err := errors.Join(err, details.Error()); err != nil {
		return err
	}
	id, leader := details[queue].ID, details[queue].Partitions[0].Leader
	types := []int8{accept, accept, accept, release, reject, accept, release, accept}
	fetch := kmsg.NewPtrShareFetchRequest()
	fetch.GroupID, fetch.MemberID = new(shareGroup), new(shareMember)
	fetch.MaxWaitMillis, fetch.MinBytes, fetch.MaxBytes, fetch.MaxRecords, fetch.BatchSize = 5000, 1, 1<<20, 10, 10
	fetch.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: id, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	if _, err := ask[*kmsg.ShareFetchResponse](f.ctx, f.client, leader, fetch); err != nil {
		return err
	}
	partition := kmsg.NewShareAcknowledgeRequestTopicPartition()
	partition.AcknowledgementBatches = []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
		{LastOffset: int64(len(types) - 1), AcknowledgeTypes: types},
	}
	request := kmsg.NewPtrShareAcknowledgeRequest()
	request.GroupID, request.MemberID, request.ShareSessionEpoch = fetch.GroupID, fetch.MemberID, -1
	request.Topics = []kmsg.ShareAcknowledgeRequestTopic{
		{TopicID: id, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{partition}},
	}
	answer, err := ask[*kmsg.ShareAcknowledgeResponse](f.ctx, f.client, leader, request)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
		return fmt.Errorf("acknowledge: %w", err)
	}
	return kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode) // It fails unless the fetch acquired them.
}
