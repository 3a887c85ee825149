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

// ConsumerGroupDescribe, versions 0-1 (KIP-848)
//
//	1    which protocol each member speaks (KIP-1099)
//
// Groups of the classic protocol are not found here; DescribeGroups has them.
func ConsumerGroupDescribe(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ConsumerGroupDescribeRequest)
	task := common.NewGroupsTask(env, client)
	served := consumerGroupsEnabled(env)
	for _, group := range body.Groups {
		task.Items = append(task.Items,
			common.NewEpochGroupCall(env, client, served, group, acl.Describe, groupactor.DescribeConsumers{}))
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrConsumerGroupDescribeResponse()
		for i := range items {
			answer := describedConsumers(&items[i])
			if body.IncludeAuthorizedOperations && answer.ErrorCode == 0 {
				answer.AuthorizedOperations = env.Operations(client, common.GroupOperations, acl.Group(answer.Group))
			}
			if !mayDescribeTopics(env, client, &answer) {
				answer = unauthorizedGroup(answer.Group)
			}
			for j := range answer.Members {
				member := &answer.Members[j]
				member.SubscribedTopics = common.TopicAccess{Env: env, Client: client}.Visible(member.SubscribedTopics)
			}
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}

// mayDescribeTopics reports whether the client may describe all topics that a group reads.
func mayDescribeTopics(env *request.Env, client request.Client,
	group *kmsg.ConsumerGroupDescribeResponseGroup,
) bool {
	for i := range group.Members {
		member := &group.Members[i]
		for _, assignment := range []*kmsg.Assignment{&member.Assignment, &member.TargetAssignment} {
			for _, topic := range assignment.TopicPartitions {
				if !env.May(client, acl.Describe, acl.Topic(topic.Topic)) {
					return false
				}
			}
		}
	}
	return true
}

func unauthorizedGroup(group string) kmsg.ConsumerGroupDescribeResponseGroup {
	answer := kmsg.NewConsumerGroupDescribeResponseGroup()
	answer.Group, answer.ErrorCode = group, int16(protocol.TopicAuthorizationFailed)
	answer.ErrorMessage = new(common.UnauthorizedTopicsMessage)
	return answer
}

func describedConsumers(one *common.CoordinatorCall) kmsg.ConsumerGroupDescribeResponseGroup {
	answer, is := one.Result.(kmsg.ConsumerGroupDescribeResponseGroup)
	if !is {
		answer = kmsg.NewConsumerGroupDescribeResponseGroup()
		answer.Group, answer.ErrorCode = one.Key, int16(one.Code)
		if one.Code == protocol.GroupIDNotFound {
			answer.ErrorMessage = one.NotFoundMessage("consumer")
		}
	}
	return answer
}
