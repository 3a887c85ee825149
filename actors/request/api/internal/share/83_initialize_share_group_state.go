package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// InitializeShareGroupState, version 0 (KIP-932): initializes or resets the state of share-partitions.
func InitializeShareGroupState(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.InitializeShareGroupStateRequest)
	task := newStateTask(env, client, body.GroupID)
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			task.ask(topic.TopicID, p.Partition, protocol.NoLeaderEpoch, partition.InitShares{
				Group: body.GroupID, StateEpoch: p.StateEpoch, Start: protocol.Offset(p.StartOffset),
			})
		}
	}
	task.respond = func(next func() stateResult) kmsg.Response {
		response := kmsg.NewPtrInitializeShareGroupStateResponse()
		for _, topic := range body.Topics {
			answer := kmsg.NewInitializeShareGroupStateResponseTopic()
			answer.TopicID = topic.TopicID
			for _, p := range topic.Partitions {
				one, got := kmsg.NewInitializeShareGroupStateResponseTopicPartition(), next()
				one.Partition, one.ErrorCode, one.ErrorMessage = p.Partition, got.code, got.message
				answer.Partitions = append(answer.Partitions, one)
			}
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
	return task
}
