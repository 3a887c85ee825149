package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// ListenerOptions configures a Listener.
type ListenerOptions struct {
	Name           string      // what errors call the listener
	Setting        string      // the key of the setting that has the address
	Address        string      // HOST:PORT; port 0 takes a free one
	BindHost       string      // See Options.BindHost.
	TLS            *tls.Config // nil: plain HTTP
	Handler        http.Handler
	MaxConnections int // A further connection evicts the one that has been idle longest.
	// Listen opens the address; nil: TCP.
	Listen func(ctx context.Context, network, address string) (net.Listener, error)
	// Report gets the bound address each time the listener opens, or the error with which it has given up.
	Report func(net.Addr, error)
}

// Listener is the part of an actor that runs an HTTP server with timeouts and a bound on its connections, and
// reopens it after a failure. The admin actor and the schema registry have one each.
type Listener struct {
	options    ListenerOptions
	socket     net.Listener // nil while nothing is open; kept from the first moment on: no failure leaks it
	http       *http.Server // nil until it serves
	generation int          // numbers the sockets, so that the end of an earlier one is ignored
	restarts   kit.Restarts
	backoff    kit.Reminder
}

// NewListener returns a listener that opens when it receives kit.Started.
func NewListener(options ListenerOptions) *Listener {
	if options.Listen == nil {
		options.Listen = (&net.ListenConfig{}).Listen
	}
	return &Listener{
		options:  options,
		restarts: kit.Restarts{Limit: 5, Within: time.Minute, Min: 50 * time.Millisecond, Max: 5 * time.Second},
	}
}

// Receive takes all messages that the actor does not handle itself.
func (l *Listener) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started, reopen:
		l.backoff.Stop()
		c.Guard(func() { l.open(c) })
	case served:
		l.onServed(c, m)
	case kit.Stopping:
		l.close(c)
	}
}

// Drain stops accepting connections. It calls done, on any goroutine, when the requests in progress have been
// answered or the time is over.
func (l *Listener) Drain(within time.Duration, done func()) {
	if l.http == nil {
		done()
		return
	}
	go drain(l.http, within, done)
}

// open binds the address and starts the server goroutine. A failure to bind is taken as permanent.
func (l *Listener) open(c *kit.Context) {
	socket, err := l.options.Listen(context.Background(), "tcp", l.options.Address)
	if err != nil {
		l.options.Report(nil, l.explain(err))
		return
	}
	l.socket = socket
	l.generation++
	l.http = newHTTPServer(l.options.Handler, c.Log())
	base := context.WithValue(context.Background(), bindHostKey{}, l.options.BindHost)
	l.http.BaseContext = func(net.Listener) context.Context { return base }
	limited := bound(socket, l.options.MaxConnections)
	l.http.ConnState = limited.trackState
	server := l.http
	c.OnReplace(func() { _, _ = server.Close(), socket.Close() }) // Either may be closed already.
	go serve(l.http, encrypted(limited, l.options.TLS), c.Self(), l.generation)
	l.options.Report(socket.Addr(), nil)
}

func (l *Listener) onServed(c *kit.Context, m served) {
	if m.generation != l.generation || errors.Is(m.err, http.ErrServerClosed) {
		return
	}
	l.close(c)
	wait, again := l.restarts.Failed(c.Now())
	if !again {
		l.options.Report(nil, l.explain(m.err))
		return
	}
	c.Log().Warn().Err(m.err).Dur("again_in", wait).Msg("HTTP listener failed; reopening it")
	l.backoff.Set(c, wait, reopen{})
}

// close cuts the requests that are still open.
func (l *Listener) close(c *kit.Context) {
	if l.http != nil {
		if err := l.http.Close(); err != nil {
			c.Log().Debug().Err(err).Msg("closing the HTTP listener")
		}
	}
	if l.socket != nil {
		_ = l.socket.Close() // the server has closed it, unless it had not begun to serve
	}
	l.http, l.socket = nil, nil
}

// explain says what can be done about an address that cannot be listened on.
func (l *Listener) explain(err error) error {
	name, address, setting := l.options.Name, l.options.Address, l.options.Setting
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s: %s is taken by another process; set %s to a free address, or to off: %w",
			name, address, setting, err)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%s: %s needs privileges; set %s to a port above 1023: %w", name, address, setting, err)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s: %s is not an address of this machine; set %s: %w", name, address, setting, err)
	}
	return fmt.Errorf("%s on %s: %w", name, address, err)
}
