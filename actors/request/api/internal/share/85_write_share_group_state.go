package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// WriteShareGroupState, versions 0-1 (KIP-932)
//
//	1    how many deliveries are complete (KIP-1226), which is counted here
//
// The sender is the leader of the partition, in the leader epoch that it names. Chronik's leaders write to
// their own logs and need not send this request.
func WriteShareGroupState(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.WriteShareGroupStateRequest)
	task := newStateTask(env, client, body.GroupID)
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			epoch := max(0, protocol.LeaderEpoch(p.LeaderEpoch)) // nobody leads in epoch 0
			write := partition.WriteShares{
				Group: body.GroupID, StateEpoch: p.StateEpoch, Epoch: epoch, Start: protocol.Offset(p.StartOffset),
			}
			for _, b := range p.StateBatches {
				write.Batches = append(write.Batches, shares.Batch{
					First: protocol.Offset(b.FirstOffset), Last: protocol.Offset(b.LastOffset),
					State: shares.RecordState(b.DeliveryState), Deliveries: b.DeliveryCount,
				})
			}
			task.ask(topic.TopicID, p.Partition, epoch, write)
		}
	}
	task.respond = func(next func() stateResult) kmsg.Response {
		response := kmsg.NewPtrWriteShareGroupStateResponse()
		for _, topic := range body.Topics {
			answer := kmsg.NewWriteShareGroupStateResponseTopic()
			answer.TopicID = topic.TopicID
			for _, p := range topic.Partitions {
				one, got := kmsg.NewWriteShareGroupStateResponseTopicPartition(), next()
				one.Partition, one.ErrorCode, one.ErrorMessage = p.Partition, got.code, got.message
				answer.Partitions = append(answer.Partitions, one)
			}
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
	return task
}
