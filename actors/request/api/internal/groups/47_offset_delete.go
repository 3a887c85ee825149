package groups

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// OffsetDelete, version 0 (KIP-496): removes offsets of topics that no member of the group reads.
func OffsetDelete(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.OffsetDeleteRequest)
	d := &offsetDeleteBuilder{request: body}
	var wanted groupactor.DeleteOffsets
	current := env.Image()
	for _, topic := range body.Topics {
		refused := common.AuthorizeRead(env, client, nil, topic.Topic)
		for _, p := range topic.Partitions {
			if _, exists := current.Topic(topic.Topic).Partition(p.Partition); !exists || refused != protocol.None {
				d.outcomes = append(d.outcomes, cmp.Or(refused, protocol.UnknownTopicOrPartition))
				continue
			}
			d.outcomes = append(d.outcomes, common.Forwarded)
			wanted.Partitions = append(wanted.Partitions,
				offsets.TopicPartition{Topic: topic.Topic, Partition: p.Partition})
		}
	}
	task := common.NewGroupsTask(env, client).ForKey(body.Group, wanted, protocol.InvalidGroupID, d.response)
	task.Items[0].Reject(env.Refusal(client, acl.Delete, acl.Group(body.Group)))
	return task
}

// offsetDeleteBuilder builds an OffsetDelete response. outcomes has one code for each partition of the
// request.
type offsetDeleteBuilder struct {
	request  *kmsg.OffsetDeleteRequest
	outcomes []protocol.Code
}

func (d *offsetDeleteBuilder) response(one common.CoordinatorCall) kmsg.Response {
	response := kmsg.NewPtrOffsetDeleteResponse()
	if response.ErrorCode = int16(one.Code); one.Code != protocol.None {
		return response
	}
	codes, _ := one.Result.([]protocol.Code)
	outcomes := common.Outcomes{Known: d.outcomes, Codes: codes}
	for _, topic := range d.request.Topics {
		answer := kmsg.NewOffsetDeleteResponseTopic()
		answer.Topic = topic.Topic
		for _, p := range topic.Partitions {
			part := kmsg.NewOffsetDeleteResponseTopicPartition()
			part.Partition, part.ErrorCode = p.Partition, int16(outcomes.Next())
			answer.Partitions = append(answer.Partitions, part)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}
