package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// EndTxn, versions 0-5
//
//	2    PRODUCER_FENCED
//	3    flexible
//	4    TRANSACTION_ABORTABLE
//	5    transaction version 2: the response has the id and epoch of the next transaction (KIP-890)
//
// The response is sent once the commit or abort is decided. The transaction markers are written afterwards.
func EndTxn(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.EndTxnRequest)
	end := transaction.End{
		Producer:   transaction.Producer{ID: body.ProducerID, Epoch: body.ProducerEpoch},
		Commit:     body.Commit,
		TxnVersion: transaction.Version0,
	}
	if body.Version > 4 {
		end.TxnVersion = transaction.Version2
	}
	respond := func(one common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrEndTxnResponse()
		response.ErrorCode = fencedBefore(2, body.Version, one.Code)
		response.ProducerID, response.ProducerEpoch = -1, -1
		if producer, is := one.Result.(transaction.Producer); is {
			response.ProducerID, response.ProducerEpoch = producer.ID, producer.Epoch
		}
		return response
	}
	return newProducerTask(env, client, body.TransactionalID, end, respond)
}
