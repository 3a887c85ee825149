package kit

import (
	"context"
	"errors"
	"fmt"
)

// Ask sends the request that build returns to an actor, and waits for a response of type T. It blocks, so
// only code outside actors may call it.
//
// Ask returns an error if ctx ends first or if the response is not a T; a response that is itself an error is
// wrapped in that case. The request is a Call. If it is not a Request, Ask returns the error of the Call.
func Ask[T any](ctx context.Context, s *System, to Address, build func(replyTo Address) any) (T, error) {
	answers := make(chan any, 1)
	call := &Call{caller: AddressFor("ask", func(message any) { answers <- message })}
	defer call.Cancel()
	question := build(Address{call})
	request, refuses := question.(Request)
	if !refuses {
		request = plainRequest{call}
	}
	call.send(to, 0, request, question)
	s.Drive()
	select {
	case answer := <-answers:
		return answerAs[T](to, answer)
	case <-ctx.Done():
		var none T
		return none, fmt.Errorf("ask %s: %w", to.ID(), ctx.Err())
	}
}

// plainRequest stands for a question of Ask that has no Refuse. Its response is the error itself.
type plainRequest struct{ call *Call }

func (r plainRequest) Refuse(err error) { r.call.deliver(err) }

func answerAs[T any](to Address, answer any) (T, error) {
	typed, ok := answer.(T)
	if ok {
		return typed, nil
	}
	if err, ok := answer.(error); ok {
		return typed, fmt.Errorf("ask %s: %w", to.ID(), err)
	}
	return typed, fmt.Errorf("ask %s: got %T, want %T", to.ID(), answer, typed)
}

var (
	// ErrStopped is wrapped by the error of a request that no actor has seen, because its receiver has stopped
	// or failed. The caller may send it again once it knows a new receiver.
	ErrStopped = errors.New("actor has stopped")
	// ErrOutcomeUnknown is wrapped by the error of a request whose receiver has stopped or failed after it got
	// the request. A write may have happened, so only an idempotent request can safely be sent again.
	ErrOutcomeUnknown = errors.New("outcome unknown")
)

// IsGone reports whether a request has failed because an actor has ended, with whatever outcome.
func IsGone(err error) bool { return errors.Is(err, ErrStopped) || errors.Is(err, ErrOutcomeUnknown) }

// Request is a message whose sender is told if no actor will answer it. kit then calls Refuse, on any
// goroutine, which must send the response and do nothing else.
//
// Sent with Tell, a Request is refused if its receiver ends while it is queued (ErrStopped) or while it is
// being handled (ErrOutcomeUnknown). A Call also covers the time after that, and drops a second response.
type Request interface{ Refuse(err error) }

// Reply marks a message as a response. A response whose caller has terminated is counted as a dead letter but
// not logged.
type Reply interface{ IsReply() }

// Holder is a message that holds a resource, such as a file. kit calls Discard if nobody will receive it.
type Holder interface{ Discard() }

// actorError is why a request fails.
type actorError interface {
	error
	actor() string
}

func (e refusedError) actor() string { return e.who }
func (e timeoutError) actor() string { return e.who }

// refusedError names the actor that is gone.
type refusedError struct {
	who       string
	delivered bool
}

func (e refusedError) Error() string {
	switch {
	case e.who == "":
		return "no actor to tell"
	case e.delivered:
		return "actor " + e.who + " has ended before it answered: outcome unknown"
	}
	return "actor " + e.who + " has stopped"
}

func (e refusedError) Unwrap() error {
	if e.delivered {
		return ErrOutcomeUnknown
	}
	return ErrStopped
}

// undelivered handles a message that no actor will ever handle. It runs in the receiver's last turn for
// queued messages, and on the sender's goroutine for later ones.
func (s *System) undelivered(kind *kind, who string, message any) {
	switch message := message.(type) {
	case *timer, poison:
	case Request:
		s.refuse(kind, message, refusedError{who: who})
	default:
		refuseNowhere(message)
		s.deadLetter(kind, who, message)
	}
}

func (c *cell) undelivered(message any) {
	if call, is := message.(*Call); is {
		call.refuseQueued(c)
	} else {
		c.system.undelivered(c.kind, c.path(), message)
	}
}

// refuseFailed refuses the message at which an actor failed.
func (c *cell) refuseFailed(message any) {
	err := refusedError{who: c.path(), delivered: true}
	messages := []any{message}
	if b, ok := message.(Batch); ok {
		messages = b.Messages
	}
	for _, message := range messages {
		if message, ok := message.(Request); ok {
			c.system.refuse(c.kind, message, err)
		}
	}
}

// refuse keeps a Refuse that panics from harming the goroutine that happens to run it.
func (s *System) refuse(kind *kind, message Request, err actorError) {
	kind.refused.Inc()
	defer func() {
		if reason := recover(); reason != nil {
			s.reportPanic(&s.log, kind, err.actor(), reason, message)
		}
	}()
	message.Refuse(err)
}

// deadLetter notes a message that is lost for good.
func (s *System) deadLetter(kind *kind, who string, message any) {
	kind.deadLetters.Inc()
	if _, ok := message.(Reply); ok || s.closing.Load() {
		return
	}
	s.sampled.Debug().Str("actor", who).Type("type", message).Msg("dead letter")
}

// refuseNowhere handles a message that has no receiver.
func refuseNowhere(message any) {
	switch message := message.(type) {
	case Request:
		message.Refuse(refusedError{})
	case Holder:
		message.Discard()
	}
}
