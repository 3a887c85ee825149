package console

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// idleTimeout is how long a tunnel may go without requests. The relay announces the end of a connection, so
// this matters only if the relay's node has stopped.
const idleTimeout = 2 * time.Minute

// tunnel is this node's end of a connection from another one.
type tunnel struct {
	from   end
	socket net.Conn // conn-<n> is at its other end
	calls  chan tunnelled
	over   chan struct{} // has something when the other side has ended
	to     kit.Address
}

func newTunnel(from end, socket net.Conn, to kit.Address) *tunnel {
	return &tunnel{
		from: from, socket: socket, calls: make(chan tunnelled, 1), over: make(chan struct{}, 1), to: to,
	}
}

// end stops the tunnel's goroutine, even while it waits for a request.
func (t *tunnel) end() {
	_ = t.socket.Close() // a second time does no harm
	select {
	case t.over <- struct{}{}:
	default: // it was told before
	}
}

// tunnelled is a request that waits for its response.
type tunnelled struct {
	frame []byte
	call  link.Incoming
}

// refuse answers a request that nobody has taken.
func (t *tunnel) refuse() {
	select {
	case one := <-t.calls:
		one.call.Refuse(errEnded)
	default:
	}
}

// run passes one request after the other to the connection, and its responses back.
func (t *tunnel) run() {
	defer func() {
		_ = recover() // the connection ends, and who asks connects again
		_ = t.socket.Close()
		t.to.Tell(tunnelEnded{t.from})
	}()
	idle := time.NewTimer(idleTimeout)
	defer idle.Stop()
	for {
		select {
		case one := <-t.calls:
			if !t.roundTrip(one) {
				return
			}
			idle.Reset(idleTimeout)
		case <-idle.C:
			return
		case <-t.over:
			return
		}
	}
}

// roundTrip forwards one request and its response. It reports whether the connection is still usable.
func (t *tunnel) roundTrip(one tunnelled) bool {
	err := errors.Join(t.socket.SetDeadline(time.Now().Add(responseTimeout)), writeFrame(t.socket, one.frame))
	var response []byte
	if err == nil {
		response, err = readFrame(t.socket)
	}
	if err != nil {
		one.call.Refuse(fmt.Errorf("%w: %w", errEnded, err))
		return false
	}
	one.call.ReplyTo.Tell(link.Answer{Token: one.call.Token, Body: response})
	return true
}
