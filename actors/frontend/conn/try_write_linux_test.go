package conn

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/fetch"
)

func TestWhatAFullSocketDoesNotTakeIsReturned(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	socket, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	boundSocket(socket, 16<<10)
	w := newWriter(socket, 0, &Shared{Metrics: NewMetrics(prometheus.NewRegistry(), fetch.NewSessions(0, 1), kit.NewBudget(1))})
	var want []byte
	var rest []reply
	for random := rand.NewChaCha8([32]byte{}); len(rest) == 0; {
		frames := make([]reply, 3)
		for i := range frames {
			frames[i].Frame = fetch.NewFrame(make([]byte, 30_001), nil)
			_, _ = random.Read(frames[i].Bytes)
			want = append(want, frames[i].Bytes...)
		}
		if rest, err = w.tryWrite(frames); err != nil {
			t.Fatal(err)
		}
	}
	socket.Close()
	client, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	got, err := io.ReadAll(client)
	for _, r := range rest {
		got = append(got, r.Bytes...)
	}
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes that are not the %d of the replies: %v", len(got), len(want), err)
	}
}
