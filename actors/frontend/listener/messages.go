package listener

import (
	"net"
	"time"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
)

// Bound is sent once to Options.Events, with the bound address or the error from binding. After an error the
// listener stops.
type Bound struct {
	Name string
	Addr net.Addr
	Err  error
}

// Open makes a paused listener start accepting connections.
type Open struct{}

// Drain is a step of controlled shutdown. The listener stops accepting, and its connections respond to their
// outstanding requests and close. The listener replies once with Drained, at the latest after Within, and
// lives on until it is stopped.
type Drain struct {
	Name    string // of the listener, for the answer if it is gone
	Within  time.Duration
	ReplyTo kit.Address
}

// Drained answers Drain. Cut is the number of connections that had not finished in time.
type Drained struct {
	Name string
	Cut  int
}

// Refuse answers for a listener that is gone: it has no connections.
func (m Drain) Refuse(error) { m.ReplyTo.Tell(Drained{Name: m.Name}) }

// accepted carries a new socket, which the total count includes already.
type accepted struct{ *admission }

// Refuse closes the socket when the listener is gone.
func (m accepted) Refuse(error) {
	m.release()
	conn.Abort(m.socket)
}

// acceptFailed says that accepting a connection has failed; the loop continues after a pause.
type acceptFailed struct {
	err error
}

// acceptEnded says that the accept loop is done, and why.
type acceptEnded struct {
	err error
}

// drainExpired is the deadline of a Drain.
type drainExpired struct{}

// pollDue says that it is time to look for changed credentials, or for a lost Open.
type pollDue struct{}
