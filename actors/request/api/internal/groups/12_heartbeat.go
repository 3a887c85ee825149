package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// Heartbeat, versions 0-4
//
//	1    throttle time
//	3    static members (KIP-345)
//	4    flexible
func Heartbeat(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.HeartbeatRequest)
	timeout := env.Settings.RequestTimeout
	respond := func(one common.CoordinatorCall) kmsg.Response {
		if response, is := one.Result.(*kmsg.HeartbeatResponse); is {
			return response
		}
		response := kmsg.NewPtrHeartbeatResponse()
		response.ErrorCode = int16(classicMemberCode(one.Code))
		return response
	}
	return common.NewMemberTask(env, client, body.Group, body, timeout, respond)
}

// classicMemberCode replaces COORDINATOR_LOAD_IN_PROGRESS, which the Java consumer throws to the application
// if Heartbeat or SyncGroup returns it. Kafka accepts such a heartbeat unchecked, but that would renew a
// session without a leadership check.
func classicMemberCode(code protocol.Code) protocol.Code {
	if code == protocol.CoordinatorLoadInProgress {
		return protocol.CoordinatorNotAvailable
	}
	return code
}
