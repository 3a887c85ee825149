package admin

import (
	"container/list"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Bounds of one HTTP client. Profiles run longer than writeTimeout; package profiles extends it.
const (
	headerTimeout = 5 * time.Second
	readTimeout   = 10 * time.Second
	writeTimeout  = 30 * time.Second
	idleTimeout   = 2 * time.Minute
	headerBytes   = 64 << 10 // an OAuth token with hundreds of groups fits
	// maxConnections limits the open connections. A further one evicts the connection that has been idle
	// longest, so that a client that keeps many open cannot lock out the probes. Scrapers and probes need
	// only a handful.
	maxConnections = 128
)

func newHTTPServer(handler http.Handler, logger *zerolog.Logger) *http.Server {
	return &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    headerBytes,
		// Mistakes of clients are logged at debug level only.
		ErrorLog: log.New(debugWriter{logger}, "", 0),
	}
}

// serve accepts until the server is closed.
func serve(server *http.Server, listener net.Listener, self kit.Address, generation int) {
	defer func() {
		if reason := recover(); reason != nil {
			self.Tell(served{generation: generation, err: fmt.Errorf("panic: %v", reason)})
		}
	}()
	self.Tell(served{generation: generation, err: server.Serve(listener)})
}

// drain waits for the requests in progress.
func drain(server *http.Server, within time.Duration, done func()) {
	defer done()
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	_ = server.Shutdown(ctx) // The remaining requests are cut when the actor stops.
}

// encrypted puts TLS over the connections of a listener; nil leaves them as they are. The handshake is made
// when the server first reads, on a goroutine of the connection, within headerTimeout.
func encrypted(listener net.Listener, config *tls.Config) net.Listener {
	if config == nil {
		return listener
	}
	return tls.NewListener(listener, config)
}

// serveRelayed serves a request that another node has relayed, and sends the response back. It runs on its
// own goroutine.
func (s *server) serveRelayed(m link.Incoming) {
	defer func() { <-s.queued }()
	defer func() {
		if reason := recover(); reason != nil {
			m.Refuse(fmt.Errorf("panic: %v", reason))
		}
	}()
	request, ok := relayMethod.Accept(m)
	if !ok {
		return
	}
	ctx := context.WithValue(context.Background(), callerKey{}, relayedCaller(request))
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	select {
	case s.relaying <- struct{}{}:
		defer func() { <-s.relaying }()
	case <-ctx.Done():
		m.Refuse(link.ErrBusy)
		return
	}
	shown := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
	s.handler.ServeHTTP(shown, request.WithContext(ctx))
	if shown.cut {
		m.Refuse(errResponseTooLarge)
		return
	}
	relayMethod.Answer(m, &http.Response{
		StatusCode: shown.status, ProtoMajor: 1, ProtoMinor: 1, Header: shown.header,
		ContentLength: int64(shown.body.Len()), Body: io.NopCloser(&shown.body),
	}, nil)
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

	mu           sync.Mutex
	idle         list.List // connections without a running request, the longest idle first
	idleAt       map[net.Conn]*list.Element
	evictPending bool // a new client waits for the next connection that becomes idle
}

func bound(listener net.Listener, connections int) *boundedListener {
	return &boundedListener{
		Listener: listener,
		slots:    make(chan struct{}, connections),
		idleAt:   map[net.Conn]*list.Element{},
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
		b.evictIdle()
	}
	select {
	case b.slots <- struct{}{}:
		b.mu.Lock()
		b.evictPending = false
		b.mu.Unlock()
		return &slotConn{Conn: conn, free: func() { <-b.slots }}, nil
	case <-b.closed:
		_ = conn.Close() // nothing can be done about an error
		return nil, net.ErrClosed
	}
}

// trackState tracks which connections are idle. It is the ConnState hook of the server.
func (b *boundedListener) trackState(conn net.Conn, state http.ConnState) {
	b.mu.Lock()
	if at := b.idleAt[conn]; at != nil {
		b.idle.Remove(at)
		delete(b.idleAt, conn)
	}
	if state == http.StateNew || state == http.StateIdle {
		b.idleAt[conn] = b.idle.PushBack(conn)
	}
	wanted := b.evictPending
	b.mu.Unlock()
	if wanted {
		b.evictIdle()
	}
}

// evictIdle closes the connection that has been idle longest, now or as soon as there is one.
func (b *boundedListener) evictIdle() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.evictPending = b.idle.Len() == 0
	if !b.evictPending {
		oldest := b.idle.Remove(b.idle.Front()).(net.Conn)
		delete(b.idleAt, oldest)
		_ = underTLS(oldest).Close() // its client comes again if it wants something
	}
}

// underTLS returns the raw connection. Closing a TLS connection sends close_notify first, which blocks if the
// client does not read.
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
