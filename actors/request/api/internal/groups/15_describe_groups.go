package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeGroups, versions 0-6
//
//	3    authorized operations (KIP-430)
//	4    static members (KIP-345)
//	5    flexible
//	6    GROUP_ID_NOT_FOUND and a message for a group that does not exist, which was a Dead one before

// DescribeGroups handles DescribeGroups requests, and the queries of package evidence that they may carry.
func DescribeGroups(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DescribeGroupsRequest)
	if query, err := evidence.FindQuery(&body.UnknownTags); query != nil || err != nil {
		return reportEvidence(env, client, query, err)
	}
	task := common.NewGroupsTask(env, client)
	for _, group := range body.Groups {
		task.Items = append(task.Items,
			common.NewGroupCall(env, client, group, acl.Describe, groupactor.Describe{}))
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrDescribeGroupsResponse()
		for i := range items {
			answer := describedGroup(body, &items[i])
			if body.IncludeAuthorizedOperations && answer.ErrorCode == 0 {
				answer.AuthorizedOperations = env.Operations(client, common.GroupOperations, acl.Group(answer.Group))
			}
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}

func describedGroup(body *kmsg.DescribeGroupsRequest, one *common.CoordinatorCall,
) kmsg.DescribeGroupsResponseGroup {
	answer, is := one.Result.(kmsg.DescribeGroupsResponseGroup)
	if !is {
		answer = kmsg.NewDescribeGroupsResponseGroup()
		answer.Group, answer.ErrorCode = one.Key, int16(one.Code)
		if one.Code == protocol.GroupIDNotFound {
			answer.State = classic.Dead.String()
			answer.ErrorMessage = one.NotFoundMessage("classic")
			if body.Version < 6 {
				answer.ErrorCode = int16(protocol.None)
			}
		}
	}
	return answer
}
