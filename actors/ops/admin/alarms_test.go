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
		"another node lags":        {func(a, _ *Status) { a.Nodes[1].OutOfSync = 1 }, "out-of-sync/2 unreachable/3"},
		"it lags with a full disk": {func(a, b *Status) {
			a.Nodes[1].OutOfSync, b.Ready, b.NotReady, b.Disk.Full = 1, false, "full", true
		}, "disk-full/2 unreachable/3"},
		"both report an ACL": {func(a, b *Status) {
			a.Reported, b.Reported = Alarm{Cost: Attention}.For("acl"), Alarm{Cost: Attention}.For("acl")
		}, "unreachable/3 reported/acl"},
		"one link is broken":      {func(a, b *Status) { *a, *b = *viewOf(2, 1), *viewOf(1, 2) }, "unreachable/1"},
		"seen from its other end": {func(a, b *Status) { *a, *b = *viewOf(1, 2), *viewOf(2, 1) }, "unreachable/1"},
		"a node without replicas explains nothing": {func(a, _ *Status) {
			a.Nodes[2], a.OfflineCount = NodeStatus{ID: 3}, 1
		}, "no-leader not-joined/3 under-replicated"},
		"a partition of other nodes has no leader": {func(a, _ *Status) {
			a.OfflineCount = 2
			a.Unsettled = []PartitionStatus{{Leader: -1, Replicas: []int32{3}}, {Leader: -1, Replicas: []int32{2}}}
		}, "no-leader unreachable/3"},
		"two nodes are down": {func(a, b *Status) { *a, *b = *viewOf(1, 2, 3), *viewOf(2) }, "unreachable/2 unreachable/3"},
	} {
		a, b := viewOf(1, 3), viewOf(2, 3)
		test.change(a, b)
		var keys []string
		for _, one := range alarmsAt(t, a, b) {
			keys = append(keys, one.Key)
		}
		if got := strings.Join(keys, " "); got != test.keys {
			t.Errorf("%s: got %s, want %s", name, got, test.keys)
		}
	}
}

// alarmsAt returns the alarms of a node that has received the findings of a peer.
func alarmsAt(t *testing.T, s, peer *Status) []Alarm {
	text, _ := json.Marshal([]Findings{peer.Findings()})
	if err := json.Unmarshal(text, &s.Peers); err != nil {
		t.Fatal(err)
	}
	s.Diagnose()
	return s.Alarms
}

func (s *Status) findProblems() []string {
	s.Diagnose()
	return s.Problems
}

func TestNodesHaveTheSameProblemsInTheOrderOfTheirCosts(t *testing.T) {
	a, b := viewOf(1, 3), viewOf(2, 3)
	a.Reported, b.Reported = Alarm{Cost: Attention}.For("bucket"), Alarm{Cost: Outage}.For("damage")
	alarmsAt(t, a, b)
	alarmsAt(t, b, a)
	want := []string{"damage", "node 3 cannot be reached from nodes 1, 2: connection refused; " +
		"7 partitions are under-replicated; start it, or open its Raft port to the other nodes", "bucket"}
	if !slices.Equal(a.Problems, want) || !slices.Equal(b.Problems, want) {
		t.Errorf("got %q and %q, want %q", a.Problems, b.Problems, want)
	}
}

func TestMissingFindingsAreAProblem(t *testing.T) {
	s := viewOf(1)
	if s.Peers = []Findings{{Node: 2, Missing: true}}; len(s.findProblems()) != 1 {
		t.Errorf("got %q", s.Problems)
	}
}

func TestOnlyTheResponseHasAShortenedListOfPartitions(t *testing.T) {
	internal := PartitionStatus{Topic: "__consumer_offsets", Leader: 1, Replicas: []int32{1, 2}, InSync: []int32{1}}
	behind := internal
	behind.Replicas = []int32{1, 7}
	o := options()
	o.Status = func() Status { return Status{NodeID: 7} }
	o.Cluster = func() ClusterStatus {
		return ClusterStatus{OfflineCount: 1, Unsettled: append(slices.Repeat([]PartitionStatus{internal}, MaxUnsettled),
			behind, PartitionStatus{Topic: "payments", Leader: -1, Replicas: []int32{2}})}
	}
	var s Status
	if err := json.Unmarshal(call(Routes(o), "GET", "/admin/status", "10.0.0.1:5", "").Body.Bytes(), &s); err != nil {
		t.Fatal(err)
	}
	if len(s.Unsettled) != MaxUnsettled || s.Unsettled[0].Topic != "payments" || !strings.Contains(s.Problems[0], "in payments") {
		t.Errorf("got %q and %+v", s.Problems, s.Unsettled)
	}
	if o.checkCaughtUp() == nil {
		t.Error("the node counts as caught up")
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
		if got := alarmsAt(t, a, b); len(got) != 1 || test.fault && !strings.HasSuffix(got[0].Text, test.want) {
			t.Errorf("%s: got %q", test.text, got)
		}
	}
}
