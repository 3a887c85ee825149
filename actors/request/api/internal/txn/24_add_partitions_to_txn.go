package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AddPartitionsToTxn, versions 0-5
//
//	2    PRODUCER_FENCED
//	3    flexible
//	4    several transactions at once, verification only; sent by brokers (KIP-890)
//	5    TRANSACTION_ABORTABLE
//
// The partitions are added atomically. If one of them does not exist, none is added and the others get
// OPERATION_NOT_ATTEMPTED.
func AddPartitionsToTxn(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AddPartitionsToTxnRequest)
	added := &addPartitionsBuilder{env: env, client: client, version: body.Version}
	if body.Version < 4 {
		one := kmsg.NewAddPartitionsToTxnRequestTransaction()
		one.TransactionalID = body.TransactionalID
		one.ProducerID, one.ProducerEpoch = body.ProducerID, body.ProducerEpoch
		for _, topic := range body.Topics {
			t := kmsg.NewAddPartitionsToTxnRequestTransactionTopic()
			t.Topic, t.Partitions = topic.Topic, topic.Partitions
			one.Topics = append(one.Topics, t)
		}
		added.transactions = []kmsg.AddPartitionsToTxnRequestTransaction{one}
	} else if added.code = env.Refusal(client, acl.ClusterAction, acl.Cluster); added.code == protocol.None {
		added.transactions = body.Transactions
	}
	task := newTransactionsTask(env, client)
	task.Respond = added.response
	current := env.Image()
	for i := range added.transactions {
		task.Items = append(task.Items, added.ask(current, &added.transactions[i]))
	}
	return task
}

// addPartitionsBuilder builds an AddPartitionsToTxn response.
type addPartitionsBuilder struct {
	env          *request.Env
	client       request.Client
	version      int16
	code         protocol.Code // for the whole response
	transactions []kmsg.AddPartitionsToTxnRequestTransaction
}

// ask returns the coordinator call for one transaction. If a check fails here, the call already has its
// outcome and is not sent.
func (p *addPartitionsBuilder) ask(current *image.Image, t *kmsg.AddPartitionsToTxnRequestTransaction,
) common.CoordinatorCall {
	one := common.CoordinatorCall{Key: t.TransactionalID}
	if t.TransactionalID == "" {
		one.Code = protocol.InvalidRequest
		return one
	}
	if one.Reject(p.authorize(acl.TransactionalID(t.TransactionalID))); one.Code != protocol.None {
		return one
	}
	var partitions []transaction.TopicPartition
	codes, missing := []protocol.Code(nil), false
	for _, topic := range t.Topics {
		refused := p.authorize(acl.Topic(topic.Topic))
		for _, index := range topic.Partitions {
			code := protocol.OperationNotAttempted
			if _, exists := current.Topic(topic.Topic).Partition(index); refused != protocol.None {
				code, missing = refused, true
			} else if !exists {
				code, missing = protocol.UnknownTopicOrPartition, true
			}
			partitions = append(partitions, transaction.TopicPartition{Topic: topic.Topic, Partition: index})
			codes = append(codes, code)
		}
	}
	producer := transaction.Producer{ID: t.ProducerID, Epoch: t.ProducerEpoch}
	switch {
	case missing:
		one.Result = codes
	case t.VerifyOnly:
		one.Body = coordinator.Verify{Producer: producer, Partitions: partitions}
	default:
		one.Body = coordinator.Add{Producer: producer, Partitions: partitions, TxnVersion: p.transactionVersion()}
	}
	return one
}

// authorize checks the WRITE permission on a topic or a transactional id. Requests from version 4 on come
// from brokers, which have already authorized the client.
func (p *addPartitionsBuilder) authorize(to acl.Resource) protocol.Code {
	if p.version >= 4 {
		return protocol.None
	}
	return p.env.Refusal(p.client, acl.Write, to)
}

// transactionVersion returns the transaction version of the producer. Brokers add partitions only for
// producers of transaction version 2 (KIP-890).
func (p *addPartitionsBuilder) transactionVersion() int16 {
	if p.version > 3 {
		return transaction.Version2
	}
	return transaction.Version0
}

func (p *addPartitionsBuilder) response(items []common.CoordinatorCall) kmsg.Response {
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	response.ErrorCode = int16(p.code)
	for i := range p.transactions {
		topics := p.topics(&p.transactions[i], &items[i])
		if p.version < 4 {
			response.Topics = topicsBeforeV4(topics)
			break
		}
		one := kmsg.NewAddPartitionsToTxnResponseTransaction()
		one.TransactionalID, one.Topics = p.transactions[i].TransactionalID, topics
		response.Transactions = append(response.Transactions, one)
	}
	return response
}

func (p *addPartitionsBuilder) topics(t *kmsg.AddPartitionsToTxnRequestTransaction,
	one *common.CoordinatorCall,
) []kmsg.AddPartitionsToTxnResponseTransactionTopic {
	codes, each := one.Result.([]protocol.Code)
	var topics []kmsg.AddPartitionsToTxnResponseTransactionTopic
	next := 0
	for _, topic := range t.Topics {
		answer := kmsg.NewAddPartitionsToTxnResponseTransactionTopic()
		answer.Topic = topic.Topic
		for _, index := range topic.Partitions {
			code := one.Code
			if each && code == protocol.None {
				code = codes[next]
			}
			next++
			part := kmsg.NewAddPartitionsToTxnResponseTransactionTopicPartition()
			part.Partition, part.ErrorCode = index, fencedBefore(2, p.version, code)
			answer.Partitions = append(answer.Partitions, part)
		}
		topics = append(topics, answer)
	}
	return topics
}

// topicsBeforeV4 converts the results to the layout before version 4.
func topicsBeforeV4(topics []kmsg.AddPartitionsToTxnResponseTransactionTopic,
) []kmsg.AddPartitionsToTxnResponseTopic {
	list := make([]kmsg.AddPartitionsToTxnResponseTopic, 0, len(topics))
	for _, topic := range topics {
		answer := kmsg.NewAddPartitionsToTxnResponseTopic()
		answer.Topic = topic.Topic
		for _, p := range topic.Partitions {
			part := kmsg.NewAddPartitionsToTxnResponseTopicPartition()
			part.Partition, part.ErrorCode = p.Partition, p.ErrorCode
			answer.Partitions = append(answer.Partitions, part)
		}
		list = append(list, answer)
	}
	return list
}
