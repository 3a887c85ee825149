package groups

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// JoinGroup, versions 0-9
//
//	1    rebalance timeout
//	4    a new member is given an id first (KIP-394)
//	5    static members (KIP-345)
//	6    flexible
//	7    the protocol type in the response (KIP-559)
//	8    the reason (KIP-800)
//	9    a static leader may be told to leave the assignment as it is (KIP-814)
//
// The response is sent when the rebalance ends, which may take minutes. Other requests of the connection are
// handled meanwhile; only their responses wait.
func JoinGroup(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.JoinGroupRequest)
	respond := func(one common.CoordinatorCall) kmsg.Response {
		if response, is := one.Result.(*kmsg.JoinGroupResponse); is {
			return response
		}
		response := kmsg.NewPtrJoinGroupResponse()
		response.ErrorCode, response.MemberID, response.Generation = int16(one.Code), body.MemberID, -1
		return response
	}
	return common.NewMemberTask(env, client, body.Group, body, maxRebalanceTimeout, respond)
}

// maxRebalanceTimeout is the deadline of requests that wait for a rebalance. No member can ask for a longer
// rebalance timeout. The group enforces the real timeout; this one only covers a group that never replies.
const maxRebalanceTimeout = math.MaxInt32 * time.Millisecond
