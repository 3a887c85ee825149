package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/transactions/coordinator"
	"github.com/chronik-go/chronik/protocol"
)

// askIDs returns the task of a request about transactional ids, without items yet.
func askIDs(env *request.Env) *common.CoordinatorTask {
	return &common.CoordinatorTask{
		Timeout: env.Settings.RequestTimeout,
		Tell: func(one *common.CoordinatorCall, replyTo kit.Address, token uint64) {
			env.Transactions.Tell(coordinator.Ask{ID: one.Key, Body: one.Body, ReplyTo: replyTo, Token: token})
		},
	}
}

// askID returns the task of a producer's request about its id. An empty one is a mistake of the client.
func askID(env *request.Env, client request.Client, id string, body any,
	respond func(one common.CoordinatorCall) kmsg.Response,
) *common.CoordinatorTask {
	task := askIDs(env).ForKey(id, body, protocol.InvalidRequest, respond)
	task.Items[0].Reject(env.Refusal(client, acl.Write, acl.TransactionalID(id)))
	return task
}

// fencedBefore returns the code of a producer that was fenced as a client knows it: PRODUCER_FENCED came
// with a version of each request, and stood under INVALID_PRODUCER_EPOCH before.
func fencedBefore(first, version int16, code protocol.Code) int16 {
	if code == protocol.ProducerFenced && version < first {
		code = protocol.InvalidProducerEpoch
	}
	return int16(code)
}
