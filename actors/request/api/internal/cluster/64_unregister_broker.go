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
	task := &unregistration{}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	task.Items = []common.Change{{Request: controller.UnregisterBroker{ID: body.BrokerID}}}
	return task
}

// unregistration is the task of an UnregisterBroker request.
type unregistration struct{ common.ChangeTask }

// Response implements call.Task.
func (u *unregistration) Response() kmsg.Response {
	response := kmsg.NewPtrUnregisterBrokerResponse()
	if err := u.Items[0].Outcome(); err != nil {
		response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	}
	return response
}
