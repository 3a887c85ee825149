package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ShareGroupHeartbeat, version 1 (KIP-932)
//
// It is served while the feature share.version is on. Members may subscribe to topics that they may describe.

func shareGroupHeartbeat(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ShareGroupHeartbeatRequest)
	timeout := env.Settings.RequestTimeout
	task := askGroup(env, client, body.GroupID, body, timeout, func(one question) kmsg.Response {
		if response, is := one.result.(*kmsg.ShareGroupHeartbeatResponse); is {
			return response
		}
		if body.GroupID == "" {
			return share.Refused(protocol.Errorf(one.code, "GroupId can't be empty."))
		}
		return share.Refused(&protocol.Error{Code: one.code})
	})
	one := &task.items[0]
	switch {
	case !servesShareGroups(env):
		one.body, one.code = nil, protocol.UnsupportedVersion
	case body.GroupID == "":
		one.code = protocol.InvalidRequest
	}
	for _, name := range body.SubscribedTopicNames {
		if one.body != nil {
			one.refuse(env.Refusal(client, acl.Describe, acl.Topic(name)))
		}
	}
	return task
}

// servesShareGroups tells whether the cluster has agreed on share groups.
func servesShareGroups(env *request.Env) bool { return env.Image().Feature(features.ShareVersion) >= 1 }

// shareQuestion is a question to a share group by somebody who needs a permission on it.
func shareQuestion(env *request.Env, client request.Client, group string, needs acl.Operation, body any,
) question {
	one := question{key: group, body: body}
	switch {
	case !servesShareGroups(env):
		one.refuse(protocol.UnsupportedVersion)
	case group == "":
		one.refuse(protocol.InvalidGroupID)
	default:
		one.refuse(env.Refusal(client, needs, acl.Group(group)))
	}
	return one
}

// shareMessage says in words why a question to a share group was refused, nil where the code says enough.
func shareMessage(one *question) *string {
	switch one.code {
	case protocol.GroupIDNotFound:
		return one.absence("share")
	case protocol.NonEmptyGroup:
		return pointer("Share group " + one.key + " has members.")
	}
	return nil
}
