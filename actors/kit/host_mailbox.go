package kit

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// proxyMailbox is the mailbox of a proxy actor. It delivers the messages of Embedding.Direct to the root on
// the sender's goroutine. Before the proxy has started, and while it restarts, they wait for the next root.
type proxyMailbox struct {
	actor.Mailbox
	isDirect func(message any) bool
	route    atomic.Pointer[route] // nil while the proxy has no root

	mu      sync.Mutex
	waiting []any
}

// setRoute is the message by which a proxy tells its own mailbox where the root is.
type setRoute struct{ to *route }

// PostUserMessage implements protoactor's Mailbox.
func (m *proxyMailbox) PostUserMessage(envelope any) {
	_, message, sender := actor.UnwrapEnvelope(envelope)
	if set, is := message.(setRoute); is {
		m.setRoute(set.to)
	} else if !m.isDirect(message) {
		m.Mailbox.PostUserMessage(envelope)
	} else if to := m.routeOrWait(envelope); to != nil {
		to.forward(message, sender)
	}
}

// routeOrWait returns the route, or keeps the message if there is none.
func (m *proxyMailbox) routeOrWait(envelope any) *route {
	to := m.route.Load()
	if to == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		if to = m.route.Load(); to == nil {
			m.waiting = append(m.waiting, envelope)
		}
	}
	return to
}

// setRoute forwards the waiting messages before it publishes the route, which keeps the order of each sender.
func (m *proxyMailbox) setRoute(to *route) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if to != nil {
		for _, envelope := range m.waiting {
			_, message, sender := actor.UnwrapEnvelope(envelope)
			to.forward(message, sender)
		}
		m.waiting = nil
	}
	m.route.Store(to)
}

// route leads from a proxy actor to one incarnation of its root.
type route struct {
	host  *actor.ActorSystem
	proxy *actor.PID
	root  Address
}

// forward sends a message of the host to the root. Any goroutine may call it.
func (r *route) forward(message any, sender *actor.PID) {
	if m, ok := message.(Asking); ok && sender != nil {
		message = m.AnswerTo(Address{hosted{r.host, r.proxy, sender.Address, sender.Id}})
	}
	r.root.Tell(message)
}
