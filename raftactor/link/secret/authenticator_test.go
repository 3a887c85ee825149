package secret

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
)

// testListener is an Authenticator with an address.
type testListener struct {
	*Authenticator
	t       *testing.T
	network *memnet.Network
	keys    chan []byte // of those who came in

	mu       sync.Mutex
	reported []string
}

const handshakeTimeout = time.Second

func newEntrance(t *testing.T, known string) *testListener {
	e := &testListener{t: t, network: memnet.New(), keys: make(chan []byte, 2*maxWaiting)}
	e.Authenticator = NewAuthenticator(mustParse(t, known), handshakeTimeout, func(host string, err error) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.reported = append(e.reported, host+" "+err.Error())
	})
	listener, err := e.network.Listen(t.Context(), "tcp", "node:1")
	if err != nil {
		t.Fatal(err)
	}
	var guests sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		e.Shut()
		guests.Wait()
	})
	guests.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			guests.Go(func() {
				if _, key, err := e.Admit(conn); err == nil {
					e.keys <- key
				}
			})
		}
	})
	return e
}

func (e *testListener) dial() net.Conn {
	e.t.Helper()
	conn, err := e.network.DialContext(context.Background(), "tcp", "node:1")
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// TestSilentClientsDoNotKeepNodesOut: more connect and say nothing than may wait, and a node comes in among them.
func TestSilentClientsDoNotKeepNodesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEntrance(t, first)
		begun := time.Now()
		silent := make([]net.Conn, 2*maxWaiting)
		for i := range silent {
			silent[i] = e.dial()
		}
		if _, err := mustParse(t, first).Dial(e.dial(), handshakeTimeout); err != nil {
			t.Fatalf("got %v, want the node let in", err)
		}
		<-e.keys
		for _, conn := range silent {
			_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Fatalf("got %v, want the connection closed", err)
			}
		}
		if took := time.Since(begun); took > handshakeTimeout {
			t.Errorf("all were gone after %v, want at most %v", took, handshakeTimeout)
		}
	})
}

func TestEachReasonIsReportedOnceForAHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEntrance(t, first)
		for range 3 {
			if _, err := mustParse(t, second).Dial(e.dial(), handshakeTimeout); !errors.Is(err, ErrOther) {
				t.Fatalf("got %v, want the other secret refused", err)
			}
			conn := e.dial()
			_, _ = conn.Write([]byte("GET / HTTP/1.1\r\nHost: node\r\n\r\n"))
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Fatalf("got %v, want the connection closed", err)
			}
		}
		synctest.Wait()
		e.mu.Lock()
		defer e.mu.Unlock()
		if len(e.reported) != 2 {
			t.Errorf("got %d reports, want one for each of two reasons: %q", len(e.reported), e.reported)
		}
	})
}

func TestAuthenticatorRejectsAllAfterShut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEntrance(t, first)
		waits := e.dial()
		if _, err := waits.Write([]byte(magic)); err != nil {
			t.Fatal(err)
		}
		e.Shut()
		if _, err := waits.Read(make([]byte, 1)); err == nil {
			t.Error("a connection still waits")
		}
		if _, err := mustParse(t, first).Dial(e.dial(), handshakeTimeout); err == nil {
			t.Error("got somebody in")
		}
	})
}
