package txn

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// TxnOffsetCommit, versions 0-6 (KIP-98)
//
//	2    leader epochs (KIP-320); clients know COORDINATOR_LOAD_IN_PROGRESS
//	3    flexible; the member on whose behalf is committed (KIP-447)
//	4    clients know TRANSACTION_ABORTABLE (KIP-890)
//	5    the group's partition becomes part of the transaction by this request (KIP-890, second part)
//	6    topic ids instead of names
//
// First the transaction coordinator is asked whether the group's partition of __consumer_offsets is part of
// the transaction, unless the transaction has begun there: a late request must not begin a transaction that
// nobody ends. In version 5 the partition is added by the same request. Then the group is asked. Each
// partition has its own outcome; those that do not exist are not passed on.
func TxnOffsetCommit(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.TxnOffsetCommitRequest)
	t := &transactionalCommit{ClusterView: common.NewClusterView(env), client: client, request: body}
	t.timeout = env.Settings.RequestTimeout
	t.commit = groupactor.Commit{
		Generation: body.Generation, MemberID: body.MemberID, InstanceID: body.InstanceID,
	}
	refused := cmp.Or(env.Refusal(client, acl.Write, acl.TransactionalID(body.TransactionalID)),
		env.Refusal(client, acl.Read, acl.Group(body.Group)))
	for i := range body.Topics {
		name := body.Topics[i].Topic
		topic, outcome := common.ResolveTopic(t.Image, body.Version >= 6, name, body.Topics[i].TopicID)
		if code := cmp.Or(refused, common.AuthorizeRead(env, client, topic, name)); code != protocol.None {
			topic, outcome = nil, code
		}
		for j := range body.Topics[i].Partitions {
			p := &body.Topics[i].Partitions[j]
			if _, exists := topic.Partition(p.Partition); !exists {
				t.outcomes = append(t.outcomes, outcome)
				continue
			}
			t.outcomes = append(t.outcomes, common.Forwarded)
			t.commit.Items = append(t.commit.Items, transactionalItem(topic, p))
		}
	}
	return t
}

func transactionalItem(topic *image.Topic, p *kmsg.TxnOffsetCommitRequestTopicPartition,
) groupactor.CommitItem {
	return groupactor.CommitItem{
		TopicPartition: offsets.TopicPartition{Topic: topic.Name, Partition: p.Partition},
		Offset: records.Offset{
			TopicID: topic.ID, Offset: p.Offset, Metadata: records.OrEmpty(p.Metadata),
			LeaderEpoch: common.VisibleEpoch(request.Client{}, p.LeaderEpoch), // No broker commits in a transaction.
		},
		Retention: -1,
	}
}

// transactionalCommit is the task of a TxnOffsetCommit request.
//
//	verifying     the coordinator of the transaction is asked
//	committing    the group is asked
//	done
type transactionalCommit struct {
	common.ClusterView
	client   request.Client
	request  *kmsg.TxnOffsetCommitRequest
	outcomes []protocol.Code // one for each partition of the request
	commit   groupactor.Commit
	timeout  time.Duration

	code  protocol.Code   // for all forwarded offsets
	codes []protocol.Code // for each forwarded offset, if code is None
}

// Start implements call.Task.
func (t *transactionalCommit) Start(q *call.Questions) {
	if len(t.commit.Items) == 0 {
		return
	}
	if t.request.Group == "" {
		t.code = protocol.InvalidGroupID
		return
	}
	replica := t.partition()
	if replica == nil || !replica.Leadership().Ready || t.Env.Redirects(replica) {
		t.code = protocol.NotCoordinator
		return
	}
	verification, err := replica.Verify(t.request.ProducerID, t.request.ProducerEpoch, batch.NoSequence,
		t.request.Version >= 5, t.Env.Now().UnixMilli())
	if err != nil {
		t.code = codeOfVerification(protocol.CodeOf(err), t.request.Version)
		return
	}
	t.commit.Transaction = &groupactor.Transaction{
		ProducerID: t.request.ProducerID, ProducerEpoch: t.request.ProducerEpoch, Verification: verification,
	}
	if verification == nil || verification.Confirmed(t.request.ProducerEpoch) {
		t.ask(q)
		return
	}
	t.verify(q, replica)
}

// partition returns the replica of the group's partition of __consumer_offsets on this broker, nil for none.
func (t *transactionalCommit) partition() *partition.Replica {
	topic := t.Image.Topic(image.OffsetsTopic)
	if topic == nil {
		return nil
	}
	index := coordinatorkit.PartitionOf(t.request.Group, int32(len(topic.Partitions)))
	return t.Env.Replicas.LookupID(topic.ID, index)
}

// verify asks the transaction coordinator whether the partition of replica is part of the transaction.
func (t *transactionalCommit) verify(q *call.Questions, replica *partition.Replica) {
	node, found := coordinatorOf(t.ClusterView, t.request.TransactionalID)
	if !found {
		request.EnsureTransactionsTopic(t.Env)
		t.code = protocol.CoordinatorNotAvailable
		return
	}
	topic := kmsg.NewAddPartitionsToTxnRequestTransactionTopic()
	topic.Topic, topic.Partitions = replica.Topic, []int32{replica.Partition}
	transaction := kmsg.NewAddPartitionsToTxnRequestTransaction()
	transaction.TransactionalID = t.request.TransactionalID
	transaction.ProducerID, transaction.ProducerEpoch = t.request.ProducerID, t.request.ProducerEpoch
	transaction.VerifyOnly = t.request.Version < 5
	transaction.Topics = append(transaction.Topics, topic)
	verifyRequest := kmsg.NewPtrAddPartitionsToTxnRequest()
	verifyRequest.Version = 5
	verifyRequest.Transactions = append(verifyRequest.Transactions, transaction)
	t.code = protocol.CoordinatorLoadInProgress // until the reply comes, as for a timeout in Kafka
	q.Ask(t.Env.Brokers, func(replyTo kit.Address, token uint64) kit.Request {
		return interbroker.Ask{
			Node: node, Request: verifyRequest, ReplyTo: replyTo, Token: token,
			Timeout: min(t.timeout, interbroker.AttemptTimeout),
		}
	})
}

// coordinatorOf returns the broker that coordinates a transactional id: the leader of its partition of
// __transaction_state, which is found as that of a group is.
func coordinatorOf(view common.ClusterView, id string) (int32, bool) {
	topic := view.Image.Topic(image.TransactionsTopic)
	if topic == nil {
		return 0, false
	}
	p, _ := topic.Partition(coordinatorkit.PartitionOf(id, int32(len(topic.Partitions))))
	leader := view.PartitionInfo(p, view.LocalTopic(topic), image.NoListener).Leader
	return leader, leader != partition.NoLeader
}

// ask sends the offset commit to the group coordinator.
func (t *transactionalCommit) ask(q *call.Questions) {
	t.code = protocol.CoordinatorNotAvailable // until the reply comes
	q.Ask(t.Env.Groups, func(replyTo kit.Address, token uint64) kit.Request {
		return groupactor.Ask{
			Group: t.request.Group, Body: t.commit, ReplyTo: replyTo, Token: token,
			Client: classic.Client{ID: t.client.ID, Host: "/" + t.client.Host},
		}
	})
}

// Answer implements call.Task.
func (t *transactionalCommit) Answer(q *call.Questions, reply any) {
	switch m := reply.(type) {
	case interbroker.Answered:
		if t.code = t.verified(m); t.code == protocol.None {
			t.commit.Transaction.Verification.Confirm(t.request.ProducerEpoch)
			t.ask(q)
		}
	case coordinatorkit.Answered:
		t.code = m.Code
		t.codes, _ = m.Result.([]protocol.Code)
	}
}

// verified returns the outcome of the verification: None if the partition is part of the transaction.
func (t *transactionalCommit) verified(m interbroker.Answered) protocol.Code {
	response, is := m.Response.(*kmsg.AddPartitionsToTxnResponse)
	switch {
	case !is:
		return codeOfVerification(protocol.NetworkException, t.request.Version)
	case response.ErrorCode != 0:
		return codeOfVerification(protocol.Code(response.ErrorCode), t.request.Version)
	}
	for _, transaction := range response.Transactions {
		for _, topic := range transaction.Topics {
			for _, p := range topic.Partitions {
				return codeOfVerification(protocol.Code(p.ErrorCode), t.request.Version)
			}
		}
	}
	return protocol.UnknownServerError
}

// codeOfVerification maps the coordinator's code to the one that clients of this version expect, as Kafka's
// AddPartitionsToTxnManager and CoordinatorRuntime do.
func codeOfVerification(code protocol.Code, version int16) protocol.Code {
	switch {
	case code == protocol.ProducerFenced:
		return protocol.InvalidProducerEpoch
	case code == protocol.TransactionAbortable && version < 4, code == protocol.ClusterAuthorizationFailed:
		return protocol.InvalidTxnState
	case code == protocol.NetworkException:
		return protocol.CoordinatorLoadInProgress // Older clients retry this without FindCoordinator.
	case code == protocol.NotEnoughReplicas:
		return protocol.CoordinatorNotAvailable
	}
	return code
}

// Response implements call.Task.
func (t *transactionalCommit) Response() kmsg.Response {
	response := kmsg.NewPtrTxnOffsetCommitResponse()
	outcomes := common.Outcomes{Known: t.outcomes, Code: t.code, Codes: t.codes}
	for _, topic := range t.request.Topics {
		answer := kmsg.NewTxnOffsetCommitResponseTopic()
		answer.Topic, answer.TopicID = topic.Topic, topic.TopicID
		for _, p := range topic.Partitions {
			code := outcomes.Next()
			if code == protocol.CoordinatorLoadInProgress && t.request.Version < 2 {
				code = protocol.CoordinatorNotAvailable // The other code is fatal before Kafka 2.0.
			}
			one := kmsg.NewTxnOffsetCommitResponseTopicPartition()
			one.Partition, one.ErrorCode = p.Partition, int16(code)
			answer.Partitions = append(answer.Partitions, one)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}

// Deadline implements call.Task.
func (t *transactionalCommit) Deadline() time.Duration { return t.timeout }
