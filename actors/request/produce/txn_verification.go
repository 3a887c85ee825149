package produce

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The first Produce versions whose clients know TRANSACTION_ABORTABLE, and whose clients leave it to the
// broker to add a partition to the transaction (KIP-890).
const (
	firstAbortable = 11
	firstAdding    = 12
)

// verifyVersion is the version of AddPartitionsToTxn between brokers.
const verifyVersion = 5

// While the coordinator is still completing the previous transaction, the verification is retried with
// exponential backoff (add.partitions.to.txn.retry.backoff.ms and .max.ms). A client that runs transactions
// back to back arrives while the last markers are being written, which takes about a millisecond. The backoff
// therefore starts at 1 ms instead of stalling the next transaction for 20 ms.
var verifyBackoff = backoff.Policy{Min: time.Millisecond, Max: 20 * time.Millisecond}

const verifyRetryTimeout = 100 * time.Millisecond

// transaction is the transaction of the batches of a request. Batches that may be the first in their
// partition wait until the coordinator has confirmed that the partition takes part. A client of transaction
// version 2 (KIP-890) has not added the partition itself, so the coordinator adds it now.
type transaction struct {
	env      *request.Env
	id       string
	producer int64
	epoch    int16
	version  int16 // of Produce
	asked    []unverified
}

// unverified is an append that waits for verification by the transaction coordinator.
type unverified struct {
	token        uint64
	verification *partition.Verification
}

// transactionOf looks for transactional batches in a request. Kafka refuses the whole request if it does not
// name their transaction, or if they are of several producers.
func transactionOf(env *request.Env, r *kmsg.ProduceRequest) (*transaction, error) {
	var t *transaction
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			h, ok := batch.PeekHeader(r.Topics[i].Partitions[j].Records)
			switch {
			case !ok || !h.IsTransactional():
			case r.TransactionID == nil:
				return nil, protocol.Errorf(protocol.TransactionalIDAuthorizationFailed,
					"transactional records in a request without a transactional id")
			case t == nil:
				t = &transaction{
					env: env, id: *r.TransactionID, producer: h.ProducerID, epoch: h.ProducerEpoch, version: r.Version,
				}
			case t.producer != h.ProducerID || t.epoch != h.ProducerEpoch:
				return nil, protocol.Errorf(protocol.InvalidProducerIDMapping,
					"transactional records of more than one producer id")
			}
		}
	}
	return t, nil
}

// verify registers an append for verification if it begins a transaction in its partition.
func (t *transaction) verify(p *Proposal, now int64) error {
	b := p.Append.Batch
	verification, err := p.Replica.Verify(
		b.ProducerID(), b.ProducerEpoch(), b.BaseSequence(), t.version >= firstAdding, now)
	if err != nil {
		return err
	}
	p.Append.Verification = verification
	if verification != nil && !verification.Confirmed(b.ProducerEpoch()) {
		t.asked = append(t.asked, unverified{p.Token, verification})
	}
	return nil
}

// coordinator returns the broker that coordinates the transaction, partition.NoLeader if none is known.
func (t *transaction) coordinator() int32 { return t.env.Coordinator(image.TransactionsTopic, t.id) }

// verifyRequest builds the AddPartitionsToTxn request for the partitions of the unverified appends.
func (t *transaction) verifyRequest(appends []pendingAppend) *kmsg.AddPartitionsToTxnRequest {
	one := kmsg.NewAddPartitionsToTxnRequestTransaction()
	one.TransactionalID, one.ProducerID, one.ProducerEpoch = t.id, t.producer, t.epoch
	one.VerifyOnly = t.version < firstAdding
	for i := range t.asked {
		replica := appends[t.asked[i].token].replica
		if n := len(one.Topics); n == 0 || one.Topics[n-1].Topic != replica.Topic {
			topic := kmsg.NewAddPartitionsToTxnRequestTransactionTopic()
			topic.Topic = replica.Topic
			one.Topics = append(one.Topics, topic)
		}
		topic := &one.Topics[len(one.Topics)-1]
		topic.Partitions = append(topic.Partitions, replica.Partition)
	}
	verifyRequest := kmsg.NewPtrAddPartitionsToTxnRequest()
	verifyRequest.Version = verifyVersion
	verifyRequest.Transactions = append(verifyRequest.Transactions, one)
	return verifyRequest
}

// codes returns the coordinator's codes for the waiting appends, in their order.
func (t *transaction) codes(appends []pendingAppend, m interbroker.Answered) []protocol.Code {
	answer, ok := m.Response.(*kmsg.AddPartitionsToTxnResponse)
	whole := protocol.NetworkException
	if ok && m.Err == nil {
		whole = protocol.Code(answer.ErrorCode)
	}
	if whole != protocol.None {
		return t.all(whole)
	}
	codes := make([]protocol.Code, len(t.asked))
	byPartition := make(map[topicPartition]protocol.Code, len(codes))
	for _, one := range answer.Transactions {
		for _, topic := range one.Topics {
			for _, p := range topic.Partitions {
				byPartition[topicPartition{topic.Topic, p.Partition}] = protocol.Code(p.ErrorCode)
			}
		}
	}
	for i := range t.asked {
		replica := appends[t.asked[i].token].replica
		code, found := byPartition[topicPartition{replica.Topic, replica.Partition}]
		if !found {
			code = protocol.UnknownServerError
		}
		codes[i] = code
	}
	return codes
}

// all returns one code for each append that waits.
func (t *transaction) all(code protocol.Code) []protocol.Code {
	codes := make([]protocol.Code, len(t.asked))
	for i := range codes {
		codes[i] = code
	}
	return codes
}

type topicPartition struct {
	topic     string
	partition int32
}

// shouldRetry reports whether to repeat the verification because the coordinator is still completing the
// previous transaction. Older clients get a retriable error instead, since they have added the partition
// themselves.
func (t *transaction) shouldRetry(codes []protocol.Code) bool {
	for _, code := range codes {
		if code == protocol.ConcurrentTransactions {
			return t.version >= firstAdding
		}
	}
	return false
}

// refusal returns the code for the client if the coordinator does not confirm, mapped as Kafka's
// ReplicaManager and AddPartitionsToTxnManager do.
func (t *transaction) refusal(code protocol.Code) error {
	retriable := func() error {
		return protocol.Errorf(protocol.NotEnoughReplicas,
			"it could not be verified that the partition belongs to the transaction: %v", code)
	}
	switch code {
	case protocol.None:
		return nil
	case protocol.ProducerFenced:
		return protocol.Errorf(protocol.InvalidProducerEpoch, "the coordinator knows a later epoch of the producer")
	case protocol.NetworkException, protocol.CoordinatorLoadInProgress, protocol.CoordinatorNotAvailable,
		protocol.NotCoordinator:
		return retriable()
	case protocol.ConcurrentTransactions:
		if t.version < firstAdding {
			return retriable()
		}
	case protocol.TransactionAbortable:
		if t.version < firstAbortable {
			code = protocol.InvalidTxnState
		}
	case protocol.ClusterAuthorizationFailed:
		code = protocol.InvalidTxnState
	}
	return protocol.Errorf(code, "the coordinator does not have the partition in the transaction")
}
