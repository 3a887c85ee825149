package conn

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/protocol"
)

// saslAuthenticator is the SASL authentication state machine of one connection, like Kafka's
// SaslServerAuthenticator. It sees each frame before the actor does, handles SaslHandshake and
// SaslAuthenticate, and passes the SASL messages in them to a login.Exchange, which implements the
// mechanism. It runs on the reader's goroutine, so a slow password check blocks no actor.
//
//	state           frame                                   next state
//	saslInitial     ApiVersions                             saslInitial; the actor responds
//	saslInitial     SaslHandshake (KIP-43)                  saslExchanging
//	saslExchanging  SaslAuthenticate (KIP-152), or a raw    saslExchanging, or saslComplete once the
//	                SASL token after SaslHandshake v0       client has proved its identity
//	saslComplete    SaslHandshake, if the session has an    saslExchanging: re-authentication
//	                expiry                                  (KIP-368)
//	saslComplete    any other, until the session expires    saslComplete; the actor responds
//
// Any other frame closes the connection. Re-authentication must keep the mechanism and the principal. On a
// listener without SASL, the state is always saslComplete.
type saslAuthenticator struct {
	auth            *login.Authenticator
	from            netip.Addr // of the client
	left            func() bool
	refund          func() // refunds the CPU charge of the TLS handshake; nil if none is due
	now             func() time.Time
	state           saslState
	versionRequests int // ApiVersions requests so far
	exchange        *login.Exchange
	rawTokens       bool // tokens come without a request header (SaslHandshake v0)
	who             *login.Identity
	mechanism       string    // the mechanism of the last successful authentication
	lastReauth      time.Time // when the last re-authentication began
}

type saslState uint8

const (
	saslInitial saslState = iota
	saslExchanging
	saslComplete
)

const (
	// maxLoginBytes limits the size of a request before authentication.
	maxLoginBytes = 64 << 10
	// maxVersionRequests limits the ApiVersions requests before authentication. Clients need two at most.
	maxVersionRequests = 8
	// minReauthInterval is the shortest time between two re-authentications of a connection, as in Kafka.
	minReauthInterval = time.Second
)

// saslResult is the outcome of a frame that the saslAuthenticator has handled.
type saslResult struct {
	header    protocol.Header
	answer    []byte          // the encoded response with its size prefix; nil: none
	who       *login.Identity // set if this frame has completed the authentication
	validity  login.Validity  // of the credential behind who
	refusal   error           // if set, the connection closes after the response
	mechanism string          // set if the authentication has succeeded or failed
}

func newSASLAuthenticator(auth *login.Authenticator, peer net.Addr, now func() time.Time) saslAuthenticator {
	if auth == nil {
		return saslAuthenticator{state: saslComplete}
	}
	from, _ := netip.ParseAddr(HostOf(peer)) // in-memory sockets have no IP address
	return saslAuthenticator{auth: auth, from: from, now: now}
}

// errTooManyHandshakes closes a connection before its TLS handshake. Clients try again.
var errTooManyHandshakes = errors.New("too many handshakes wait, as when many clients fail to authenticate")

// awaitHandshake blocks until the rate limit admits the client's TLS handshake. An error closes the
// connection.
func (s *saslAuthenticator) awaitHandshake(ctx context.Context) error {
	if s.auth == nil {
		return nil
	}
	refund, ok := s.auth.AwaitHandshake(ctx, s.from)
	switch {
	case !ok && ctx.Err() != nil:
		return net.ErrClosed
	case !ok:
		return errTooManyHandshakes
	case s.left():
		refund()
		return io.EOF
	}
	s.refund = refund
	return nil
}

// maybeRefund refunds the CPU charge of the TLS handshake, at most once.
func (s *saslAuthenticator) maybeRefund() {
	if s.refund != nil {
		s.refund()
		s.refund = nil
	}
}

// passes reports whether a frame goes to the actor. If not, the caller passes it to handle. An error closes
// the connection.
func (s *saslAuthenticator) passes(frame []byte) (bool, error) {
	if s.auth == nil {
		return true, nil
	}
	key := keyOf(frame)
	switch {
	case s.state == saslInitial && key == kmsg.ApiVersions:
		s.versionRequests++
		return s.versionRequests <= maxVersionRequests, nil
	case s.state != saslComplete:
		return false, nil
	case s.who.Until.IsZero():
		return true, nil // as in Kafka, another SaslHandshake then gets ILLEGAL_SASL_STATE
	}
	at := s.now()
	if key == kmsg.SASLHandshake && at.Sub(s.lastReauth) >= minReauthInterval {
		s.lastReauth = at
		return false, nil
	}
	if at.After(s.who.Until) {
		return false, errSessionExpired
	}
	return true, nil
}

// errSessionExpired closes a connection whose client has not re-authenticated in time.
var errSessionExpired = errors.New("the SASL session has expired without re-authentication")

// keyOf returns the API key of a request, or -1 if the frame is too short.
func keyOf(frame []byte) kmsg.Key {
	if len(frame) < keyBytes {
		return -1
	}
	return kmsg.Key(int16(binary.BigEndian.Uint16(frame)))
}

// handle processes a frame that does not go to the actor. It may block on a password check until ctx ends.
func (s *saslAuthenticator) handle(ctx context.Context, frame []byte) saslResult {
	exchange := s.exchange
	v := s.answer(ctx, frame)
	if exchange != nil && (v.who != nil || v.refusal != nil) {
		v.mechanism, v.validity = exchange.Mechanism(), exchange.Validity()
	}
	return v
}

func (s *saslAuthenticator) answer(ctx context.Context, frame []byte) saslResult {
	if s.state == saslExchanging && s.rawTokens {
		return s.handleRawToken(ctx, frame)
	}
	switch key := keyOf(frame); key {
	case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate:
	default: // not parsed, so that unauthenticated clients cannot reach those decoders
		return saslResult{refusal: fmt.Errorf("%w: %s", errNotAuthenticated, key.Name())}
	}
	request, err := protocol.ParseRequest(frame)
	if err != nil {
		return saslResult{refusal: err}
	}
	switch body := request.Body.(type) {
	case *kmsg.SASLHandshakeRequest:
		return s.handshake(request.Header, body)
	case *kmsg.SASLAuthenticateRequest:
		return s.authenticate(ctx, request.Header, body)
	}
	err = fmt.Errorf("%w: %s", errNotAuthenticated, keyOf(frame).Name())
	return saslResult{header: request.Header, refusal: err}
}

// unknownMechanism is the metric label for mechanisms that the listener has not enabled.
const unknownMechanism = "other"

// errNotAuthenticated rejects a request that is not allowed before the authentication is complete.
var errNotAuthenticated = errors.New("a request where only SASL authentication is expected")

// handshake handles SaslHandshake, which selects the mechanism and begins an exchange.
func (s *saslAuthenticator) handshake(header protocol.Header, body *kmsg.SASLHandshakeRequest) saslResult {
	v := saslResult{header: header}
	response := kmsg.NewPtrSASLHandshakeResponse()
	response.SupportedMechanisms = s.auth.Mechanisms()
	if s.state == saslExchanging {
		response.ErrorCode = int16(protocol.IllegalSaslState)
		v.refusal = fmt.Errorf("%w: a second SaslHandshake", errNotAuthenticated)
	} else if exchange, err := s.auth.Begin(body.Mechanism); err != nil {
		response.ErrorCode = int16(protocol.UnsupportedSaslMechanism)
		v.refusal, v.mechanism = err, unknownMechanism
	} else {
		exchange.From, exchange.Left = s.from, s.left
		s.state, s.exchange, s.rawTokens = saslExchanging, exchange, header.Version == 0
	}
	v.answer = protocol.AppendResponse(nil, header, response)
	return v
}

// authenticate handles SaslAuthenticate, which carries one SASL message. After a success, the response
// includes the session lifetime.
func (s *saslAuthenticator) authenticate(
	ctx context.Context, header protocol.Header, body *kmsg.SASLAuthenticateRequest,
) saslResult {
	v := saslResult{header: header}
	response := kmsg.NewPtrSASLAuthenticateResponse()
	if s.state == saslExchanging {
		response.SASLAuthBytes, v.who, v.refusal = s.step(ctx, body.SASLAuthBytes)
	} else {
		response.ErrorCode = int16(protocol.IllegalSaslState)
		response.ErrorMessage = new("SaslAuthenticate without a SaslHandshake before it.")
		v.refusal = fmt.Errorf("%w: SaslAuthenticate without SaslHandshake", errNotAuthenticated)
	}
	if known, is := errors.AsType[*login.Error](v.refusal); is {
		if known.Busy {
			return v // no response: the client would treat an error as fatal, and should retry
		}
		response.ErrorCode = int16(protocol.SaslAuthenticationFailed)
		response.ErrorMessage = &known.Answer
	}
	if errors.Is(v.refusal, errOtherMechanism) {
		return v
	}
	if v.who != nil && !v.who.Until.IsZero() {
		left := v.who.Until.Sub(s.now()).Milliseconds()
		response.SessionLifetimeMillis = max(left, 1) // 0 would mean no expiry
	}
	v.answer = protocol.AppendResponse(nil, header, response)
	return v
}

// handleRawToken handles a SASL message without a request header, as sent after SaslHandshake v0. Its
// response has no header either. As in Kafka, a failure gets no response, nor does GSSAPI's last message.
func (s *saslAuthenticator) handleRawToken(ctx context.Context, token []byte) saslResult {
	v := saslResult{header: protocol.Header{Key: int16(kmsg.SASLAuthenticate)}}
	var reply []byte
	reply, v.who, v.refusal = s.step(ctx, token)
	if v.refusal == nil && (v.who == nil || s.mechanism != login.GSSAPI) {
		v.answer = append(binary.BigEndian.AppendUint32(nil, uint32(len(reply))), reply...)
	}
	return v
}

// pendingFailure returns the error of an exchange that the client abandoned before the final response. Many
// OAUTHBEARER clients disconnect as soon as they receive the JSON error.
func (s *saslAuthenticator) pendingFailure() (mechanism string, refusal error) {
	if s.exchange == nil {
		return "", nil
	}
	if known := s.exchange.Refusal(); known != nil {
		return s.exchange.Mechanism(), known
	}
	return "", nil
}

// errOtherMechanism rejects a re-authentication with a different mechanism. As in Kafka there is no error
// response, because the client may well use that mechanism on a new connection.
var errOtherMechanism = errors.New("the client re-authenticates with another mechanism")

// step passes one SASL message to the exchange, and enters saslComplete if the client has authenticated.
func (s *saslAuthenticator) step(
	ctx context.Context, token []byte,
) (reply []byte, who *login.Identity, err error) {
	if s.who != nil && s.exchange.Mechanism() != s.mechanism {
		return nil, nil, fmt.Errorf("%w: %s after %s", errOtherMechanism, s.exchange.Mechanism(), s.mechanism)
	}
	reply, who, err = s.exchange.Step(ctx, token)
	if who == nil || err != nil {
		return reply, nil, err
	}
	if s.who != nil && s.who.Principal != who.Principal {
		change := fmt.Sprintf("Cannot change principals during re-authentication from %s to %s",
			s.who.Principal, who.Principal)
		return nil, nil, &login.Error{Answer: change, Cause: change}
	}
	s.state, s.who, s.mechanism, s.exchange = saslComplete, who, s.exchange.Mechanism(), nil
	s.maybeRefund()
	return reply, who, nil
}
