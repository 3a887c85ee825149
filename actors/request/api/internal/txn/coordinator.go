package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/protocol"
)

// newTransactionsTask returns a task that sends its calls to transaction coordinators. The caller sets Items
// and Respond.
func newTransactionsTask(env *request.Env, client request.Client) *common.CoordinatorTask {
	var from coordinatorkit.Connection
	if client.Connection != nil {
		from = *client.Connection
	}
	return &common.CoordinatorTask{
		Timeout: env.Settings.RequestTimeout,
		Tell: func(one *common.CoordinatorCall, replyTo kit.Address, token uint64) {
			if env.RedirectsKey(image.TransactionsTopic, one.Key) {
				replyTo.Tell(coordinatorkit.Answered{Token: token, Code: protocol.NotCoordinator})
				return
			}
			env.Transactions.Call(replyTo, 0, func(to kit.Address) kit.Request {
				return coordinator.Ask{ID: one.Key, Body: one.Body, From: from, ReplyTo: to, Token: token}
			})
		},
	}
}

// newProducerTask returns the task of a producer's request about its transactional id. The id must not be
// empty, and the client needs the WRITE permission on it.
func newProducerTask(env *request.Env, client request.Client, id string, body any,
	respond func(one common.CoordinatorCall) kmsg.Response,
) *common.CoordinatorTask {
	task := newTransactionsTask(env, client).ForKey(id, body, protocol.InvalidRequest, respond)
	task.Items[0].Reject(env.Refusal(client, acl.Write, acl.TransactionalID(id)))
	return task
}

// fencedBefore returns code as a client of the given request version understands it. PRODUCER_FENCED was
// introduced in version first of the API; older versions get INVALID_PRODUCER_EPOCH.
func fencedBefore(first, version int16, code protocol.Code) int16 {
	if code == protocol.ProducerFenced && version < first {
		code = protocol.InvalidProducerEpoch
	}
	return int16(code)
}
