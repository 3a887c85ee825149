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

// gate is where clients log in. It stands between the reader, on whose goroutine it works, and the actor, and
// behaves as Kafka's SaslServerAuthenticator:
//
//	state    frame                                next
//	outside  ApiVersions                          outside; the actor answers it
//	outside  SaslHandshake (KIP-43)               talking
//	talking  SaslAuthenticate (KIP-152), or the   talking, or inside when the client has shown who it is
//	         bare token after a handshake 0
//	inside   SaslHandshake, if the login has an   talking (KIP-368)
//	         end
//	inside   any other, while the login lasts     inside; the actor answers it
//
// After anything else the connection closes. Without a book everybody is inside.
type gate struct {
	book      *login.Book
	from      netip.Addr // of the client
	left      func() bool
	repay     func() // for the TLS handshake, when the client is in; nil: nothing is owed
	now       func() time.Time
	state     gateState
	questions int // ApiVersions requests so far
	exchange  *login.Exchange
	bare      bool // tokens come without a request header
	who       *login.Identity
	mechanism string    // by which who has logged in
	renewed   time.Time // when the client last began to log in again
}

type gateState uint8

const (
	outside gateState = iota
	talking
	inside
)

const (
	// maxLoginBytes limits requests before the login.
	maxLoginBytes = 64 << 10
	// maxQuestions limits the ApiVersions requests before the login. Clients need two at most.
	maxQuestions = 8
	// minRenewal is the shortest time between two logins of one connection, as in Kafka.
	minRenewal = time.Second
)

// verdict is what becomes of a frame that the gate has taken.
type verdict struct {
	header   protocol.Header
	answer   []byte          // whole, with its length; nil: none
	who      *login.Identity // that the client has shown now
	validity login.Validity  // of the credential behind who
	refusal  error           // why the connection closes, after the answer if there is one
	way      string          // the mechanism of a login that is over; "" if none is
}

func newGate(book *login.Book, client net.Addr, now func() time.Time) gate {
	if book == nil {
		return gate{state: inside}
	}
	from, _ := netip.ParseAddr(HostOf(client)) // sockets in memory have addresses of another kind
	return gate{book: book, from: from, now: now}
}

// errTooManyHandshakes closes a connection before its TLS handshake. Clients try again.
var errTooManyHandshakes = errors.New("too many handshakes wait, since too many have led to no login")

// awaitHandshake returns when the client may have its TLS handshake, or with the reason why it gets none.
func (g *gate) awaitHandshake(ctx context.Context) error {
	if g.book == nil {
		return nil
	}
	repay, ok := g.book.AwaitHandshake(ctx, g.from)
	switch {
	case !ok && ctx.Err() != nil:
		return net.ErrClosed
	case !ok:
		return errTooManyHandshakes
	case g.left():
		repay()
		return io.EOF
	}
	g.repay = repay
	return nil
}

// maybeRepay gives back what the TLS handshake has counted for, if that is still owed.
func (g *gate) maybeRepay() {
	if g.repay != nil {
		g.repay()
		g.repay = nil
	}
}

// passes tells whether the actor answers a frame. The error says why it closes the connection instead.
func (g *gate) passes(frame []byte) (bool, error) {
	if g.book == nil {
		return true, nil
	}
	key := keyOf(frame)
	switch {
	case g.state == outside && key == kmsg.ApiVersions:
		g.questions++
		return g.questions <= maxQuestions, nil
	case g.state != inside:
		return false, nil
	case g.who.Until.IsZero():
		return true, nil // Kafka then answers a handshake like any client that is in: with ILLEGAL_SASL_STATE
	}
	at := g.now()
	if key == kmsg.SASLHandshake && at.Sub(g.renewed) >= minRenewal {
		g.renewed = at
		return false, nil
	}
	if at.After(g.who.Until) {
		return false, errSessionOver
	}
	return true, nil
}

// errSessionOver closes a connection whose client has not logged in again in time.
var errSessionOver = errors.New("the login has ended, and the client has not logged in again")

// keyOf returns the API of a request, -1 if there is none.
func keyOf(frame []byte) kmsg.Key {
	if len(frame) < keyBytes {
		return -1
	}
	return kmsg.Key(int16(binary.BigEndian.Uint16(frame)))
}

// take answers a frame that does not pass. It may wait for the check of a password, until ctx ends.
func (g *gate) take(ctx context.Context, frame []byte) verdict {
	exchange := g.exchange
	v := g.answer(ctx, frame)
	if exchange != nil && (v.who != nil || v.refusal != nil) {
		v.way, v.validity = exchange.Mechanism(), exchange.Validity()
	}
	return v
}

func (g *gate) answer(ctx context.Context, frame []byte) verdict {
	if g.state == talking && g.bare {
		return g.takeBare(ctx, frame)
	}
	switch key := keyOf(frame); key {
	case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate:
	default: // not parsed either, as strangers need not reach the code for that
		return verdict{refusal: fmt.Errorf("%w: %s", errNoLogin, key.Name())}
	}
	request, err := protocol.ParseRequest(frame)
	if err != nil {
		return verdict{refusal: err}
	}
	switch body := request.Body.(type) {
	case *kmsg.SASLHandshakeRequest:
		return g.handshake(request.Header, body)
	case *kmsg.SASLAuthenticateRequest:
		return g.authenticate(ctx, request.Header, body)
	}
	return verdict{header: request.Header, refusal: fmt.Errorf("%w: %s", errNoLogin, keyOf(frame).Name())}
}

// unknownWay stands for mechanisms that the listener does not have.
const unknownWay = "other"

// errNoLogin refuses requests that come before the login.
var errNoLogin = errors.New("a request where only a login is expected")

// handshake begins an exchange.
func (g *gate) handshake(header protocol.Header, body *kmsg.SASLHandshakeRequest) verdict {
	v := verdict{header: header}
	response := kmsg.NewPtrSASLHandshakeResponse()
	response.SupportedMechanisms = g.book.Mechanisms()
	if g.state == talking {
		response.ErrorCode = int16(protocol.IllegalSaslState)
		v.refusal = fmt.Errorf("%w: a second SaslHandshake", errNoLogin)
	} else if exchange, err := g.book.Begin(body.Mechanism); err != nil {
		response.ErrorCode = int16(protocol.UnsupportedSaslMechanism)
		v.refusal, v.way = err, unknownWay
	} else {
		exchange.From, exchange.Left = g.from, g.left
		g.state, g.exchange, g.bare = talking, exchange, header.Version == 0
	}
	v.answer = protocol.AppendResponse(nil, header, response)
	return v
}

// authenticate takes a token with a request header.
func (g *gate) authenticate(
	ctx context.Context, header protocol.Header, body *kmsg.SASLAuthenticateRequest,
) verdict {
	v := verdict{header: header}
	response := kmsg.NewPtrSASLAuthenticateResponse()
	if g.state == talking {
		response.SASLAuthBytes, v.who, v.refusal = g.step(ctx, body.SASLAuthBytes)
	} else {
		response.ErrorCode = int16(protocol.IllegalSaslState)
		response.ErrorMessage = new("SaslAuthenticate without a SaslHandshake before it.")
		v.refusal = fmt.Errorf("%w: SaslAuthenticate without SaslHandshake", errNoLogin)
	}
	if known, is := errors.AsType[*login.Error](v.refusal); is {
		if known.Busy {
			return v // an answer would be final for the client, which should try again
		}
		response.ErrorCode = int16(protocol.SaslAuthenticationFailed)
		response.ErrorMessage = &known.Answer
	}
	if errors.Is(v.refusal, errOtherMechanism) {
		return v
	}
	if v.who != nil && !v.who.Until.IsZero() {
		left := v.who.Until.Sub(g.now()).Milliseconds()
		response.SessionLifetimeMillis = max(left, 1) // 0 would mean that it has no end
	}
	v.answer = protocol.AppendResponse(nil, header, response)
	return v
}

// takeBare takes a token without a request header. Its answer has none either, and a refusal has no answer.
func (g *gate) takeBare(ctx context.Context, token []byte) verdict {
	v := verdict{header: protocol.Header{Key: int16(kmsg.SASLAuthenticate)}}
	var reply []byte
	reply, v.who, v.refusal = g.step(ctx, token)
	if v.refusal == nil {
		v.answer = append(binary.BigEndian.AppendUint32(nil, uint32(len(reply))), reply...)
	}
	return v
}

// unheard returns why the client was to be turned away that has left before. With OAUTHBEARER many do: the
// answer before the last tells them.
func (g *gate) unheard() (way string, refusal error) {
	if g.exchange == nil {
		return "", nil
	}
	if known := g.exchange.Refusal(); known != nil {
		return g.exchange.Mechanism(), known
	}
	return "", nil
}

// errOtherMechanism refuses to log a client in again by another way than before. Kafka does not answer that:
// on a new connection the client may well use the other one.
var errOtherMechanism = errors.New("the client logs in again by another mechanism")

// step continues the exchange.
func (g *gate) step(ctx context.Context, token []byte) (reply []byte, who *login.Identity, err error) {
	if g.who != nil && g.exchange.Mechanism() != g.mechanism {
		return nil, nil, fmt.Errorf("%w: %s after %s", errOtherMechanism, g.exchange.Mechanism(), g.mechanism)
	}
	reply, who, err = g.exchange.Step(ctx, token)
	if who == nil || err != nil {
		return reply, nil, err
	}
	if g.who != nil && g.who.Principal != who.Principal {
		change := fmt.Sprintf("Cannot change principals during re-authentication from %s to %s",
			g.who.Principal, who.Principal)
		return nil, nil, &login.Error{Answer: change, Cause: change}
	}
	g.state, g.who, g.mechanism, g.exchange = inside, who, g.exchange.Mechanism(), nil
	g.maybeRepay()
	return reply, who, nil
}
