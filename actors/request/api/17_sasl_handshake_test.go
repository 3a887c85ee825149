package api

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

func TestUnexpectedSASLRequestsGetIllegalSASLState(t *testing.T) {
	h := newHost(t)
	shake := kmsg.NewPtrSASLHandshakeRequest()
	shake.Mechanism, shake.Version = "PLAIN", 1
	wantCode(t, "handshake", ask[*kmsg.SASLHandshakeResponse](h, shake).ErrorCode, protocol.IllegalSaslState)
	login := kmsg.NewPtrSASLAuthenticateRequest()
	login.SASLAuthBytes, login.Version = []byte("x"), 2
	got := ask[*kmsg.SASLAuthenticateResponse](h, login)
	wantCode(t, "login", got.ErrorCode, protocol.IllegalSaslState)
	if got.ErrorMessage == nil || !strings.Contains(*got.ErrorMessage, "without SASL") {
		t.Errorf("got message %v", got.ErrorMessage)
	}
}
