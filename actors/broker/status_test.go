package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestStatusCountsTheConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		n, _ := startFaulty(ctx, t) // with a client that has produced
		if status := n.status(ctx); status.Connections == 0 {
			t.Error("got no connections, want those of the client")
		}
	})
}

// Faults fit messages also by the names that their packages had in earlier releases.
func TestFaultsFitFormerNamesOfMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		n, faults := startFaulty(ctx, t)
		fault := kit.Fault{Path: "broker/listener-*/**", Message: "write.Done", Do: kit.Stall, For: time.Millisecond}
		if _, err := faults.Add(fault); err != nil {
			t.Fatal(err)
		}
		if err := n.produce(ctx); err != nil {
			t.Fatal(err)
		}
		if armed := faults.List(); armed[0].Seen == 0 {
			t.Errorf("got %+v, want it to have met the answer to the producer", armed[0])
		}
	})
}
