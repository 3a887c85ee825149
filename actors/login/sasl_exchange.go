package login

import (
	"context"
	"errors"
	"net/netip"
	"strconv"
	"time"
	"unicode/utf8"
)

// Exchange is one SASL authentication of one client. It is not safe for concurrent use.
type Exchange struct {
	// From is the client's IP address. The Queue shares CPU time fairly among addresses.
	From netip.Addr

	// Left reports whether the client has disconnected, so that the Queue can skip its work. It may be nil.
	Left func() bool

	mechanism     string
	authenticator *Authenticator
	steps         steps
	user          string // the user name that the client claims
	done          bool
	refusal       *Error
	validity      Validity // of the credential that the client uses
}

// steps is the server side of one SASL mechanism. An identity or an error ends the exchange.
type steps interface {
	step(ctx context.Context, x *Exchange, message []byte) (reply []byte, who *Identity, err error)
}

// Mechanism returns the name of the exchange's mechanism.
func (x *Exchange) Mechanism() string { return x.mechanism }

// Step processes one SASL message of the client and returns the server's reply. If who is not nil, the
// client has authenticated; the reply, which may be empty, must still be sent. Every error is an *Error and
// ends the exchange. Unless it is Busy, the caller reports it as SASL_AUTHENTICATION_FAILED.
//
// Step may block until ctx ends, while it waits for CPU time, a JWKS refresh or the LDAP directory.
func (x *Exchange) Step(ctx context.Context, message []byte) (reply []byte, who *Identity, err error) {
	switch {
	case x.refusal != nil:
		return nil, nil, x.refusal
	case x.done:
		return nil, nil, x.refuse("a message after the end of the SASL exchange")
	}
	reply, who, err = x.steps.step(ctx, x, message)
	if bad, ok := errors.AsType[*badToken](err); ok {
		x.refusal = bad.refusal()
		x.refusal.User = x.user
		return []byte(x.refusal.Answer), nil, nil
	}
	if err != nil {
		x.refusal = x.explain(err)
		x.refusal.User = x.user
		return nil, nil, x.refusal
	}
	x.done = who != nil
	if longest := x.authenticator.options.Reauthenticate(); who != nil && longest > 0 {
		end := time.Now().Add(longest)
		if who.Until.IsZero() || end.Before(who.Until) {
			who.Until = end
		}
	}
	return reply, who, nil
}

// Refusal returns the error with which the authentication has failed, or will fail at the client's next
// message, or nil. It lets the caller log the cause when a client disconnects before that message, as many
// OAUTHBEARER clients do.
func (x *Exchange) Refusal() *Error { return x.refusal }

// inTurn runs CPU-intensive work when the Queue admits it. It skips the work if the client has disconnected
// meanwhile, so a client that sends passwords without waiting for the responses costs almost nothing and
// delays nobody.
func (x *Exchange) inTurn(ctx context.Context, work func(yield func())) error {
	left := false
	inTime := x.authenticator.options.Queue.do(ctx, x.From, func(yield func()) {
		if left = x.Left != nil && x.Left(); !left {
			work(yield)
		}
	})
	switch {
	case !inTime:
		return busy("too many authentications at once")
	case left:
		return busy("the client has left before its turn came")
	}
	return nil
}

// explain converts the error that ended the exchange to an *Error.
func (x *Exchange) explain(err error) *Error {
	if ready, ok := errors.AsType[*Error](err); ok {
		return ready
	}
	return x.refuse(err.Error())
}

// refuse returns an Error with Kafka's generic failure message for the client, and cause for the log.
func (x *Exchange) refuse(cause string) *Error {
	return &Error{
		Answer: "Authentication failed during authentication due to invalid credentials with SASL mechanism " +
			x.mechanism,
		Cause: cause,
	}
}

// Error is a failed authentication.
type Error struct {
	Answer string // the message for the client; it does not reveal whether the user exists
	Cause  string // for the log: which user, and what was wrong
	User   string // the unverified user name that the client sent; empty if it sent none

	// Busy means that the credentials could not be checked, for example because of overload. Clients treat
	// an error response as fatal, so the caller should close the connection without one, and the client will
	// retry.
	Busy bool
}

// busy returns the error for credentials that could not be checked.
func busy(cause string) error {
	return &Error{Answer: "Authentication failed: the broker is busy, try again", Cause: cause, Busy: true}
}

// Error returns the message for the client. Logs should use Cause instead.
func (e *Error) Error() string { return e.Answer }

// maxQuotedBytes bounds the length of a client-supplied name in a log line, in bytes.
const maxQuotedBytes = 100

// quoted quotes and truncates a client-supplied name for a log line.
func quoted(name string) string {
	if len(name) <= maxQuotedBytes {
		return strconv.Quote(name)
	}
	end := maxQuotedBytes
	for end > maxQuotedBytes-utf8.UTFMax && !utf8.RuneStart(name[end]) {
		end--
	}
	return strconv.Quote(name[:end]) + "..."
}
