package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// UnregisterBroker, version 0
//
// The cluster removes a broker that is gone for good. A broker with replicas is refused. Kafka would silently
// leave their partitions under-replicated; here the replicas have to be reassigned first.
func UnregisterBroker(env *request.Env, _ request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.UnregisterBrokerRequest)
	task := common.NewChangeTask(env, env.Settings.RequestTimeout)
	task.Items = []common.Change{{Request: controller.UnregisterBroker{ID: body.BrokerID}}}
	task.Respond = func(items []common.Change) kmsg.Response {
		response := kmsg.NewPtrUnregisterBrokerResponse()
		response.ErrorCode, response.ErrorMessage = items[0].ErrorFields()
		return response
	}
	return task
}
