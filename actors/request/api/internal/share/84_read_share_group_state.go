package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ReadShareGroupState, version 0 (KIP-932): returns the durable state of share-partitions. Chronik's leaders
// have that state in their own logs and need not send this request.
func ReadShareGroupState(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ReadShareGroupStateRequest)
	task := newStateTask(env, client, body.GroupID)
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			task.ask(topic.TopicID, p.Partition, protocol.LeaderEpoch(p.LeaderEpoch),
				partition.ReadShares{Group: body.GroupID})
		}
	}
	task.respond = func(next func() stateResult) kmsg.Response {
		response := kmsg.NewPtrReadShareGroupStateResponse()
		for _, topic := range body.Topics {
			answer := kmsg.NewReadShareGroupStateResponseTopic()
			answer.TopicID = topic.TopicID
			for _, p := range topic.Partitions {
				answer.Partitions = append(answer.Partitions, readState(p.Partition, next()))
			}
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
	return task
}

func readState(index int32, got stateResult) kmsg.ReadShareGroupStateResponseTopicPartition {
	one := kmsg.NewReadShareGroupStateResponseTopicPartition()
	one.Partition, one.ErrorCode, one.ErrorMessage = index, got.code, got.message
	read, is := got.result.(partition.SharesRead)
	switch {
	case !is:
	case read.State == nil:
		one.ErrorCode = int16(protocol.InvalidRequest)
		one.ErrorMessage = new("the share group is not initialized in this partition")
	default:
		one.StateEpoch, one.StartOffset = read.State.Epoch, int64(read.State.Start)
		for _, b := range read.State.Batches {
			run := kmsg.NewReadShareGroupStateResponseTopicPartitionStateBatch()
			run.FirstOffset, run.LastOffset = int64(b.First), int64(b.Last)
			run.DeliveryState, run.DeliveryCount = int8(b.State), b.Deliveries
			one.StateBatches = append(one.StateBatches, run)
		}
	}
	return one
}
