package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ConsumerGroupHeartbeat, versions 0-1 (KIP-848)
//
//	1    subscriptions by a regular expression; clients make their member ids (KIP-1082)
//
// The API is served while the feature group.version is on. A member that subscribes by name may do so to
// topics that it may describe; a regular expression matches only such topics.
func ConsumerGroupHeartbeat(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
	respond := func(one common.CoordinatorCall) kmsg.Response {
		if response, is := one.Result.(*kmsg.ConsumerGroupHeartbeatResponse); is {
			return response
		}
		if body.Group == "" {
			return consumer.Refused(protocol.Errorf(one.Code, "GroupId can't be empty."))
		}
		return consumer.Refused(&protocol.Error{Code: rejoinsAfterSwitch(env, one.Code, body.MemberEpoch)})
	}
	return common.NewHeartbeatTask(env, client, consumerGroupsEnabled(env), body.Group, body,
		body.SubscribedTopicNames, respond)
}

// rejoinsAfterSwitch returns the code for a heartbeat. A member that comes from the source of a mirror finds
// no group here unless that had committed offsets. GROUP_ID_NOT_FOUND would end the consumer, whereas an
// unknown member joins again.
func rejoinsAfterSwitch(env *request.Env, code protocol.Code, memberEpoch int32) protocol.Code {
	if code == protocol.GroupIDNotFound && memberEpoch > 0 && len(image.StoredMirrors(env.Image())) > 0 {
		return protocol.UnknownMemberID
	}
	return code
}

// consumerGroupsEnabled reports whether the cluster has enabled the consumer group protocol (KIP-848).
func consumerGroupsEnabled(env *request.Env) bool {
	return env.Image().Feature(features.GroupVersion) >= 1
}
