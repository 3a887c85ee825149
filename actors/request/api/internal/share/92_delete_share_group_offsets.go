package share

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DeleteShareGroupOffsets, version 0 (KIP-932): deletes the offsets that an empty share group has for some
// topics.
func DeleteShareGroupOffsets(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteShareGroupOffsetsRequest)
	task, image := common.NewGroupsTask(env, client), env.Image()
	var wanted share.DeleteOffsets
	answers := make([]kmsg.DeleteShareGroupOffsetsResponseTopic, len(body.Topics))
	for i, asked := range body.Topics {
		answers[i] = kmsg.NewDeleteShareGroupOffsetsResponseTopic()
		answers[i].Topic = asked.Topic
		topic, refused := image.Topic(asked.Topic), env.Refusal(client, acl.Read, acl.Topic(asked.Topic))
		switch {
		case refused != protocol.None:
			answers[i].ErrorCode = int16(refused)
		case topic == nil:
			answers[i].ErrorCode = int16(protocol.UnknownTopicOrPartition)
		default:
			answers[i].TopicID = topic.ID
			wanted.Topics = append(wanted.Topics, topic.ID)
		}
	}
	task.Items = append(task.Items, newGroupCall(env, client, body.GroupID, acl.Delete, wanted))
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrDeleteShareGroupOffsetsResponse()
		response.ErrorCode, response.ErrorMessage = int16(items[0].Code), errorMessage(&items[0])
		if response.ErrorCode != 0 {
			return response
		}
		outcomes, _ := items[0].Result.(share.Outcomes)
		for i := range answers {
			if answers[i].ErrorCode == 0 {
				answers[i].ErrorCode, answers[i].ErrorMessage = deletedShare(answers[i].TopicID, outcomes)
			}
		}
		response.Topics = answers
		return response
	}
	return task
}

// deletedShare returns the outcome of a topic.
func deletedShare(topic [16]byte, outcomes share.Outcomes) (code int16, message *string) {
	some := share.Outcomes{}
	for at, outcome := range outcomes {
		if at.Topic == topic {
			some[at] = outcome
		}
	}
	if len(some) == 0 {
		return int16(protocol.UnknownTopicOrPartition), new("There is no offset information to delete.")
	}
	return int16(some.Failure()), nil
}

// sortedPartitions returns the partitions with their start offsets, sorted by topic id and partition.
func sortedPartitions(starts map[share.TopicPartition]int64) []share.TopicPartition {
	partitions := make([]share.TopicPartition, 0, len(starts))
	for at, start := range starts {
		partitions = append(partitions,
			share.TopicPartition{Topic: at.Topic, Partition: at.Partition, Start: start})
	}
	slices.SortFunc(partitions, func(a, b share.TopicPartition) int {
		return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return partitions
}
