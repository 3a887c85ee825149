package admin

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Bounds of one HTTP client. Profiles run longer than replyTime; net/http/pprof extends it for itself.
const (
	headerTime  = 5 * time.Second
	requestTime = 10 * time.Second
	replyTime   = 30 * time.Second
	idleTime    = 2 * time.Minute
	headerBytes = 64 << 10 // an OAuth token with hundreds of groups fits
	// connections at once. A further one replaces the connection that has been silent for longest, so that a
	// client that keeps many open does not lock out the probes. Scrapers and probes need a handful.
	connections = 128
)

func newHTTPServer(handler http.Handler, logger *zerolog.Logger) *http.Server {
	return &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: headerTime,
		ReadTimeout:       requestTime,
		WriteTimeout:      replyTime,
		IdleTimeout:       idleTime,
		MaxHeaderBytes:    headerBytes,
		// Mistakes of clients are logged at debug level only.
		ErrorLog: log.New(debugWriter{logger}, "", 0),
	}
}

// serve accepts until the server is closed.
func serve(server *http.Server, listener net.Listener, self kit.Address, opening int) {
	defer func() {
		if reason := recover(); reason != nil {
			self.Tell(served{opening: opening, err: fmt.Errorf("panic: %v", reason)})
		}
	}()
	self.Tell(served{opening: opening, err: server.Serve(listener)})
}

// encrypted puts TLS over the connections of a listener; nil leaves them as they are. The handshake is made
// when the server first reads, on a goroutine of the connection, within headerTime.
func encrypted(listener net.Listener, config *tls.Config) net.Listener {
	if config == nil {
		return listener
	}
	return tls.NewListener(listener, config)
}

// show makes a page for another node and sends it there.
func (s *server) show(m link.Incoming) {
	defer func() { <-s.asked }()
	defer func() {
		if reason := recover(); reason != nil {
			m.Refuse(fmt.Errorf("panic: %v", reason))
		}
	}()
	question, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(m.Body)))
	if err != nil {
		m.Refuse(err)
		return
	}
	ctx := context.WithValue(context.Background(), callerKey{}, relayedCaller(question))
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	select {
	case s.relaying <- struct{}{}:
		defer func() { <-s.relaying }()
	case <-ctx.Done():
		m.Refuse(link.ErrBusy)
		return
	}
	shown := &page{header: http.Header{}, status: http.StatusOK}
	s.handler.ServeHTTP(shown, question.WithContext(ctx))
	if shown.cut {
		m.Refuse(errLargePage)
		return
	}
	answer := http.Response{
		StatusCode: shown.status, ProtoMajor: 1, ProtoMinor: 1, Header: shown.header,
		ContentLength: int64(shown.body.Len()), Body: io.NopCloser(&shown.body),
	}
	var body bytes.Buffer
	if err := answer.Write(&body); err != nil {
		m.Refuse(err)
		return
	}
	m.ReplyTo.Tell(link.Answer{Token: m.Token, Body: body.Bytes()})
}

type debugWriter struct{ log *zerolog.Logger }

func (w debugWriter) Write(line []byte) (int, error) {
	w.log.Debug().Bytes("detail", line).Msg("HTTP client")
	return len(line), nil
}

// boundedListener has no more connections open than there are slots.
type boundedListener struct {
	net.Listener
	slots  chan struct{}
	closed chan struct{}
	once   sync.Once

	mu    sync.Mutex
	quiet []net.Conn // no request of theirs is being answered; the one that has been so longest comes first
	wants bool       // a client waits for the next one that falls quiet
}

func bound(listener net.Listener) *boundedListener {
	return &boundedListener{
		Listener: listener,
		slots:    make(chan struct{}, connections),
		closed:   make(chan struct{}),
	}
}

// Accept waits for a client, then for a free slot.
func (b *boundedListener) Accept() (net.Conn, error) {
	conn, err := b.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if len(b.slots) == cap(b.slots) {
		b.makeRoom()
	}
	select {
	case b.slots <- struct{}{}:
		b.mu.Lock()
		b.wants = false
		b.mu.Unlock()
		return &slotConn{Conn: conn, free: func() { <-b.slots }}, nil
	case <-b.closed:
		_ = conn.Close() // nothing can be done about an error
		return nil, net.ErrClosed
	}
}

// note tracks which connections are idle. It is the ConnState hook of the server.
func (b *boundedListener) note(conn net.Conn, state http.ConnState) {
	b.mu.Lock()
	b.quiet = slices.DeleteFunc(b.quiet, func(one net.Conn) bool { return one == conn })
	if state == http.StateNew || state == http.StateIdle {
		b.quiet = append(b.quiet, conn)
	}
	wanted := b.wants
	b.mu.Unlock()
	if wanted {
		b.makeRoom()
	}
}

// makeRoom closes the connection that has been quiet for the longest time, now or as soon as there is one.
func (b *boundedListener) makeRoom() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.wants = len(b.quiet) == 0
	if !b.wants {
		_ = underTLS(b.quiet[0]).Close() // its client comes again if it wants something
		b.quiet = b.quiet[1:]
	}
}

// underTLS returns the connection below. Closing an encrypted one says farewell first, and waits for a client
// that does not read.
func underTLS(conn net.Conn) net.Conn {
	if encrypted, ok := conn.(*tls.Conn); ok {
		return encrypted.NetConn()
	}
	return conn
}

// Close ends the listener and an Accept that waits for a slot.
func (b *boundedListener) Close() error {
	b.once.Do(func() { close(b.closed) })
	return b.Listener.Close()
}

// slotConn gives its slot back when it is closed, once.
type slotConn struct {
	net.Conn
	once sync.Once
	free func()
}

// Close closes the connection.
func (s *slotConn) Close() error {
	err := s.Conn.Close()
	s.once.Do(s.free)
	return err
}
