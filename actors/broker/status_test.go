package broker

import (
	"testing"
	"testing/synctest"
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
