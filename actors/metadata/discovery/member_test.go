package discovery

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/datadir"
)

func linkedToThree(node int32) (link.Hello, bool) {
	return link.Hello{Node: 3, Raft: "new-3:5001", Instance: 3}, node == 3
}

func TestWhoLearnsTheNewAddresses(t *testing.T) {
	for name, test := range map[string]struct {
		node      int32
		cluster   string
		proof     server.Proof
		stale     bool
		addresses int
	}{
		"a member":               {2, "ours", server.Proven, false, 2},
		"without proof":          {2, "ours", server.CAOnly, false, 1},
		"another cluster":        {2, "theirs", server.Proven, false, 0},
		"from an older copy":     {2, "ours", server.Proven, true, 0},
		"a copy of a peer":       {3, "ours", server.Proven, false, 0},
		"a copy of the receiver": {1, "ours", server.Proven, false, 0},
	} {
		receiver := Receiver{
			Self: link.Hello{Node: 1, Cluster: "ours", Instance: 1}, Image: image.New(),
			Linked: linkedToThree, Nodes: []int32{2, 3}, Stale: test.stale,
		}
		from := link.Hello{Node: test.node, Cluster: test.cluster, State: link.Member}
		response, got := receiver.Decide(from, Request{Seen: map[string]datadir.Mark{}}, test.proof), 0
		if response.Member != nil {
			got = 1 + len(response.Member.Linked)
		}
		if got != test.addresses || response.Duplicate != (test.node != 2) {
			t.Errorf("%s: got %d addresses in %+v, want %d", name, got, response, test.addresses)
		}
	}
}

func TestOnlyALinkKeepsAHint(t *testing.T) {
	var cache AddressCache
	var now time.Time
	cache.Learn("", datadir.Addresses{Version: 1, Nodes: map[int32]string{2: "old-2:5001", 3: "old-3:5001"}})
	for node, address := range map[int32]string{2: "new-2:5001", 3: "new-3:5001", 4: "unknown:5001"} {
		cache.AddHint(image.New(), Member{Node: node, Raft: address}, now)
	}
	for _, want := range [][3]string{{"new-2:5001", "new-3:5001", ""}, {"", "new-3:5001", ""}} {
		cache.ExpireHints(linkedToThree, now)
		if got := [3]string{cache.Hint(2), cache.Hint(3), cache.Hint(4)}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		now = now.Add(hintLifetime)
	}
}
