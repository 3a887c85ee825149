package conn

import (
	"net"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
)

// TestAClientThatHasLeftIsNoticed without a read: by a close, by a reset, and by the end of what it sends.
func TestAClientThatHasLeftIsNoticed(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	for what, leave := range map[string]func(*net.TCPConn) error{
		"close":      (*net.TCPConn).Close,
		"half close": (*net.TCPConn).CloseWrite,
		"reset":      func(c *net.TCPConn) error { _ = c.SetLinger(0); return c.Close() },
	} {
		client, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		socket, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		raw := descriptor(socket)
		_, _ = client.Write([]byte("what it has sent does not matter"))
		if peerClosed(raw) {
			t.Errorf("%s: it has not left yet", what)
		}
		if err := leave(client.(*net.TCPConn)); err != nil {
			t.Fatal(err)
		}
		for until := time.Now().Add(kittest.Deadline); !peerClosed(raw); time.Sleep(time.Millisecond) {
			if time.Now().After(until) {
				t.Fatalf("%s: it is not noticed", what)
			}
		}
		_, _ = client.Close(), socket.Close()
	}
	if peerClosed(nil) {
		t.Error("a socket without a descriptor says that the client has left")
	}
}
