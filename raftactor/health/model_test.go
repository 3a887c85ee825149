package health

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

const stepEvery = 2 * link.BeatEvery

// cluster connects models, whose ids are their indexes.
type cluster struct {
	t     *testing.T
	nodes []*testNode
	cut   map[[2]int]bool // who cannot dial whom
}

type testNode struct {
	model
	input    input
	last     *View
	frozen   bool
	instance uint64
	contacts []link.Contact // by peer
	isNeeded string
}

func newCluster(t *testing.T, size int) *cluster {
	c := &cluster{t: t, cut: map[[2]int]bool{}}
	for id := range size {
		n := &testNode{instance: 1, contacts: make([]link.Contact, size)}
		n.model = model{
			node: int32(id), limits: Limits{link.DefaultSilence, time.Minute}, needed: func(bool) string { return n.isNeeded },
		}
		n.input.Latency = time.Millisecond
		c.nodes = append(c.nodes, n)
	}
	c.run(5 * time.Second)
	return c
}

func (c *cluster) run(period time.Duration) {
	for range period / stepEvery {
		for id, n := range c.nodes {
			if n.frozen {
				n.input.paused += stepEvery
				continue
			}
			for other, peer := range c.nodes {
				contact := &n.contacts[other]
				contact.Node, contact.Instance = int32(other), peer.instance
				if contact.Up = !peer.frozen && !c.cut[[2]int{id, other}]; contact.Up {
					body, _ := json.Marshal(n.own)
					peer.receive(int32(id), body)
					peer.contacts[id].Pings++
					contact.Answers++
				}
			}
			for i := range n.input.turns {
				turn := &n.input.turns[i]
				turn.For += stepEvery
				turn.Hung = turn.For >= 4*time.Second
			}
			n.input.elapsed, n.input.Contacts = stepEvery, slices.Delete(slices.Clone(n.contacts), id, id+1)
			n.step(&n.input)
			n.last, n.input.paused, n.input.failures = n.view(), 0, nil
		}
	}
}

// expect runs the cluster, and compares the grades that its last node sees.
func (c *cluster) expect(after time.Duration, want ...Grade) {
	c.t.Helper()
	c.run(after)
	var got []Grade
	for id := range c.nodes {
		got = append(got, c.nodes[len(c.nodes)-1].last.Node(int32(id)).Grade)
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("got the grades %v, want %v", got, want)
	}
}

func (n *testNode) hang(kind string, affects kit.Impact) {
	n.input.turns = []kit.LongTurn{{Kind: kind, Path: kind, Policy: kit.HangPolicy{Affects: affects}}}
}

var delays = map[string]struct {
	begin  func(*testNode)
	within time.Duration
	grade  Grade
}{
	"hung disk":  {func(n *testNode) { n.hang("wal", kit.AllCallers) }, 2 * time.Second, Stalled},
	"hung actor": {func(n *testNode) { n.hang("raft", kit.AllCallers) }, 5 * time.Second, Stalled},
	"slow disk":  {func(n *testNode) { n.input.Latency = 300 * time.Millisecond }, 11 * time.Second, Impaired},
}

func TestProbationGrowsWithEachRelapse(t *testing.T) {
	for name, delay := range delays {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3)
			for _, probation := range []time.Duration{30 * time.Second, time.Minute, 2 * time.Minute} {
				delay.begin(c.nodes[0])
				c.expect(delay.within, delay.grade, Healthy, Healthy)
				c.nodes[0].input.turns, c.nodes[0].input.Latency = nil, time.Millisecond
				c.expect(probation-time.Second, OnProbation, Healthy, Healthy)
				c.expect(8*time.Second, Healthy, Healthy, Healthy)
			}
			if c.run(time.Hour); c.nodes[2].last.Node(0).Lapses != 0 {
				t.Error("the lapses are not forgotten after an hour")
			}
		})
	}
}

func TestNothingFollowsWithoutBetterNodes(t *testing.T) {
	for name, delay := range delays {
		for _, size := range []struct{ nodes, sick int }{{1, 1}, {2, 1}, {3, 2}, {3, 3}, {5, 3}} {
			c := newCluster(t, size.nodes)
			for _, n := range c.nodes[:size.sick] {
				delay.begin(n)
				c.run(stepEvery)
			}
			c.run(5 * time.Minute)
			for _, n := range c.nodes[:size.sick] {
				own := n.last.Own()
				if own.Lapses > 0 || n.restart != nil || len(own.Causes) != 1 || own.Causes[0].Tolerated == "" {
					t.Errorf("%s on %+v: got %+v and the restart %v, want only a tolerated cause", name, size, own, n.restart)
				}
			}
		}
	}
}

func TestANodeAsksForARestartOnlyIfNoQuorumNeedsIt(t *testing.T) {
	c := newCluster(t, 3)
	n := c.nodes[0]
	n.hang("applier", kit.SomeCallers)
	if c.expect(time.Minute, Healthy, Healthy, Healthy); n.restart != nil {
		t.Fatal("the node asks for a restart too early")
	}
	n.isNeeded = "it has the only replica"
	if c.run(time.Hour); n.restart != nil || n.own.Causes[0].Tolerated != n.isNeeded {
		t.Fatalf("got %v and %+v, want the reason why the node stays", n.restart, n.own.Causes)
	}
	n.isNeeded = ""
	if c.run(3 * time.Second); n.restart == nil || !strings.Contains(n.restart.Error(), "applier") {
		t.Errorf("got %v, want a restart that names the actor", n.restart)
	}
}

func TestFreezesAreLapsesButRestartsAndCommonPausesAreNot(t *testing.T) {
	c := newCluster(t, 3)
	freeze := func(nodes ...*testNode) {
		for _, frozen := range []bool{true, false} {
			for _, n := range nodes {
				n.frozen = frozen
			}
			c.run(5 * time.Second)
		}
	}
	freeze(c.nodes...)
	c.expect(0, Healthy, Healthy, Healthy)
	c.nodes[0].instance++
	freeze(c.nodes[0])
	c.expect(0, Healthy, Healthy, Healthy)
	freeze(c.nodes[0])
	c.expect(0, OnProbation, Healthy, Healthy)
	if own := c.nodes[0].last.Own(); own.Grade != OnProbation || own.Lapses != 1 {
		t.Errorf("the frozen node sees itself as %+v", own)
	}
	if lapses := c.nodes[0].last.Node(1).Lapses; lapses != 0 {
		t.Errorf("the frozen node blames a peer for %d lapses", lapses)
	}
}

func TestLinks(t *testing.T) {
	c := newCluster(t, 3)
	c.cut[[2]int{0, 1}] = true
	c.expect(5*time.Second, PartlyLinked, PartlyLinked, Healthy)
	if peer := c.nodes[1].last.Node(0); peer.Reach != Indirect || peer.Via != 2 || !peer.CannotDial {
		t.Errorf("got %+v, want a node that cannot dial and is reached through node 2", peer)
	}
	clear(c.cut)
	c.expect(time.Second, Healthy, Healthy, Healthy)

	c.cut[[2]int{0, 1}], c.cut[[2]int{0, 2}] = true, true
	if c.run(3 * time.Second); c.nodes[0].own.Grade != Stalled || c.nodes[2].last.Node(0).Reach != OneWay {
		t.Errorf("got %+v and %+v, want a node that is cut off", c.nodes[0].own, c.nodes[2].last.Node(0))
	}

	c = newCluster(t, 5)
	for other := 1; other < 4; other++ {
		c.cut[[2]int{0, other}] = true
	}
	c.expect(5*time.Second, PartlyLinked, Healthy, Healthy, Healthy, Healthy)
}

func TestOnlyFailuresThatAClientCannotCauseMoveLeaders(t *testing.T) {
	for failed, want := range map[kit.Failure]Grade{
		{Policy: kit.HangPolicy{Affects: kit.AllCallers}}:            Stalled,
		{Policy: kit.HangPolicy{Affects: kit.OneCaller}, Hung: true}: Stalled,
		{Policy: kit.HangPolicy{Affects: kit.OneCaller}}:             Healthy,
		{Policy: kit.HangPolicy{Affects: kit.SomeCallers}}:           Healthy,
	} {
		c := newCluster(t, 3)
		c.nodes[0].input.failures = slices.Repeat([]kit.Failure{failed}, 100)
		c.expect(4*time.Second, Healthy, Healthy, Healthy)
		for range maxPanics {
			c.nodes[0].input.failures = []kit.Failure{failed}
			c.run(4 * time.Second)
		}
		if c.expect(0, want, Healthy, Healthy); !c.nodes[0].own.has(ActorFails) {
			t.Errorf("%+v is not reported", failed)
		}
	}
}

func TestNodesRestartOneAtATimeAndOnlyForOneLongHang(t *testing.T) {
	c := newCluster(t, 3)
	for range 20 {
		c.nodes[0].input.turns = []kit.LongTurn{{Kind: "fetch", For: 8 * time.Second}}
		c.run(10 * time.Second)
	}
	if c.nodes[0].restart != nil {
		t.Fatal("turns that all ended have caused a restart")
	}
	c.nodes[0].hang("sorter", kit.NoCaller)
	c.nodes[1].hang("raft", kit.AllCallers)
	if c.run(5 * time.Minute); c.nodes[0].restart != nil || c.nodes[1].restart == nil {
		t.Errorf("got %v and %v, want only the stalled node to restart", c.nodes[0].restart, c.nodes[1].restart)
	}
}

func (c *cluster) freeze(id int) {
	for _, frozen := range []bool{true, false} {
		c.nodes[id].frozen = frozen
		c.run(5 * time.Second)
	}
}

func TestProbationDecaysWithHealth(t *testing.T) {
	c := newCluster(t, 3)
	for _, step := range []struct{ healthy, want time.Duration }{
		{0, 30 * time.Second}, {0, time.Minute}, {0, 2 * time.Minute}, {13 * time.Minute, 2 * time.Minute},
		{23 * time.Minute, time.Minute},
	} {
		c.run(step.healthy)
		c.freeze(0)
		for _, n := range c.nodes {
			if got := n.last.Node(0).Probation; got != step.want {
				t.Errorf("after %v of health node %d sees a probation of %v, want %v", step.healthy, n.node, got, step.want)
			}
		}
	}
}

func TestProbationHoldsBackFewerThanHalfOfTheNodes(t *testing.T) {
	for _, test := range []struct {
		frozen []int
		want   []Grade
	}{
		{[]int{0, 1, 0, 1, 0, 1}, []Grade{Healthy, OnProbation, Healthy}},
		{[]int{0, 1, 0, 1, 0}, []Grade{OnProbation, Healthy, Healthy}},
		{[]int{0, 1, 2, 0, 1, 2, 0, 1}, []Grade{OnProbation, OnProbation, Healthy, Healthy, Healthy}},
	} {
		c := newCluster(t, len(test.want))
		for _, id := range test.frozen {
			c.freeze(id)
		}
		for _, n := range c.nodes {
			for id, want := range test.want {
				if got := n.last.Node(int32(id)); got.Grade != want {
					t.Errorf("after the freezes %v node %d sees %+v, want the grade %v", test.frozen, n.node, got, want)
				}
			}
		}
	}
}
