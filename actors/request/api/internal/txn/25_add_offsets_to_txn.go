package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AddOffsetsToTxn, versions 0-4
//
//	2    PRODUCER_FENCED
//	3    flexible
//	4    TRANSACTION_ABORTABLE
//
// The offsets of a group are records of a partition of __consumer_offsets, which becomes part of the
// transaction. Clients of transaction version 2 (KIP-890) do not send this request.
func AddOffsetsToTxn(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AddOffsetsToTxnRequest)
	add := coordinator.Add{
		Producer:   transaction.Producer{ID: body.ProducerID, Epoch: body.ProducerEpoch},
		Partitions: []transaction.TopicPartition{offsetsPartition(env, body.Group)},
		TxnVersion: transaction.Version0,
	}
	respond := func(one common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrAddOffsetsToTxnResponse()
		response.ErrorCode = fencedBefore(2, body.Version, one.Code)
		return response
	}
	task := newProducerTask(env, client, body.TransactionalID, add, respond)
	if one := &task.Items[0]; one.Code == protocol.None {
		one.Reject(env.Refusal(client, acl.Read, acl.Group(body.Group)))
	}
	return task
}

// offsetsPartition returns the group's partition of __consumer_offsets, even if that topic has not been
// created yet.
func offsetsPartition(env *request.Env, group string) transaction.TopicPartition {
	current := env.Image()
	count := int32(env.Layers(current, nil).BrokerInt(kafkaconfig.OffsetsPartitions))
	if topic := current.Topic(image.OffsetsTopic); topic != nil {
		count = int32(len(topic.Partitions))
	}
	partition := coordinatorkit.PartitionOf(group, count)
	return transaction.TopicPartition{Topic: image.OffsetsTopic, Partition: partition}
}
