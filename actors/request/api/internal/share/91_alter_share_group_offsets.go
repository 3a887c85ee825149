package share

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// AlterShareGroupOffsets, version 0 (KIP-932): resets the start offsets of an empty share group, and creates
// the group if it does not exist. With admintag.FinishedTag a partition gets finished ranges too, once all
// brokers know that tag.
func AlterShareGroupOffsets(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterShareGroupOffsetsRequest)
	task, current := common.NewGroupsTask(env, client), env.Image()
	deltas, takesFinished := share.Deltas{}, current.Reads(image.QueueFormat)
	starts, codes := map[share.TopicPartition]int64{}, share.Outcomes{}
	for i := range body.Topics {
		topic := current.Topic(body.Topics[i].Topic)
		refused := env.Refusal(client, acl.Read, acl.Topic(body.Topics[i].Topic))
		for _, p := range body.Topics[i].Partitions {
			_, exists := topic.Partition(p.Partition)
			if refused != protocol.None || !exists || p.StartOffset < -1 {
				continue
			}
			at := share.At(topic.ID, p.Partition)
			starts[at] = p.StartOffset
			if delta := admintag.FinishedTag.Read(&p.UnknownTags); len(delta) > 0 && takesFinished {
				deltas[at] = bytes.Clone(delta)
			}
		}
	}
	one := newGroupCall(env, client, body.GroupID, acl.Read,
		share.AlterOffsets{Partitions: sortedPartitions(starts), Finished: deltas})
	if len(starts) == 0 && one.Body != nil {
		one.Body = nil // there is nothing to ask
	}
	task.Items = append(task.Items, one)
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrAlterShareGroupOffsetsResponse()
		response.ErrorCode, response.ErrorMessage = int16(items[0].Code), errorMessage(&items[0])
		if response.ErrorCode != 0 {
			return response
		}
		if len(deltas) > 0 {
			admintag.TakesFinishedTag.Set(&response.UnknownTags, nil)
		}
		if outcomes, is := items[0].Result.(share.Outcomes); is {
			codes = outcomes
		}
		for i := range body.Topics {
			response.Topics = append(response.Topics, alteredTopic(env, client, &body.Topics[i], codes))
		}
		return response
	}
	return task
}

func alteredTopic(env *request.Env, client request.Client, asked *kmsg.AlterShareGroupOffsetsRequestTopic,
	codes share.Outcomes,
) kmsg.AlterShareGroupOffsetsResponseTopic {
	answer, topic := kmsg.NewAlterShareGroupOffsetsResponseTopic(), env.Image().Topic(asked.Topic)
	answer.Topic = asked.Topic
	refused := env.Refusal(client, acl.Read, acl.Topic(asked.Topic))
	if topic != nil && refused == protocol.None {
		answer.TopicID = topic.ID
	}
	for _, p := range asked.Partitions {
		part := kmsg.NewAlterShareGroupOffsetsResponseTopicPartition()
		part.Partition = p.Partition
		code, done := codes[share.At(answer.TopicID, p.Partition)]
		switch {
		case refused != protocol.None:
			code = refused
		case p.StartOffset < -1:
			code = protocol.InvalidRequest
		case !done:
			code = protocol.UnknownTopicOrPartition
		}
		part.ErrorCode = int16(code)
		answer.Partitions = append(answer.Partitions, part)
	}
	return answer
}
