package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ExpireDelegationToken, versions 1-2 (KIP-48)
//
//	2    flexible
//
// A negative period removes the token at once. Connections that have authenticated with it stay open, unless
// request.Access.DisconnectRevoked is set.
func ExpireDelegationToken(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ExpireDelegationTokenRequest)
	return newTokenExpiry(env, client, body.HMAC, body.ExpiryPeriodMillis,
		func(code protocol.Code, expires int64) kmsg.Response {
			response := kmsg.NewPtrExpireDelegationTokenResponse()
			response.ErrorCode, response.ExpiryTimestamp = int16(code), expires
			return response
		})
}
