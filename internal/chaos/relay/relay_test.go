//test:race

package relay

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/localcluster"
)

// dialEcho connects through the relay to a server that returns what it gets.
func dialEcho(t *testing.T, r *Relay) net.Conn {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			_, _ = io.Copy(conn, conn)
		}
	}()
	var ports localcluster.Ports
	t.Cleanup(ports.Release)
	if err := errors.Join(ports.Take(&r.Address), r.Open(listener.Addr().String())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Refuse)
	conn, err := net.Dial("tcp", r.Address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func exchange(conn net.Conn, send string, size int, within time.Duration) (string, error) {
	_, writeErr := io.WriteString(conn, send)
	got := make([]byte, size)
	_ = conn.SetReadDeadline(time.Now().Add(within))
	_, err := io.ReadFull(conn, got)
	return string(got), errors.Join(writeErr, err)
}

func TestOverlappingCutsHoldBytesUntilTheLastHeals(t *testing.T) {
	r := &Relay{Link: new(Link)}
	first, second := r.Link.Cut(), r.Link.Cut()
	conn := dialEcho(t, r)
	first()
	if got, err := exchange(conn, "a", 1, 100*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %q and %v over a cut link", got, err)
	}
	second()
	if got, err := exchange(conn, "b", 2, time.Minute); got != "ab" {
		t.Errorf("got %q and %v", got, err)
	}
}

type doublingTap struct{}

func (doublingTap) Request(frame []byte) []byte { return bytes.Repeat(frame, 2) }
func (doublingTap) NotKafka()                   {}

func (doublingTap) Response(frame []byte) []byte {
	if frame[0] == '!' {
		return nil
	}
	return frame
}

func TestATapChangesAndDropsFrames(t *testing.T) {
	conn := dialEcho(t, &Relay{Link: new(Link), NewTap: func() Tap { return doublingTap{} }})
	if got, err := exchange(conn, "\x00\x00\x00\x01a", 6, time.Minute); got != "\x00\x00\x00\x02aa" {
		t.Errorf("got %q and %v", got, err)
	}
	if got, err := exchange(conn, "\x00\x00\x00\x01!", 1, time.Minute); !errors.Is(err, io.EOF) {
		t.Errorf("got %q and %v, want a closed connection", got, err)
	}
}
