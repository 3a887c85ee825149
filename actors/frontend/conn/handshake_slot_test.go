package conn

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"runtime"
	"testing"

	"github.com/chronik-go/chronik/internal/slotpool"
)

func TestAHandshakeIsNotWorkedOnAfterItsClientHasLeft(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells that a client has left")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	near, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = tls.Client(leavesAfterHello{near}, &tls.Config{ServerName: "broker"}).Handshake() // It fails.
	far, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	server := secure(far, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return nil, errors.New("the hello was worked on")
	}})
	for !peerClosed(server.transport.raw) {
		runtime.Gosched()
	}
	pool := slotpool.NewPool(2)
	if err := server.handshake(t.Context(), pool); !errors.Is(err, net.ErrClosed) || pool.TryAcquire() == nil {
		t.Errorf("got %v, want a closed connection and a free slot", err)
	}
}

type leavesAfterHello struct{ net.Conn }

func (c leavesAfterHello) Read([]byte) (int, error) { return 0, errors.Join(io.EOF, c.Close()) }
