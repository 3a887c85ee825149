package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ShareGroupHeartbeat, version 1 (KIP-932)
//
// The API is served while the feature share.version is on. Members may subscribe to topics that they may
// describe.
func ShareGroupHeartbeat(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ShareGroupHeartbeatRequest)
	respond := func(one common.CoordinatorCall) kmsg.Response {
		if response, is := one.Result.(*kmsg.ShareGroupHeartbeatResponse); is {
			return response
		}
		if body.GroupID == "" {
			return share.Refused(protocol.Errorf(one.Code, "GroupId can't be empty."))
		}
		return share.Refused(&protocol.Error{Code: one.Code})
	}
	return common.NewHeartbeatTask(env, client, shareGroupsEnabled(env), body.GroupID, body,
		body.SubscribedTopicNames, respond)
}

// shareGroupsEnabled reports whether the cluster has enabled share groups (KIP-932).
func shareGroupsEnabled(env *request.Env) bool {
	return env.Image().Feature(features.ShareVersion) >= 1
}

// newGroupCall returns a call to the coordinator of a share group. The call fails at once if share groups
// are disabled, the group id is empty, or the client lacks the permission needs on the group.
func newGroupCall(env *request.Env, client request.Client, group string, needs acl.Operation, body any,
) common.CoordinatorCall {
	return common.NewEpochGroupCall(env, client, shareGroupsEnabled(env), group, needs, body)
}

// errorMessage returns the error message of a failed call, or nil if the code needs none.
func errorMessage(one *common.CoordinatorCall) *string {
	switch one.Code {
	case protocol.GroupIDNotFound:
		return one.NotFoundMessage("share")
	case protocol.NonEmptyGroup:
		return new("Share group " + one.Key + " has members.")
	}
	return nil
}
