package kit

import (
	"strings"
)

// Address identifies a receiver of messages. It is a small value that can be copied and compared.
//
//	obtained from              refers to
//	Spawn, Self, Parent, Who   one incarnation of an actor. An actor rebuilt under the same name has
//	                           another Address and never receives its predecessor's messages
//	Address.Child              the actor that has the name when the message is sent
//	AddressFor, Ask            a function outside the actor system
type Address struct{ to recipient }

// recipient is the receiver behind an Address. Implementations are comparable.
type recipient interface {
	// deliver takes the message, or refuses it and returns false.
	deliver(message any) bool
	path() string
}

// AddressFor returns an Address with the given ID that calls deliver for each message, on the sender's
// goroutine. It lets tests and code outside actors receive messages. deliver must not block and must be safe
// for concurrent use.
func AddressFor(id string, deliver func(message any)) Address {
	return Address{&function{id: id, call: deliver}}
}

type function struct {
	id   string
	call func(message any)
}

func (f *function) deliver(message any) bool {
	f.call(message)
	return true
}

func (f *function) path() string { return f.id }

// Tell sends a message without blocking. Any goroutine may call it. Messages from one sender to one receiver
// arrive in the order in which they were sent. The zero Address refuses a Request and drops any
// other. Tell panics if message is nil.
func (a Address) Tell(message any) { a.tell(message) }

func (a Address) tell(message any) bool {
	if message == nil {
		panic("BUG: got a nil message, want a value")
	}
	if callerIsFenced() {
		return false
	}
	if a.to == nil {
		refuseNowhere(message)
		return false
	}
	return a.to.deliver(message)
}

// ID returns the path of the actor, such as "broker/raft/group-7".
func (a Address) ID() string {
	if a.to == nil {
		return ""
	}
	return a.to.path()
}

// Name returns the last part of the path.
func (a Address) Name() string {
	id := a.ID()
	return id[strings.LastIndexByte(id, '/')+1:]
}

// String returns the path.
func (a Address) String() string { return a.ID() }

// IsZero reports whether this is the zero Address, which has no receiver.
func (a Address) IsZero() bool { return a.to == nil }

// Equal reports whether a and b refer to the same incarnation of an actor. An Address returned by Child
// equals every incarnation with that path.
func (a Address) Equal(b Address) bool {
	if a.to == b.to {
		return true
	}
	_, first := a.to.(namedActor)
	_, second := b.to.(namedActor)
	return (first || second) && a.to != nil && b.to != nil && a.ID() == b.ID()
}

// Done returns a channel that is closed when the actor and its children have terminated, or nil if a does not
// refer to an actor. It is for code outside actors; actors use Context.Watch.
func (a Address) Done() <-chan struct{} {
	if c := a.cell(); c != nil {
		return c.done()
	}
	return nil
}

// Child returns the Address of a child by its name, whether or not it exists at the moment. A message goes to
// the child that has the name when it arrives, and is refused if there is none. So it follows a child that
// its parent rebuilds; the Address that Spawn returned does not. Watch, Stop and Poison apply to the
// incarnation that exists when they are called.
func (a Address) Child(name string) Address {
	switch a.to.(type) {
	case *cell, namedActor:
		return Address{namedActor{parent: a.to, name: name}}
	}
	return Address{}
}

// namedActor is a recipient by name. It is a value, so that two of the same name compare equal.
type namedActor struct {
	parent recipient // a *cell or another namedActor
	name   string
}

func (p namedActor) path() string { return p.parent.path() + "/" + p.name }

func (p namedActor) deliver(message any) bool {
	if c := p.resolve(); c != nil {
		return c.deliver(message)
	}
	system := p.system()
	system.undelivered(system.metrics.kind(p.name), p.path(), message)
	return false
}

// resolve returns the actor that currently has the name, or nil.
func (p namedActor) resolve() *cell {
	parent := p.root()
	if above, ok := p.parent.(namedActor); ok {
		if parent = above.resolve(); parent == nil {
			return nil
		}
	}
	parent.mu.Lock()
	defer parent.mu.Unlock()
	return parent.children.find(p.name)
}

// root returns the cell at which the chain of names starts.
func (p namedActor) root() *cell {
	if above, ok := p.parent.(namedActor); ok {
		return above.root()
	}
	return p.parent.(*cell)
}

func (p namedActor) system() *System { return p.root().system }

// cell returns the actor behind an Address at this moment, nil if there is none.
func (a Address) cell() *cell {
	switch to := a.to.(type) {
	case *cell:
		return to
	case namedActor:
		return to.resolve()
	}
	return nil
}
