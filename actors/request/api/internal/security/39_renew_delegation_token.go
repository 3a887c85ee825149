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
	task := &tokenExpiry{respond: respond, now: env.Now().UnixMilli()}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	if code := checkTokenAccess(env, client); code != protocol.None {
		task.Items = []common.Change{common.RejectedChange("", code, "")}
		return task
	}
	task.Items = []common.Change{{Request: controller.LimitToken{
		Digest: users.DigestOf(hmac), By: client.Principal, Now: task.now,
		Until: task.now + min(period, maxTokenLifetime.Milliseconds()), Remove: period < 0,
	}}}
	return task
}

// tokenExpiry is the task of a request that changes the expiry time of a token.
type tokenExpiry struct {
	common.ChangeTask
	now     int64 // milliseconds since 1970
	respond func(code protocol.Code, expires int64) kmsg.Response
}

// Response implements call.Task.
func (t *tokenExpiry) Response() kmsg.Response {
	if err := t.Items[0].Outcome(); err != nil {
		return t.respond(protocol.CodeOf(err), -1)
	}
	if altered, is := t.Items[0].Event.(image.TokensAltered); is && altered.ID != "" {
		return t.respond(protocol.None, altered.Expires)
	}
	return t.respond(protocol.None, t.now)
}
