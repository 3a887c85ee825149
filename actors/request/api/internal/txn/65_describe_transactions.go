package txn

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeTransactions, version 0 (KIP-664). For a transaction that is being committed or aborted, only the
// partitions without a marker are listed.
func DescribeTransactions(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DescribeTransactionsRequest)
	task := newTransactionsTask(env, client)
	for _, id := range body.TransactionalIDs {
		one := common.CoordinatorCall{Key: id, Body: coordinator.Describe{}}
		if id == "" {
			one.Body, one.Code = nil, protocol.InvalidRequest
		}
		one.Reject(env.Refusal(client, acl.Describe, acl.TransactionalID(id)))
		task.Items = append(task.Items, one)
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrDescribeTransactionsResponse()
		for i := range items {
			answer := describedTransaction(&items[i])
			answer.Topics = slices.DeleteFunc(answer.Topics, func(
				t kmsg.DescribeTransactionsResponseTransactionStateTopic,
			) bool {
				return !env.May(client, acl.Describe, acl.Topic(t.Topic))
			})
			response.TransactionStates = append(response.TransactionStates, answer)
		}
		return response
	}
	return task
}

func describedTransaction(one *common.CoordinatorCall) kmsg.DescribeTransactionsResponseTransactionState {
	answer := kmsg.NewDescribeTransactionsResponseTransactionState()
	answer.TransactionalID, answer.ErrorCode = one.Key, int16(one.Code)
	described, is := one.Result.(coordinator.Description)
	if !is {
		return answer
	}
	record := &described.Record
	answer.State, answer.TimeoutMillis = record.State.String(), record.TimeoutMillis
	answer.StartTimestamp = record.Started
	answer.ProducerID, answer.ProducerEpoch = record.Producer.ID, record.Producer.Epoch
	partitions := record.Partitions
	if record.State.Prepared() {
		partitions = described.Unmarked
	}
	answer.Topics = topicsOf(partitions)
	return answer
}

// topicsOf groups partitions, which are in order.
func topicsOf(partitions []transaction.TopicPartition,
) []kmsg.DescribeTransactionsResponseTransactionStateTopic {
	var topics []kmsg.DescribeTransactionsResponseTransactionStateTopic
	for _, tp := range partitions {
		if n := len(topics); n == 0 || topics[n-1].Topic != tp.Topic {
			topic := kmsg.NewDescribeTransactionsResponseTransactionStateTopic()
			topic.Topic = tp.Topic
			topics = append(topics, topic)
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, tp.Partition)
	}
	return topics
}
