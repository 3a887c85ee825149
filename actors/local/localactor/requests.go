package localactor

import (
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// onRequest handles any other request as a connection does.
func (a *Actor) onRequest(c *kit.Context, m local.Request) {
	r, err := a.parse(m.Body)
	if err != nil {
		m.Refuse(err)
		return
	}
	response, task := api.Handle(a.options.Env, a.client, r)
	if response != nil {
		m.ReplyTo.Tell(local.Responded{Token: m.Token, Body: response})
		return
	}
	if api.Declines(a.options.Env, r.Body) {
		m.Refuse(fmt.Errorf("this node cannot serve the request now: %w", kit.ErrStopped))
		return
	}
	name := a.name("call")
	one := &pending{request: m}
	one.child = c.Spawn(name, call.Spec(task, c.Self(), a.last, &a.options.Log))
	a.byChild[one.child.ID()] = a.last
	a.add(one)
	if ordered, is := task.(call.Ordered); is {
		ordered.Send(one.child)
	}
}

// parse encodes and decodes a request, so that it passes the same validation as a client's request. Handlers
// thereby get a copy, and the application may reuse its own.
func (a *Actor) parse(body kmsg.Request) (*protocol.Request, error) {
	if v := reflect.ValueOf(body); !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil() {
		return nil, protocol.Errorf(protocol.InvalidRequest, "the request has no body")
	}
	switch key := body.Key(); kmsg.Key(key) {
	case kmsg.Produce, kmsg.Fetch:
		return nil, protocol.Errorf(protocol.InvalidRequest, "%s has a message of its own", kmsg.NameForKey(key))
	}
	r, err := protocol.ParseRequest(protocol.AppendRequest(nil, body))
	if err == nil {
		r.ClientID = a.client.ID
	}
	return r, err
}

func (a *Actor) onCalled(m request.Done) {
	if one := a.take(m.Slot); one != nil {
		one.request.ReplyTo.Tell(local.Responded{Token: one.request.Token, Body: m.Body})
	}
}
