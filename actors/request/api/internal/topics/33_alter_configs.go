package topics

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterConfigs, versions 0-2
//
//	1    quotas count; there are none here
//	2    flexible
//
// The request replaces all configs of a resource: those that it does not mention return to their defaults.
// IncrementalAlterConfigs (44) changes single configs.
func AlterConfigs(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterConfigsRequest)
	all := make([]alteration, len(body.Resources))
	for i, resource := range body.Resources {
		all[i].kind, all[i].name = resource.ResourceType, resource.ResourceName
		for _, one := range resource.Configs {
			all[i].set(one.Name, controller.Set, one.Value)
		}
	}
	task := common.NewChangeTask(env, env.Settings.RequestTimeout)
	task.Items = planAlterations(env, client, all, true, body.ValidateOnly)
	task.Respond = func(items []common.Change) kmsg.Response {
		response := kmsg.NewPtrAlterConfigsResponse()
		response.Resources = make([]kmsg.AlterConfigsResponseResource, 0, len(items))
		for i := range items {
			answer := kmsg.NewAlterConfigsResponseResource()
			answer.ResourceType = body.Resources[i].ResourceType
			answer.ResourceName = body.Resources[i].ResourceName
			answer.ErrorCode, answer.ErrorMessage = items[i].ErrorFields()
			response.Resources = append(response.Resources, answer)
		}
		return response
	}
	return task
}
