package admin

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/placement"
)

const refusedByGRPC = `connection error: desc = "transport: Error while dialing: dial tcp 127.0.0.1:5003: connect: connection refused"`

// viewOf returns the status of one of three nodes, which cannot reach some others.
func viewOf(self int32, missing ...int32) *Status {
	s := &Status{NodeID: self, Ready: true, Controller: 1}
	for id := int32(1); id <= 3; id++ {
		s.Nodes = append(s.Nodes, NodeStatus{ID: id, Registered: true, Replicas: 7, Alive: !slices.Contains(missing, id)})
	}
	for _, id := range missing {
		s.Links = append(s.Links, LinkStatus{Node: id, State: "waiting", Error: refusedByGRPC})
		s.UnderReplicated, s.Nodes[id-1].OutOfSync = 7, 7
	}
	return s
}

func TestEachCauseIsOneAlarm(t *testing.T) {
	for name, test := range map[string]struct {
		change func(a, b *Status)
		keys   string
	}{
		"all symptoms of a stop": {func(a, _ *Status) {
			a.Controller, a.OfflineCount, a.Obstacles = -1, 1, []placement.Obstacle{{Node: 3, Text: "not repaired"}}
		}, "unreachable/3"},
		"one node has not noticed": {func(_, b *Status) { b.Links, b.Nodes[2].Alive = nil, true }, "unreachable/3"},
		"another node lags":        {func(a, _ *Status) { a.Nodes[1].OutOfSync = 1 }, "unreachable/3 out-of-sync/2"},
		"it lags with a full disk": {func(a, b *Status) {
			a.Nodes[1].OutOfSync, b.Ready, b.Disk.Full = 1, false, true
		}, "disk-full/2 unreachable/3"},
		"both report an ACL": {func(a, b *Status) {
			a.AccessProblems, b.AccessProblems = []string{"acl"}, []string{"acl"}
		}, "unreachable/3 reported/acl"},
		"one link is broken":      {func(a, b *Status) { *a, *b = *viewOf(2, 1), *viewOf(1, 2) }, "unreachable/1"},
		"seen from its other end": {func(a, b *Status) { *a, *b = *viewOf(1, 2), *viewOf(2, 1) }, "unreachable/1"},
		"a node without replicas explains nothing": {func(a, _ *Status) {
			a.Nodes[2], a.OfflineCount = NodeStatus{ID: 3}, 1
		}, "not-joined/3 no-leader under-replicated"},
		"a partition of other nodes has no leader": {func(a, _ *Status) {
			a.OfflineCount = 2
			a.Unsettled = []PartitionStatus{{Leader: -1, Replicas: []int32{3}}, {Leader: -1, Replicas: []int32{2}}}
		}, "unreachable/3 no-leader"},
		"two nodes are down": {func(a, b *Status) { *a, *b = *viewOf(1, 2, 3), *viewOf(1) }, "unreachable/2 unreachable/3"},
	} {
		a, b := viewOf(1, 3), viewOf(2, 3)
		test.change(a, b)
		var keys []string
		for _, one := range MergeAlarms(overJSON(t, a), nil, overJSON(t, b)) {
			keys = append(keys, one.Key)
		}
		if got := strings.Join(keys, " "); got != test.keys {
			t.Errorf("%s: got %s, want %s", name, got, test.keys)
		}
	}
}

// overJSON returns a status as a caller of the admin API gets it.
func overJSON(t *testing.T, s *Status) (decoded *Status) {
	s.Alarms, s.Problems = MergeAlarms(s), s.findProblems()
	text, _ := json.Marshal(s)
	if err := json.Unmarshal(text, &decoded); err != nil {
		t.Fatal(err)
	}
	return decoded
}

func TestProblemsOfAnOlderNodeAreMerged(t *testing.T) {
	old := viewOf(2, 3)
	old.OfflineCount = 1
	old.Problems = []string{
		"node 3 cannot be reached from node 2", "the link to node 3 at c:1 is waiting: " + refusedByGRPC,
		"1 partitions have no leader", "7 partitions are under-replicated", "a certificate has expired",
	}
	const want = "node 3 cannot be reached from nodes 1, 2: connection refused; 1 partition has no leader; " +
		"7 partitions are under-replicated; start it, or open its Raft port to the other nodes"
	if got := MergeAlarms(viewOf(1, 3), old); len(got) != 2 || got[0].String() != want || got[1].Text != old.Problems[4] {
		t.Errorf("got %q", got)
	}
}

func TestLinkErrorsKeepTheirCauseInPlainWords(t *testing.T) {
	const otherCluster = "node 3 at c:1 refuses this node: node 1 belongs to cluster aEOFb and node 3 to cluster x"
	for _, test := range []struct {
		text, want string
		fault      bool
	}{
		{refusedByGRPC, "connection refused", false},
		{"error reading from server: EOF", "the connection was closed", false},
		{"connection is lost", "the connection was closed", false},
		{"the bulk stream has ended", "the connection was closed", false},
		{"the node is still asking to join a cluster", "it is still asking to join a cluster", false},
		{"peer is silent for 2s", "it does not answer", false},
		{otherCluster, otherCluster, true},
		{
			`connection error: desc = "transport: authentication handshake failed: x509: certificate signed by unknown authority"`,
			"the TLS handshake fails: certificate signed by unknown authority", true,
		},
	} {
		for _, text := range []string{test.text, test.want} {
			if got, fault := classifyLinkError(text); got != test.want || fault != test.fault {
				t.Errorf("%s: got %q, %v", text, got, fault)
			}
		}
		a, b := viewOf(1, 3), viewOf(2, 3)
		b.Links[0].Error = test.text
		if got := MergeAlarms(a, b); len(got) != 1 || test.fault && !strings.HasSuffix(got[0].Text, test.want) {
			t.Errorf("%s: got %q", test.text, got)
		}
	}
}
