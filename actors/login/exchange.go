package login

import (
	"context"
	"errors"
	"net/netip"
	"strconv"
	"time"
	"unicode/utf8"
)

// Exchange is the login of one client. One goroutine at a time uses it.
type Exchange struct {
	// From is the client's address. Logins wait for others from the same address, not for those from
	// elsewhere.
	From netip.Addr

	// Left tells whether the client has gone. It is asked when the turn of a login has come; nil: never.
	Left func() bool

	mechanism string
	book      *Book
	steps     steps
	user      string // whom the client claims to be
	done      bool
	refusal   *Error
	validity  Validity // of the credential that the client uses
}

// steps are the messages of one mechanism. An identity or an error ends them.
type steps interface {
	step(ctx context.Context, x *Exchange, message []byte) (reply []byte, who *Identity, err error)
}

// Mechanism returns the name of the exchange's mechanism.
func (x *Exchange) Mechanism() string { return x.mechanism }

// Step takes a message of the client and returns the answer to it. With an identity the login is done: the
// answer, which may be empty, still has to be sent. Every error is an *Error that stands for
// SASL_AUTHENTICATION_FAILED and ends the exchange.
//
// It waits for its turn if keys have to be derived, at most until ctx ends.
func (x *Exchange) Step(ctx context.Context, message []byte) (reply []byte, who *Identity, err error) {
	switch {
	case x.refusal != nil:
		return nil, nil, x.refusal
	case x.done:
		return nil, nil, x.refuse("a message after the end of the login")
	}
	reply, who, err = x.steps.step(ctx, x, message)
	if bad := new(badToken); errors.As(err, &bad) {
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
	if x.done && x.validity == nil {
		x.validity = fixedValidity(who.Until)
	}
	if longest := x.book.options.Reauthenticate; who != nil && longest > 0 {
		end := time.Now().Add(longest)
		if who.Until.IsZero() || end.Before(who.Until) {
			who.Until = end
		}
	}
	return reply, who, nil
}

// Refusal returns why the login has failed, or will fail with the client's next message; nil if it has
// not. The log learns it from here when a client leaves before it has heard the end, as many do with
// OAUTHBEARER.
func (x *Exchange) Refusal() *Error { return x.refusal }

// inTurn does what takes processor time when it is the turn of this login, if the client is there still: who
// sends passwords and does not wait for answers costs next to nothing, and keeps nobody behind it waiting.
func (x *Exchange) inTurn(ctx context.Context, work func(rest func())) error {
	left := false
	inTime := x.book.options.Queue.do(ctx, x.From, func(rest func()) {
		if left = x.Left != nil && x.Left(); !left {
			work(rest)
		}
	})
	switch {
	case !inTime:
		return busy("too many logins at once")
	case left:
		return busy("the client has left before its turn came")
	}
	return nil
}

// explain makes an Error of whatever ended the exchange.
func (x *Exchange) explain(err error) *Error {
	var ready *Error
	if errors.As(err, &ready) {
		return ready
	}
	return x.refuse(err.Error())
}

// refuse returns an error whose answer says nothing but that the login failed, in Kafka's words.
func (x *Exchange) refuse(cause string) *Error {
	return &Error{
		Answer: "Authentication failed during authentication due to invalid credentials with SASL mechanism " +
			x.mechanism,
		Cause: cause,
	}
}

// Error says why a client is not let in.
type Error struct {
	Answer string // for the client: does not tell whether a user exists
	Cause  string // for the log: which user, and what was wrong
	User   string // whom the client claimed to be, as it came; empty if it did not say

	// Busy means that nothing was found wrong: there was no time to look. Clients take an answer for
	// final, so the connection should be closed without one: then they try again.
	Busy bool
}

// busy returns the error of a login that could not be checked.
func busy(cause string) error {
	return &Error{Answer: "Authentication failed: the broker is busy, try again", Cause: cause, Busy: true}
}

// Error returns what everybody may read; the log should have the Cause.
func (e *Error) Error() string { return e.Answer }

// longestQuoted bounds what a client's names may take of a log line, in bytes.
const longestQuoted = 100

// quoted returns a name that a client made up, fit for a log line.
func quoted(name string) string {
	if len(name) <= longestQuoted {
		return strconv.Quote(name)
	}
	end := longestQuoted
	for end > longestQuoted-utf8.UTFMax && !utf8.RuneStart(name[end]) {
		end--
	}
	return strconv.Quote(name[:end]) + "..."
}
