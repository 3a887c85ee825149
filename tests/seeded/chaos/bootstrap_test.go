package chaos

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestLateInitialVoterIsPromoted holds up a link of the first node while a cluster is founded. As a rule the
// node at its other end then hears of the cluster only when it is there, and joins it. Once it serves, the
// third node can go.
func TestLateInitialVoterIsPromoted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorldOf(t, 3)
		for _, n := range w.nodes {
			n.Config.ReplicationFactor = 2
		}
		slow := kit.Fault{Path: "broker/raft/link-*", Nth: 3, Times: 1, Do: kit.Stall, For: 100 * time.Millisecond}
		if _, err := w.nodes[0].Faults.Add(slow); err != nil {
			t.Fatal(err)
		}
		w.found(w.nodes)
		w.nodes[2].stop()
		w.awaitTopic(orders)
	})
}

// TestNodeWithoutVoteSaysSo: a node with a new disk does not hear that it has got its vote. It serves when it has
// waited long enough, and tells those who would stop the next node to wait, also with another metadata actor.
func TestNodeWithoutVoteSaysSo(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorld(t, 3)
		n, log := w.nodes[2], new(testcluster.Log)
		n.stop()
		n.Disk, n.Log = vfs.NewMem(), zerolog.New(log)
		var isDeaf atomic.Bool
		isDeaf.Store(true)
		n.tamper = func(message any) {
			if m, is := message.(group.ReplicaDescribed); is && isDeaf.Load() && len(m.State.Memberships) > 0 {
				m.State.Memberships[0].Voters = nil
			}
		}
		n.start()
		if len(log.Lines("serving clients before this node votes")) != 1 {
			t.Error("the node has not waited for its vote")
		}
		const forNext = "/readyz?include=copies"
		for path, want := range map[string]string{
			"/readyz": "ready", forNext: "has no vote", "/admin/status": "node 3 has no vote on the metadata yet",
		} {
			if got := n.page(path); !strings.Contains(got, want) {
				t.Errorf("%s says %q, want %q", path, got, want)
			}
		}
		if !n.crash("broker/metadata") {
			t.Fatal("there is no metadata actor")
		}
		isDeaf.Store(false)
		ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
		defer cancel()
		for n.page(forNext) != "ready\n" {
			if ctx.Err() != nil {
				t.Fatalf("%s still says %q", forNext, n.page(forNext))
			}
			pause(ctx, retryPause)
		}
	})
}

// page returns what the node answers at a path of its HTTP listener.
func (n *node) page(path string) string {
	t, client := n.world.t, n.world.httpClient()
	t.Helper()
	defer client.CloseIdleConnections()
	get, err := http.NewRequest(http.MethodGet, "http://"+n.Config.Bind.Metrics+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	get.Header.Set(admin.APIKeyHeader, adminKey)
	response, err := client.Do(get)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }() // it was read
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// awaitTopic makes a topic, whichever nodes are away.
func (w *world) awaitTopic(name string) {
	w.t.Helper()
	client := w.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(w.t.Context(), stepTimeout)
	defer cancel()
	for ; ; time.Sleep(retryPause) {
		err := createTopic(ctx, client, name, "delete")
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			w.t.Fatalf("the nodes that are there make no topic: %v", err)
		}
	}
}
