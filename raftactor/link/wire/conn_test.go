package wire

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
)

// recorded is a socket that reads what was written to it.
type recorded struct {
	net.Conn
	bytes *bytes.Buffer
}

func (r recorded) Read(b []byte) (int, error)  { return r.bytes.Read(b) }
func (r recorded) Write(b []byte) (int, error) { return r.bytes.Write(b) }

func TestAFrameThatIsCutOffHasNoItems(t *testing.T) {
	var sent bytes.Buffer
	items := []Item{{Kind: Ping, Number: 1}, {Kind: Chunk, Body: bytes.Repeat([]byte("abc"), small)}}
	if err := NewConn(recorded{bytes: &sent}).SendMsg(&Frame{Items: items}); err != nil {
		t.Fatal(err)
	}
	for n := range sent.Len() + 1 {
		var frame Frame
		err := NewConn(recorded{bytes: bytes.NewBuffer(sent.Bytes()[:n])}).RecvMsg(&frame)
		switch {
		case n == sent.Len():
			if err != nil || !bytes.Equal(encode(t, frame.Items), encode(t, items)) {
				t.Fatalf("got %+v and %v from the whole frame", frame.Items, err)
			}
		case err == nil || len(frame.Items) > 0 || errors.Is(err, io.EOF) != (n == 0):
			t.Fatalf("got %d items and %v from %d of %d bytes", len(frame.Items), err, n, sent.Len())
		}
	}
}

func TestTheFirstFrameOfAConnectionIsSmall(t *testing.T) {
	conn := NewConn(recorded{bytes: new(bytes.Buffer)})
	if err := conn.SendMsg(&Frame{Items: []Item{{Kind: Chunk, Body: make([]byte, maxFirstFrame)}}}); err != nil {
		t.Fatal(err)
	}
	if err := conn.RecvMsg(new(Frame)); err == nil {
		t.Fatal("got a large frame before the peer has joined a session")
	}
}

func TestOutboxesShareTheirLimit(t *testing.T) {
	all, item := NewOutboxes(2, 1500), Item{Kind: Chunk, Body: make([]byte, 1000)}
	if !all[0].Add(item) || all[1].Add(item) {
		t.Fatal("want room for one item in both together")
	}
	if all[0].Close(); !all[1].Add(item) {
		t.Fatal("got no room after the other outbox was closed")
	}
}
