package txn

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// InitProducerID, versions 0-5
//
//	2    flexible
//	3    the producer may send the id and epoch it has (KIP-360)
//	4    PRODUCER_FENCED
//	5    TRANSACTION_ABORTABLE (KIP-890)
//
// A producer without a transactional id gets a new id and epoch 0, whatever it had before, as in Kafka: its
// sequence numbers start again with the id.
//
// A transactional id belongs to its coordinator, which gives the producer an id and epoch that fence its
// predecessors, and aborts their transactions (package transaction). An empty transactional id is an error of
// the client.
//
// With admintag.Abort, the request aborts one transaction for an operator and assigns no producer id.

// TryInitProducerID refuses invalid requests, and returns nil for others.
func TryInitProducerID(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.InitProducerIDRequest)
	if (body.ProducerID == -1) != (body.ProducerEpoch == -1) {
		return producerIDRefused(protocol.InvalidRequest)
	}
	if body.TransactionalID == nil && !mayWriteSomewhere(env, client) {
		return producerIDRefused(protocol.ClusterAuthorizationFailed)
	}
	return nil
}

// mayWriteSomewhere reports whether the client may get a producer id: it needs IDEMPOTENT_WRITE on the
// cluster or WRITE on any topic (KIP-679).
func mayWriteSomewhere(env *request.Env, client request.Client) bool {
	return env.May(client, acl.IdempotentWrite, acl.Cluster) ||
		env.MaySome(client, acl.Write, acl.Topic("").Type)
}

func producerIDRefused(code protocol.Code) *kmsg.InitProducerIDResponse {
	response := kmsg.NewPtrInitProducerIDResponse()
	response.ErrorCode, response.ProducerID, response.ProducerEpoch = int16(code), -1, -1
	return response
}

// InitProducerID handles InitProducerID requests.
func InitProducerID(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.InitProducerIDRequest)
	if body.TransactionalID == nil {
		// After a timeout the producer should retry, which is safe because it has not been given an id.
		return &producerIDTask{env: env, response: producerIDRefused(protocol.CoordinatorLoadInProgress)}
	}
	init := transaction.Init{TimeoutMillis: body.TransactionTimeoutMillis}
	if body.ProducerID != -1 {
		init.Expected = &transaction.Producer{ID: body.ProducerID, Epoch: body.ProducerEpoch}
	}
	respond := func(one common.CoordinatorCall) kmsg.Response {
		response := producerIDRefused(one.Code)
		response.ErrorCode = fencedBefore(4, body.Version, one.Code)
		if producer, is := one.Result.(transaction.Producer); is {
			response.ProducerID, response.ProducerEpoch = producer.ID, producer.Epoch
		}
		return response
	}
	if abort, found := admintag.FindAbort(&body.UnknownTags); found {
		producer := transaction.Producer{ID: body.ProducerID, Epoch: body.ProducerEpoch}
		terminate := transaction.Terminate{Producer: producer, Started: abort.Started}
		return newProducerTask(env, client, *body.TransactionalID, terminate, respond)
	}
	return newProducerTask(env, client, *body.TransactionalID, init, respond)
}

// producerIDTask is the task of an InitProducerID request without a transactional id.
type producerIDTask struct {
	env      *request.Env
	response *kmsg.InitProducerIDResponse
}

// Start implements call.Task.
func (p *producerIDTask) Start(q *call.Questions) {
	q.Ask(p.env.Metadata, func(replyTo kit.Address, token uint64) kit.Request {
		return metadata.AllocateProducerID{ReplyTo: replyTo, Token: token}
	})
}

// Answer implements call.Task.
func (p *producerIDTask) Answer(_ *call.Questions, reply any) {
	allocated, is := reply.(metadata.ProducerIDAllocated)
	if !is || allocated.Err != nil {
		return
	}
	p.response = kmsg.NewPtrInitProducerIDResponse()
	p.response.ProducerID, p.response.ProducerEpoch = allocated.ID, 0
}

// Response implements call.Task.
func (p *producerIDTask) Response() kmsg.Response { return p.response }

// Deadline implements call.Task.
func (p *producerIDTask) Deadline() time.Duration { return p.env.Settings.RequestTimeout }
