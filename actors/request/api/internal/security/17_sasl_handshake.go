package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// SaslHandshake, versions 0-1 (KIP-43)
//
//	1    the tokens come in SaslAuthenticate requests (KIP-152)
//
// The connection answers it while the client logs in. Here it comes from clients that are in, or need not log
// in. They get an error that names the cause; a closed connection would look like a broken network.
func SASLHandshake(*request.Env, request.Client, *protocol.Request) kmsg.Response {
	response := kmsg.NewPtrSASLHandshakeResponse()
	response.ErrorCode = int16(protocol.IllegalSaslState)
	return response
}
