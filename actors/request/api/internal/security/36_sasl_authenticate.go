package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// SASLAuthenticate, versions 0-2 (KIP-152)
//
//	1    the session lifetime (KIP-368)
//	2    flexible
//
// During SASL authentication the connection handles this request itself. It gets here only from clients that
// are already authenticated or need no authentication.
func SASLAuthenticate(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrSASLAuthenticateResponse()
	response.ErrorCode = int16(protocol.IllegalSaslState)
	response.ErrorMessage = new("No SASL authentication is expected now. " +
		"If this listener requires none, connect without SASL.")
	return response
}
