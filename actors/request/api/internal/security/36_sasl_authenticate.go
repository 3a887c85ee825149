package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// SaslAuthenticate, versions 0-2 (KIP-152)
//
//	1    how long the login lasts (KIP-368)
//	2    flexible
//
// The connection answers it while the client logs in. Here it comes from clients that are in, or need not log
// in.
func SASLAuthenticate(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrSASLAuthenticateResponse()
	response.ErrorCode = int16(protocol.IllegalSaslState)
	response.ErrorMessage = new("No login is expected now. If there are none here, connect without SASL.")
	return response
}
