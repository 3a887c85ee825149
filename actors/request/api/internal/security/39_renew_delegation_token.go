package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// RenewDelegationToken, versions 1-2 (KIP-48)
//
//	2    flexible
//
// A token can be renewed by its owner and its renewers, and not beyond its longest lifetime.
func RenewDelegationToken(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.RenewDelegationTokenRequest)
	period := tokenLifetime.Milliseconds()
	if body.RenewTimeMillis > 0 {
		period = min(period, body.RenewTimeMillis)
	}
	return newTokenExpiry(env, client, body.HMAC, period, func(code protocol.Code, expires int64) kmsg.Response {
		response := kmsg.NewPtrRenewDelegationTokenResponse()
		response.ErrorCode, response.ExpiryTimestamp = int16(code), expires
		return response
	})
}

// newTokenExpiry returns the task that makes a token expire in period milliseconds. A negative period removes
// the token at once.
func newTokenExpiry(env *request.Env, client request.Client, hmac []byte, period int64,
	respond func(code protocol.Code, expires int64) kmsg.Response,
) call.Task {
	task := common.NewChangeTask(env, env.Settings.RequestTimeout)
	now := env.Now().UnixMilli()
	task.Respond = func(items []common.Change) kmsg.Response {
		if err := items[0].Outcome(); err != nil {
			return respond(protocol.CodeOf(err), -1)
		}
		if altered, is := items[0].Event.(image.TokensAltered); is && altered.ID != "" {
			return respond(protocol.None, altered.Expires)
		}
		return respond(protocol.None, now)
	}
	if code := checkTokenAccess(env, client); code != protocol.None {
		task.Items = []common.Change{common.RejectedChange("", code, "")}
		return task
	}
	task.Items = []common.Change{{Request: controller.LimitToken{
		Digest: users.DigestOf(hmac), By: client.Principal, Now: now,
		Until: now + min(period, maxTokenLifetime.Milliseconds()), Remove: period < 0,
	}}}
	return task
}
