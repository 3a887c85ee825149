package api

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/streams"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// StreamsGroupDescribe, versions 0-1 (KIP-1071)
//
//	1    the name of the assignor (KIP-1357); whole descriptions of topologies, of which there are none here:
//	     in Kafka they need a plugin (KIP-1331)

func streamsGroupDescribe(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.StreamsGroupDescribeRequest)
	task := askGroups(env, client)
	served := servesStreams(env)
	for _, group := range body.Groups {
		one := question{key: group, body: streams.Describe{}}
		switch {
		case !served:
			one.refuse(protocol.UnsupportedVersion)
		case group == "":
			one.refuse(protocol.InvalidGroupID)
		default:
			one.refuse(env.Refusal(client, acl.Describe, acl.Group(group)))
		}
		task.items = append(task.items, one)
	}
	task.respond = func(items []question) kmsg.Response {
		response := kmsg.NewPtrStreamsGroupDescribeResponse()
		for i := range items {
			answer := describedStreams(&items[i])
			if !mayKnowTopology(env, client, answer.Topology) {
				answer = kmsg.NewStreamsGroupDescribeResponseGroup()
				answer.Group, answer.ErrorCode = items[i].key, int16(protocol.TopicAuthorizationFailed)
				answer.ErrorMessage = pointer(mayNotKnow)
			}
			if body.IncludeAuthorizedOperations && answer.ErrorCode == 0 {
				answer.AuthorizedOperations = env.Operations(client, groupOperations, acl.Group(answer.Group))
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

// notStored is the status of a description that nobody keeps.
const notStored = 1

// mayKnowTopology tells whether the client may know of all topics of an application.
func mayKnowTopology(env *request.Env, client request.Client,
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

func describedStreams(one *question) kmsg.StreamsGroupDescribeResponseGroup {
	answer, is := one.result.(kmsg.StreamsGroupDescribeResponseGroup)
	if !is {
		answer = kmsg.NewStreamsGroupDescribeResponseGroup()
		answer.Group, answer.ErrorCode = one.key, int16(one.code)
		if one.code == protocol.GroupIDNotFound {
			answer.ErrorMessage = one.absence("streams")
		}
	}
	return answer
}
