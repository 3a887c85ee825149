package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// SyncGroup, versions 0-5
//
//	3    static members (KIP-345)
//	4    flexible
//	5    protocol type and name, in both directions (KIP-559); the request has to name them
//
// The response is sent when the assignment of the group's leader is committed.
func SyncGroup(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.SyncGroupRequest)
	respond := func(one common.CoordinatorCall) kmsg.Response {
		if response, is := one.Result.(*kmsg.SyncGroupResponse); is {
			return response
		}
		response := kmsg.NewPtrSyncGroupResponse()
		response.ErrorCode, response.MemberAssignment = int16(classicMemberCode(one.Code)), []byte{}
		return response
	}
	task := common.NewMemberTask(env, client, body.Group, body, maxRebalanceTimeout, respond)
	if body.Version >= 5 && (body.ProtocolType == nil || body.Protocol == nil) {
		task.Items[0].Body, task.Items[0].Code = nil, protocol.InconsistentGroupProtocol
	}
	return task
}
