package conn

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestSlowSenderThatMakesProgressIsHeard: two of these minutes are longer than it may stall.
func TestSlowSenderThatMakesProgressIsHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		r := &reader{socket: ours, settings: &Settings{MaxStall: time.Minute}}
		go func() {
			for range 8 {
				time.Sleep(50 * time.Second)
				_, _ = theirs.Write(make([]byte, readStep)) // the reader tells
			}
		}()
		if err := r.fill(make([]byte, 8*readStep)); err != nil {
			t.Error(err)
		}
		if err := r.fill(make([]byte, 1)); err == nil {
			t.Error("who sends nothing more is waited for")
		}
	})
}

// TestReaderOfALongReplyIsNotIdle: it takes longer than a connection may be without a request.
func TestReaderOfALongReplyIsNotIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requesttest.New(t, vfs.NewMem())
		b.CreateTopic("orders", 1, nil)
		want := b.Append("orders", 0, string(bytes.Repeat([]byte("x"), 1<<20-1000)))
		sessions, memory := fetch.NewSessions(0, 1), kit.NewBudget(1<<20)
		shared := &Shared{
			Env: b.Env, Budget: memory, Sessions: sessions, Settings: Settings{MaxIdle: time.Minute},
			Metrics: NewMetrics(prometheus.NewRegistry(), sessions, memory),
		}
		network := memnet.New()
		listener, err := network.Listen(t.Context(), "tcp", "here:1")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		client, err := network.DialContext(t.Context(), "tcp", "here:1")
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		socket, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		log := zerolog.Nop()
		b.System.Spawn("conn-1", Spec(shared, socket, &ListenerConfig{Name: "test"}, &log))
		r := kmsg.NewPtrFetchRequest()
		r.Version, r.SessionEpoch, r.MaxBytes = 11, -1, 10<<20
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic = "orders"
		topic.Partitions = []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 10 << 20, CurrentLeaderEpoch: -1}}
		r.Topics = append(r.Topics, topic)
		if _, err := client.Write(kmsg.NewRequestFormatter().AppendRequest(nil, r, 1)); err != nil {
			t.Fatal(err)
		}
		var prefix [4]byte
		if _, err := io.ReadFull(client, prefix[:]); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, binary.BigEndian.Uint32(prefix[:]))
		for at := 0; at < len(got); at += 32 << 10 {
			time.Sleep(3 * time.Second)
			if _, err := io.ReadFull(client, got[at:min(len(got), at+32<<10)]); err != nil {
				t.Fatalf("the reply of %d bytes ends after %d: %v", len(got), at, err)
			}
		}
		if !bytes.Contains(got, want) {
			t.Error("the reply does not have the records")
		}
	})
}
