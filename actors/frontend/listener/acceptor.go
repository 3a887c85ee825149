package listener

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
)

// acceptBackoff paces the attempts after a failed accept. The usual cause is that the process has no file
// descriptor left: trying again at once would spin until somebody closes one.
var acceptBackoff = backoff.Policy{Min: 5 * time.Millisecond, Max: time.Second}

// acceptor is the goroutine of the accept loop. It counts connections before it tells the actor of them, so
// that a flood is refused here and does not fill a mailbox.
type acceptor struct {
	listener  net.Listener
	to        kit.Address
	sockets   *Sockets
	limit     func() int
	bytesEach int    // what a connection costs
	onAccept  func() // see Options.OnAccept
	stop      chan struct{}
	metrics   *conn.Metrics
	log       *zerolog.Logger
}

// run accepts until the listener is closed.
func (a *acceptor) run() {
	defer func() {
		if reason := recover(); reason != nil {
			a.to.Tell(acceptEnded{err: fmt.Errorf("accept loop failed: %v", reason)})
		}
	}()
	a.to.Tell(acceptEnded{err: a.accept()})
}

func (a *acceptor) accept() error {
	var pause time.Duration
	for {
		socket, err := a.listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return nil
		case err != nil:
			a.to.Tell(acceptFailed{err: err})
			if pause = acceptBackoff.Next(pause); !a.wait(pause) {
				return nil
			}
			continue
		}
		pause = 0
		a.take(socket)
	}
}

// take hands a socket to the actor, or closes it when there are too many.
func (a *acceptor) take(socket net.Conn) {
	admitted, evicted, full := a.sockets.admit(socket, a.bytesEach, a.limit())
	if full != nil {
		a.metrics.LogDisconnect(a.log, conn.RefusedTotal, full)
	}
	if admitted == nil {
		a.metrics.Reject(socket, conn.RefusedTotal)
		return
	}
	if evicted != nil {
		go a.evict(evicted)
	}
	a.onAccept()
	a.to.Tell(accepted{admitted})
}

// evict closes the socket of another connection. That waits for a write in progress, which may wait for a
// disk.
func (a *acceptor) evict(socket net.Conn) { a.metrics.Reject(socket, conn.RefusedTotal) }

// tooMany says which limit a client has reached.
func tooMany(limit int, of string) error {
	return fmt.Errorf("%d connections %s are open already; "+
		"limits.connections, or the dynamic max.connections, allows no more", limit, of)
}

// wait pauses, and returns false if the listener stops meanwhile.
func (a *acceptor) wait(pause time.Duration) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-a.stop:
		return false
	}
}
