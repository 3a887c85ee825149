package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DeleteGroups, versions 0-3
//
//	2    flexible
//	3    a message beside the code: Kafka has one only where its plugin for topologies fails (KIP-1331), so
//	     there is none here
//
// A group that has members is not deleted.
func DeleteGroups(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteGroupsRequest)
	task := common.NewGroupsTask(env, client)
	for _, group := range body.Groups {
		task.Items = append(task.Items, common.NewGroupCall(env, client, group, acl.Delete, groupactor.Delete{}))
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrDeleteGroupsResponse()
		for i := range items {
			answer := kmsg.NewDeleteGroupsResponseGroup()
			answer.Group, answer.ErrorCode = items[i].Key, int16(items[i].Code)
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}
