package chaos

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/kit"
)

// TestLateFounderGetsItsVote holds up a link of the first node while a cluster is founded. As a rule the node at its
// other end then hears of the cluster only when it is there, and joins it. The third node can go all the same.
func TestLateFounderGetsItsVote(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 3)
	for _, n := range w.nodes {
		n.config.ReplicationFactor = 2
	}
	slow := kit.Fault{Path: "broker/raft/link-*", Nth: 3, Times: 1, Do: kit.Stall, For: 100 * time.Millisecond}
	if _, err := w.nodes[0].faults.Add(slow); err != nil {
		t.Fatal(err)
	}
	w.found(w.nodes)
	w.nodes[2].stop()
	w.awaitTopic(orders)
}

// awaitTopic makes a topic, whichever nodes are away.
func (w *world) awaitTopic(name string) {
	w.t.Helper()
	client := w.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	for {
		err := createTopic(ctx, client, name, "delete")
		if err == nil || errors.Is(err, kerr.TopicAlreadyExists) { // an attempt that timed out may have made it
			return
		}
		if ctx.Err() != nil {
			w.t.Fatalf("the nodes that are there make no topic: %v", err)
		}
	}
}
