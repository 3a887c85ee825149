package share

import (
	"bytes"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// ReadShareGroupStateSummary, versions 0-1 (KIP-932)
//
//	1    how many deliveries are complete behind the start offset (KIP-1226), from which the lag follows
//
// A group that was never initialized in a partition has no start offset there. With admintag.AskFinishedTag,
// the response has the finished ranges too.
func ReadShareGroupStateSummary(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ReadShareGroupStateSummaryRequest)
	task := newStateTask(env, client, body.GroupID)
	var digests [][]byte // These are copies, since the tags share the memory of the request's frame.
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			task.ask(topic.TopicID, p.Partition, protocol.LeaderEpoch(p.LeaderEpoch),
				partition.ReadShares{Group: body.GroupID, Summary: true})
			digests = append(digests, bytes.Clone(admintag.DigestTag.Read(&p.UnknownTags)))
		}
	}
	asksFinished := admintag.AskFinishedTag.IsIn(&body.UnknownTags)
	task.respond = func(next func() stateResult) kmsg.Response {
		response := kmsg.NewPtrReadShareGroupStateSummaryResponse()
		for _, topic := range body.Topics {
			answer := kmsg.NewReadShareGroupStateSummaryResponseTopic()
			answer.TopicID = topic.TopicID
			for _, p := range topic.Partitions {
				got := next()
				one := summaryOf(p.Partition, got)
				if read, is := got.result.(partition.SharesRead); is && asksFinished {
					admintag.FinishedTag.Set(&one.UnknownTags, finishedOf(read.State).Delta(digests[0]))
				}
				answer.Partitions, digests = append(answer.Partitions, one), digests[1:]
			}
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
	return task
}

func summaryOf(index int32, got stateResult) kmsg.ReadShareGroupStateSummaryResponseTopicPartition {
	one := kmsg.NewReadShareGroupStateSummaryResponseTopicPartition()
	one.Partition, one.ErrorCode, one.ErrorMessage, one.StartOffset = index, got.code, got.message, -1
	if read, is := got.result.(partition.SharesRead); is && read.State != nil {
		one.StateEpoch, one.LeaderEpoch = read.State.Epoch, int32(read.Epoch)
		// Two skips of offsets overflow the count. With the highest value, the lag is still an upper bound.
		one.DeliveryCompleteCount = int32(min(read.State.Complete(), math.MaxInt32))
		one.StartOffset = int64(read.State.Start)
	}
	return one
}
