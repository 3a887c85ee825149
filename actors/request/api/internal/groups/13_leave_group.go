package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// LeaveGroup, versions 0-5
//
//	3    several members at once, static ones by their instance (KIP-345)
//	4    flexible
//	5    the reason (KIP-800)
func LeaveGroup(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.LeaveGroupRequest)
	timeout := env.Settings.RequestTimeout
	respond := func(one common.CoordinatorCall) kmsg.Response {
		if response, is := one.Result.(*kmsg.LeaveGroupResponse); is {
			return response
		}
		response := kmsg.NewPtrLeaveGroupResponse()
		if one.Code != protocol.UnknownMemberID || body.Version < 3 {
			response.ErrorCode = int16(one.Code)
			return response
		}
		for _, member := range body.Members { // a group that does not exist has no members
			answer := kmsg.NewLeaveGroupResponseMember()
			answer.MemberID, answer.InstanceID = member.MemberID, member.InstanceID
			answer.ErrorCode = int16(one.Code)
			response.Members = append(response.Members, answer)
		}
		return response
	}
	return common.NewMemberTask(env, client, body.Group, body, timeout, respond)
}
