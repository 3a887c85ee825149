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
	route    atomic.Pointer[route]      // nil while the proxy has no root
	sender   atomic.Pointer[hostSender] // of the last request; most requests come in runs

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
		m.forward(to, message, sender)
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
			m.forward(to, message, sender)
		}
		m.waiting = nil
	}
	m.route.Store(to)
}

func (m *proxyMailbox) forward(to *route, message any, sender *actor.PID) {
	asking, is := message.(Asking)
	if !is || sender == nil {
		to.root.Tell(message)
		return
	}
	from := m.sender.Load()
	if from == nil || from.pid != sender {
		from = &hostSender{to.host, sender}
		m.sender.Store(from)
	}
	to.root.Tell(&HostRequest{Message: asking, sender: from})
}

// HostRequest is how the root receives an Asking message of Embedding.Direct that has a sender. It saves the
// copy that Asking.AnswerTo makes.
type HostRequest struct {
	Message Asking
	sender  *hostSender
}

// Sender returns the address for the response. It cannot be watched or compared.
func (r *HostRequest) Sender() Address { return Address{r.sender} }

// Refuse implements Request.
func (r *HostRequest) Refuse(err error) {
	if request, is := r.Message.AnswerTo(r.Sender()).(Request); is {
		request.Refuse(err)
	}
}

// hostSender is a recipient that, unlike hosted, needs no lookup in the host's registry for each message.
type hostSender struct {
	host *actor.ActorSystem
	pid  *actor.PID
}

func (s *hostSender) deliver(message any) bool {
	s.host.Root.Send(s.pid, message)
	return true
}

func (s *hostSender) path() string { return s.pid.Id }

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
