package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DeleteShareGroupState, version 0 (KIP-932): deletes the state of share-partitions. Deleting state that does
// not exist is no error.
func DeleteShareGroupState(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteShareGroupStateRequest)
	task := newStateTask(env, client, body.GroupID)
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			task.ask(topic.TopicID, p.Partition, protocol.NoLeaderEpoch, partition.DeleteShares{Group: body.GroupID})
		}
	}
	task.respond = func(next func() stateResult) kmsg.Response {
		response := kmsg.NewPtrDeleteShareGroupStateResponse()
		for _, topic := range body.Topics {
			answer := kmsg.NewDeleteShareGroupStateResponseTopic()
			answer.TopicID = topic.TopicID
			for _, p := range topic.Partitions {
				one, got := kmsg.NewDeleteShareGroupStateResponseTopicPartition(), next()
				one.Partition, one.ErrorCode, one.ErrorMessage = p.Partition, got.code, got.message
				answer.Partitions = append(answer.Partitions, one)
			}
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
	return task
}
