package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// StreamsGroupDescribe, versions 0-1 (KIP-1071)
//
//	1    the name of the assignor (KIP-1357); whole descriptions of topologies, of which there are none here:
//	     in Kafka they need a plugin (KIP-1331)
func StreamsGroupDescribe(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.StreamsGroupDescribeRequest)
	task := common.NewGroupsTask(env, client)
	served := streamsGroupsEnabled(env)
	for _, group := range body.Groups {
		task.Items = append(task.Items,
			common.NewEpochGroupCall(env, client, served, group, acl.Describe, streams.Describe{}))
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		response := kmsg.NewPtrStreamsGroupDescribeResponse()
		for i := range items {
			answer := describedStreams(&items[i])
			if !mayDescribeTopology(env, client, answer.Topology) {
				answer = kmsg.NewStreamsGroupDescribeResponseGroup()
				answer.Group, answer.ErrorCode = items[i].Key, int16(protocol.TopicAuthorizationFailed)
				answer.ErrorMessage = new(common.UnauthorizedTopicsMessage)
			}
			if body.IncludeAuthorizedOperations && answer.ErrorCode == 0 {
				answer.AuthorizedOperations = env.Operations(client, common.GroupOperations, acl.Group(answer.Group))
			}
			if body.IncludeTopologyDescription && answer.ErrorCode == 0 {
				answer.TopologyDescriptionStatus = notStored
			}
			response.Groups = append(response.Groups, answer)
		}
		return response
	}
	return task
}

// notStored is the status of a topology description that the broker does not store.
const notStored = 1

// mayDescribeTopology reports whether the client may describe all topics of an application.
func mayDescribeTopology(env *request.Env, client request.Client,
	t *kmsg.StreamsGroupDescribeResponseGroupTopology,
) bool {
	if t == nil {
		return true
	}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		names := slices.Concat(s.SourceTopics, s.RepartitionSinkTopics)
		for _, info := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			names = append(names, info.Topic)
		}
		for _, name := range names {
			if !env.May(client, acl.Describe, acl.Topic(name)) {
				return false
			}
		}
	}
	return true
}

func describedStreams(one *common.CoordinatorCall) kmsg.StreamsGroupDescribeResponseGroup {
	answer, is := one.Result.(kmsg.StreamsGroupDescribeResponseGroup)
	if !is {
		answer = kmsg.NewStreamsGroupDescribeResponseGroup()
		answer.Group, answer.ErrorCode = one.Key, int16(one.Code)
		if one.Code == protocol.GroupIDNotFound {
			answer.ErrorMessage = one.NotFoundMessage("streams")
		}
	}
	return answer
}
