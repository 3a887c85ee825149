package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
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

func deleteGroups(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteGroupsRequest)
	task := askGroups(env, client)
	for _, group := range body.Groups {
		one := question{key: group, body: groupactor.Delete{}}
		one.refuse(env.Refusal(client, acl.Delete, acl.Group(group)))
		task.items = append(task.items, one)
	}
	task.respond = func(items []question) kmsg.Response {
		response := kmsg.NewPtrDeleteGroupsResponse()
		for i := range items {
			answer := kmsg.NewDeleteGroupsResponseGroup()
			answer.Group, answer.ErrorCode = items[i].key, int16(items[i].code)
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}
