package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ShareGroupDescribe, version 1 (KIP-932)
func ShareGroupDescribe(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ShareGroupDescribeRequest)
	task := common.NewGroupsTask(env, client)
	for _, group := range body.GroupIDs {
		task.Items = append(task.Items, newGroupCall(env, client, group, acl.Describe, share.Describe{}))
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrShareGroupDescribeResponse()
		for i := range items {
			answer, is := items[i].Result.(kmsg.ShareGroupDescribeResponseGroup)
			switch {
			case !is:
				answer = kmsg.NewShareGroupDescribeResponseGroup()
				answer.GroupID, answer.ErrorCode = items[i].Key, int16(items[i].Code)
				answer.ErrorMessage = errorMessage(&items[i])
			case !mayDescribeTopics(env, client, &answer):
				answer = kmsg.NewShareGroupDescribeResponseGroup()
				answer.GroupID, answer.ErrorCode = items[i].Key, int16(protocol.TopicAuthorizationFailed)
				answer.ErrorMessage = new(common.UnauthorizedTopicsMessage)
			case body.IncludeAuthorizedOperations:
				answer.AuthorizedOperations = env.Operations(client, common.GroupOperations, acl.Group(answer.GroupID))
			}
			for j := range answer.Members {
				member := &answer.Members[j]
				access := common.TopicAccess{Env: env, Client: client}
				member.SubscribedTopicNames = access.Visible(member.SubscribedTopicNames)
			}
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}

// mayDescribeTopics reports whether the client may describe all topics that a share group reads.
func mayDescribeTopics(env *request.Env, client request.Client, group *kmsg.ShareGroupDescribeResponseGroup,
) bool {
	for i := range group.Members {
		for _, topic := range group.Members[i].Assignment.TopicPartitions {
			if !env.May(client, acl.Describe, acl.Topic(topic.Topic)) {
				return false
			}
		}
	}
	return true
}
