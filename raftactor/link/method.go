package link

import (
	"context"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Links provides the link to each other node. Calls over a nil Links fail with ErrDown.
type Links interface{ Link(node int32) kit.Address }

// LinksFunc is a function that implements Links.
type LinksFunc func(node int32) kit.Address

// Link implements Links.
func (f LinksFunc) Link(node int32) kit.Address { return f(node) }

// Method is a typed call between nodes, with requests of type Q and responses of type R. The caller and the
// service share one declaration. The methods of one service must differ in the first bytes of their requests.
type Method[Q, R any] struct {
	Service  Service
	Timeout  time.Duration // 0: DefaultTimeout
	Request  Codec[Q]
	Response Codec[R]
}

// Within returns the method with another timeout.
func (m Method[Q, R]) Within(timeout time.Duration) Method[Q, R] {
	m.Timeout = timeout
	return m
}

// Send starts a call without waiting. replyTo gets exactly one Returned with the token, for Result.
func (m Method[Q, R]) Send(links Links, node int32, request Q, replyTo kit.Address, token uint64) {
	if err := m.TrySend(links, node, request, replyTo, token); err != nil {
		replyTo.Tell(Returned{Token: token, Err: err})
	}
}

// TrySend is like Send, but returns the error if links is nil or the request cannot be encoded. No Returned
// follows then.
func (m Method[Q, R]) TrySend(links Links, node int32, request Q, replyTo kit.Address, token uint64) error {
	if links == nil {
		return ErrDown
	}
	body, err := m.Request.Encode(request)
	if err == nil {
		call := Call{Node: node, Service: m.Service, Body: body, Timeout: m.Timeout, ReplyTo: replyTo, Token: token}
		links.Link(node).Tell(call)
	}
	return err
}

// SendLocal is like Send for the service of the caller's own node. No link is involved, so replyTo gets the
// service's Answer, which converts to Returned, and the caller has to keep the time.
func (m Method[Q, R]) SendLocal(to kit.Address, node int32, request Q, replyTo kit.Address, token uint64) {
	body, err := m.Request.Encode(request)
	if err != nil {
		replyTo.Tell(Answer{Token: token, Err: err})
		return
	}
	to.Call(replyTo, 0, func(replyTo kit.Address) kit.Request {
		return Incoming{From: node, Service: m.Service, Body: body, ReplyTo: replyTo, Token: token}
	})
}

// Result decodes the outcome of a call. The error is that of Returned or of the codec. It also matches
// ErrTooOld if the node lacks the service.
func (m Method[Q, R]) Result(returned Returned) (response R, err error) {
	switch err = returned.Err; {
	case err == nil:
		return m.Response.Decode(returned.Body)
	case strings.Contains(err.Error(), UnknownService):
		err = tooOldError{err}
	}
	return response, err
}

// Call makes a call and waits for its Result, or until ctx ends. Actors must use Send.
func (m Method[Q, R]) Call(ctx context.Context, links Links, node int32, request Q) (response R, err error) {
	returned, err := Await[Returned](ctx, func(replyTo kit.Address) { m.Send(links, node, request, replyTo, 0) })
	if err != nil {
		return response, err
	}
	return m.Result(returned)
}

// Await calls send, and waits for the first reply of type T or until ctx ends. A goroutine uses it in place
// of Method.Call to ask an actor of its own node, without any encoding.
func Await[T any](ctx context.Context, send func(replyTo kit.Address)) (reply T, err error) {
	replies := make(chan T, 1)
	send(kit.AddressFor("caller", func(message any) {
		if typed, is := message.(T); is {
			select {
			case replies <- typed:
			default: // This is a second reply, for an actor that has failed.
			}
		}
	}))
	select {
	case reply = <-replies:
		return reply, nil
	case <-ctx.Done():
		return reply, ctx.Err()
	}
}

// Accept decodes the request of a call. If that fails, it refuses the call and returns false.
func (m Method[Q, R]) Accept(call Incoming) (Q, bool) {
	request, err := m.Request.Decode(call.Body)
	if err != nil {
		call.Refuse(err)
	}
	return request, err == nil
}

// Answer sends the response to a call, or err unless that is nil. It uses only ReplyTo and Token of call.
func (m Method[Q, R]) Answer(call Incoming, response R, err error) {
	if err == nil {
		err = m.TryAnswer(call, response)
	}
	if err != nil {
		call.Refuse(err)
	}
}

// TryAnswer is like Answer, but returns the error and leaves the call open if the response cannot be encoded.
func (m Method[Q, R]) TryAnswer(call Incoming, response R) error {
	body, err := m.Response.Encode(response)
	if err == nil {
		call.ReplyTo.Tell(Answer{Token: call.Token, Body: body})
	}
	return err
}

// Serve accepts a call and answers it with the result of handle.
func (m Method[Q, R]) Serve(call Incoming, handle func(Q) (R, error)) {
	if request, ok := m.Accept(call); ok {
		response, err := handle(request)
		m.Answer(call, response, err)
	}
}
