package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterPartitionReassignments, versions 0-1 (KIP-455)
//
//	1    the client says whether the number of replicas may change; before that it may
//
// A list of brokers begins a reassignment or replaces the one under way; null cancels it. The response does
// not wait for the reassignment to complete. Every version is flexible.
func AlterPartitionReassignments(env *request.Env, _ request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterPartitionAssignmentsRequest)
	task := common.NewChangeTask(env, env.Timeout(body.TimeoutMillis))
	count := 0
	for i := range body.Topics {
		count += len(body.Topics[i].Partitions)
	}
	for i := range body.Topics {
		topic := &body.Topics[i]
		for _, p := range topic.Partitions {
			if count > common.MaxChanges {
				task.Items = append(task.Items,
					common.Change{Name: topic.Topic, Err: common.ErrTooManyChanges, Done: true})
				continue
			}
			task.Items = append(task.Items, common.Change{Name: topic.Topic, Request: controller.ReassignPartition{
				Topic: topic.Topic, Partition: p.Partition, Brokers: p.Replicas,
				AllowRFChange: body.Version < 1 || body.AllowReplicationFactorChange,
			}})
		}
	}
	task.Respond = func(items []common.Change) kmsg.Response { return reassignmentResponse(body, items) }
	return task
}

// reassignmentResponse builds the response from one item for each partition of the request, in order.
func reassignmentResponse(body *kmsg.AlterPartitionAssignmentsRequest, items []common.Change) kmsg.Response {
	response := kmsg.NewPtrAlterPartitionAssignmentsResponse()
	response.AllowReplicationFactorChange = body.AllowReplicationFactorChange
	next := 0
	for i := range body.Topics {
		topic := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		topic.Topic = body.Topics[i].Topic
		for _, p := range body.Topics[i].Partitions {
			one := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			one.Partition = p.Partition
			one.ErrorCode, one.ErrorMessage = items[next].ErrorFields()
			next++
			topic.Partitions = append(topic.Partitions, one)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}
