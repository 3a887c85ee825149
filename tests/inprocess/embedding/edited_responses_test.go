package embedding

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
)

// editingConn lets a function change the bytes that it has read.
type editingConn struct {
	net.Conn
	edit func([]byte)
}

func (c editingConn) Read(to []byte) (int, error) {
	n, err := c.Conn.Read(to)
	c.edit(to[:n])
	return n, err
}

// connectEditing returns a program with a Remote whose responses pass through edit.
func connectEditing(server *program, edit func([]byte)) *program {
	p := newProgram(server.t, server.network)
	p.kafka = p.system.Root.Spawn(broker.Remote(broker.RemoteOptions{
		Seeds: []string{"node-1:9092"},
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := p.network.Host("client").DialContext(ctx, network, address)
			return editingConn{conn, edit}, err
		},
	}))
	return p
}

// Kafka 4.0 has Produce only up to version 12, which has no topic ids.
func TestProducerFollowsANewTopicAtABrokerThatTakesNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		var lowered atomic.Bool
		p := connectEditing(server, func(data []byte) {
			// In an ApiVersions response, the highest version of Produce precedes the key of Fetch.
			if at := bytes.Index(data[:min(len(data), 16)], []byte{0, 13, 0, 0, 1}); at >= 0 {
				data[at+1] = 12
				lowered.Store(true)
			}
		})
		for _, partitions := range []int32{6, 2, 2, 5} {
			server.createTopic("orders", partitions)
			time.Sleep(time.Second)
			type place struct{ partition, offset int64 }
			stored := map[place]string{}
			records := keyed("orders", 100)
			replies := p.sendAll(records...)
			for _, r := range server.readTopic("orders") {
				stored[place{int64(r.Partition), r.Offset}] = string(r.Value)
			}
			for i, sent := range replies {
				got := stored[place{int64(sent.Partition), sent.Offset}]
				if sent.Err != nil || got != string(records[i].Value) || len(stored) != len(records) {
					t.Fatalf("record %d: got %+v, where the topic has %q among %d records", i, sent, got, len(stored))
				}
			}
			server.dropTopic("orders")
		}
		if !lowered.Load() {
			t.Error("the producer has seen Produce in version 13")
		}
	})
}
