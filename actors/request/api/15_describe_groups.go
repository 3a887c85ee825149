package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeGroups, versions 0-6
//
//	3    what the client may do
//	4    static members (KIP-345)
//	5    flexible
//	6    GROUP_ID_NOT_FOUND and a message for a group that does not exist, which was a Dead one before

// groupOperations are the possible operations on a group.
const groupOperations = read | remove | describe | describeConfig | alterConfig

func describeGroups(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DescribeGroupsRequest)
	task := askGroups(env, client)
	for _, group := range body.Groups {
		one := question{key: group, body: groupactor.Describe{}}
		one.refuse(env.Refusal(client, acl.Describe, acl.Group(group)))
		task.items = append(task.items, one)
	}
	task.respond = func(items []question) kmsg.Response {
		response := kmsg.NewPtrDescribeGroupsResponse()
		for i := range items {
			answer := describedGroup(body, &items[i])
			if body.IncludeAuthorizedOperations && answer.ErrorCode == 0 {
				answer.AuthorizedOperations = env.Operations(client, groupOperations, acl.Group(answer.Group))
			}
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}

func describedGroup(body *kmsg.DescribeGroupsRequest, one *question) kmsg.DescribeGroupsResponseGroup {
	answer, is := one.result.(kmsg.DescribeGroupsResponseGroup)
	if !is {
		answer = kmsg.NewDescribeGroupsResponseGroup()
		answer.Group, answer.ErrorCode = one.key, int16(one.code)
		if one.code == protocol.GroupIDNotFound {
			answer.State = classic.Dead.String()
			answer.ErrorMessage = one.absence("classic")
			if body.Version < 6 {
				answer.ErrorCode = int16(protocol.None)
			}
		}
	}
	return answer
}
