package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// DescribeProducers, version 0 (KIP-664): the idempotent and transactional producers that the leader of a
// partition remembers.
func DescribeProducers(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DescribeProducersRequest)
	task := &producerDescription{request: body}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	view := common.NewClusterView(env)
	for _, topic := range body.Topics {
		refused := common.AuthorizeRead(env, client, nil, topic.Topic)
		invalid := common.Truncate(image.InvalidTopicName(topic.Topic))
		task.invalid = append(task.invalid, invalid)
		for _, index := range topic.Partitions {
			if invalid == "" && refused != protocol.None {
				task.Items = append(task.Items, common.RejectedProposal(refused))
				continue
			}
			task.Items = append(task.Items, producersOf(view, topic.Topic, index, invalid != ""))
		}
	}
	return task
}

func producersOf(view common.ClusterView, topic string, index int32, invalid bool) common.Proposal {
	if invalid {
		return common.RejectedProposal(protocol.InvalidTopicException)
	}
	replica, code := view.Replica(topic, index)
	if code != protocol.None {
		return common.RejectedProposal(code)
	}
	return common.Proposal{Replica: replica, Request: partition.DescribeProducers{}}
}

// producerDescription is the task of a DescribeProducers request. Its items are the partitions of the
// request in order.
type producerDescription struct {
	common.ProposalTask
	request *kmsg.DescribeProducersRequest
	invalid []string // by topic: why its name is invalid, or ""
}

// Response implements call.Task.
func (d *producerDescription) Response() kmsg.Response {
	response := kmsg.NewPtrDescribeProducersResponse()
	response.Topics = make([]kmsg.DescribeProducersResponseTopic, 0, len(d.request.Topics))
	next := 0
	for i, topic := range d.request.Topics {
		answer := kmsg.NewDescribeProducersResponseTopic()
		answer.Topic = topic.Topic
		for _, index := range topic.Partitions {
			answer.Partitions = append(answer.Partitions, describedPartition(index, &d.Items[next], d.invalid[i]))
			next++
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}

func describedPartition(index int32, item *common.Proposal, invalid string,
) kmsg.DescribeProducersResponseTopicPartition {
	answer := kmsg.NewDescribeProducersResponseTopicPartition()
	answer.Partition, answer.ErrorCode = index, int16(item.Code)
	if invalid != "" {
		answer.ErrorMessage = &invalid
	}
	described, is := item.Result.(partition.DescribedProducers)
	if !is || item.Code != protocol.None {
		return answer
	}
	described.Producers.Each(func(state *partitionlog.Producer) {
		one := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		one.ProducerID, one.ProducerEpoch = state.ID, int32(state.Epoch)
		one.LastSequence, one.LastTimestamp = state.LastSequence(), state.LastTimestamp
		one.CurrentTxnStartOffset = int64(state.TxnFirstOffset)
		one.CoordinatorEpoch = state.CoordinatorEpoch
		answer.ActiveProducers = append(answer.ActiveProducers, one)
	})
	return answer
}
