package requestfault_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol"
)

// Two of the three embedded clients reach the leader through a tunnel. None has idempotence, so a lost
// response doubles its record.
func TestEveryKindOfClientIsHitOnceOnTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		faults := new(requestfault.Set)
		c := testcluster.Start(t, 3, func(n *testcluster.Node) { n.RequestFaults = faults })
		options := []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.ProducerBatchCompression(kgo.NoCompression())}
		clients := []*kgo.Client{c.Client(t, options...)}
		for _, n := range c.Nodes {
			client, err := n.Running().Client(options...)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			clients = append(clients, client)
		}
		if _, err := kadm.NewClient(clients[0]).CreateTopic(t.Context(), 1, 3, nil, "orders"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute) // The partition gets its leader.
		for i, client := range clients {
			faults.Clear()
			for _, f := range []requestfault.Fault{
				{Action: requestfault.DropResponse}, {Action: requestfault.DropRequest},
				{Action: requestfault.Fail, Code: protocol.NotEnoughReplicas},
				{Action: requestfault.Delay, Delay: time.Second, Times: -1},
			} {
				f.Key, f.Topic = kmsg.Produce, "orders"
				if _, err := faults.Add(f); err != nil {
					t.Fatal(err)
				}
			}
			record, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).First()
			if last := faults.List()[3]; err != nil || record.Offset != int64(2*i+1) || last.Seen != 4 || last.Fired != 1 {
				t.Errorf("client %d: got the offset %d, %v and %+v", i, record.Offset, err, faults.List())
			}
		}
	})
}
