package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// SASLHandshake, versions 0-1 (KIP-43)
//
//	1    the tokens come in SaslAuthenticate requests (KIP-152)
//
// During SASL authentication the connection handles this request itself. It gets here only from clients that
// are already authenticated or need no authentication. They get an error that names the cause; a closed
// connection would look like a broken network.
func SASLHandshake(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrSASLHandshakeResponse()
	response.ErrorCode = int16(protocol.IllegalSaslState)
	return response
}
