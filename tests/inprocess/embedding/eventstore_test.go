package embedding

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/persistence"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/eventstore"
)

// textActor appends each string that it receives to its persistent text, and responds with the whole text.
type textActor struct {
	persistence.Mixin
	text string
}

func (a *textActor) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case string:
		sender := c.Sender() // PersistReceive may clear the sender.
		a.PersistReceive(wrapperspb.String(m))
		a.text += m
		c.Send(sender, a.text)
	case *persistence.RequestSnapshot:
		a.PersistSnapshot(wrapperspb.Bytes([]byte(a.text)))
	case *wrapperspb.BytesValue:
		a.text = string(m.Value)
	case *wrapperspb.StringValue:
		a.text += m.Value
	}
}

// The actors move from node to node, and the first node stops when they have left it.
func TestPersistentActorsRecoverAtOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const letters = "abcdefghijkl"
		for node, p := range startCluster(t, 3) {
			client := p.client()
			store, err := eventstore.Open(t.Context(), client, eventstore.Options{Partitions: 3, SnapshotInterval: 3})
			must(t, err)
			t.Cleanup(store.Close)
			client.Close() // The store has a client of its own.
			props := actor.PropsFromProducer(func() actor.Actor { return new(textActor) },
				actor.WithReceiverMiddleware(persistence.Using(store)))
			for n := 1; n <= 6; n++ {
				pid, err := p.system.Root.SpawnNamed(props, fmt.Sprint("text-", n))
				must(t, err)
				want := ""
				for i, letter := range letters[:4*node+4] {
					event := strings.Repeat(string(letter), n)
					if want += event; i < 4*node {
						continue // An earlier node has written this event.
					}
					if got := ask[string](p, pid, event); got != want {
						t.Fatalf("%s at node %d has %q, want %q", pid.Id, node+1, got, want)
					}
				}
				must(t, p.system.Root.StopFuture(pid).Wait())
			}
			if node == 0 {
				must(t, p.system.Root.StopFuture(p.kafka).Wait())
			}
		}
	})
}
