package topics

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// IncrementalAlterConfigs, versions 0-1 (KIP-339)
//
//	1    flexible
//
// Operations: SET, DELETE (back to the default), APPEND to a list and SUBTRACT from one. A resource is
// changed as a whole or not at all.
func IncrementalAlterConfigs(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.IncrementalAlterConfigsRequest)
	all := make([]alteration, len(body.Resources))
	for i, resource := range body.Resources {
		all[i].kind, all[i].name = resource.ResourceType, resource.ResourceName
		for _, one := range resource.Configs {
			all[i].set(one.Name, controller.Operation(one.Op), one.Value)
		}
	}
	task := common.NewChangeTask(env, env.Settings.RequestTimeout)
	task.Items = planAlterations(env, client, all, false, body.ValidateOnly)
	task.Respond = func(items []common.Change) kmsg.Response {
		response := kmsg.NewPtrIncrementalAlterConfigsResponse()
		response.Resources = make([]kmsg.IncrementalAlterConfigsResponseResource, 0, len(items))
		for i := range items {
			answer := kmsg.NewIncrementalAlterConfigsResponseResource()
			answer.ResourceType = body.Resources[i].ResourceType
			answer.ResourceName = body.Resources[i].ResourceName
			answer.ErrorCode, answer.ErrorMessage = items[i].ErrorFields()
			response.Resources = append(response.Resources, answer)
		}
		return response
	}
	return task
}
