package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ConsumerGroupDescribe, versions 0-1 (KIP-848)
//
//	1    which protocol each member speaks (KIP-1099)
//
// Groups of the classic protocol are not found here; DescribeGroups has them.

func consumerGroupDescribe(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ConsumerGroupDescribeRequest)
	task := askGroups(env, client)
	served := servesNewerGroups(env)
	for _, group := range body.Groups {
		one := question{key: group, body: groupactor.DescribeConsumers{}}
		switch {
		case !served:
			one.body, one.code = nil, protocol.UnsupportedVersion
		case group == "":
			one.body, one.code = nil, protocol.InvalidGroupID
		}
		if one.body != nil {
			one.refuse(env.Refusal(client, acl.Describe, acl.Group(group)))
		}
		task.items = append(task.items, one)
	}
	task.respond = func(items []question) kmsg.Response {
		response := kmsg.NewPtrConsumerGroupDescribeResponse()
		for i := range items {
			answer := describedConsumers(&items[i])
			if body.IncludeAuthorizedOperations && answer.ErrorCode == 0 {
				answer.AuthorizedOperations = env.Operations(client, groupOperations, acl.Group(answer.Group))
			}
			if !mayKnow(env, client, &answer) {
				answer = unauthorizedGroup(answer.Group)
			}
			for j := range answer.Members {
				member := &answer.Members[j]
				member.SubscribedTopics = topicAccess{env, client}.visible(member.SubscribedTopics)
			}
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}

// mayKnow tells whether the client may know of all topics that a group reads.
func mayKnow(env *request.Env, client request.Client, group *kmsg.ConsumerGroupDescribeResponseGroup) bool {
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
	answer.ErrorMessage = pointer(mayNotKnow)
	return answer
}

const mayNotKnow = "The group has described topic(s) that the client is not authorized to describe."

func describedConsumers(one *question) kmsg.ConsumerGroupDescribeResponseGroup {
	answer, is := one.result.(kmsg.ConsumerGroupDescribeResponseGroup)
	if !is {
		answer = kmsg.NewConsumerGroupDescribeResponseGroup()
		answer.Group, answer.ErrorCode = one.key, int16(one.code)
		if one.code == protocol.GroupIDNotFound {
			answer.ErrorMessage = one.absence("consumer")
		}
	}
	return answer
}
