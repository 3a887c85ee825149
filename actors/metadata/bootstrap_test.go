package metadata

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// reported is what a peer says of itself.
func reported(state link.State, directory string, initialVoters ...datadir.InitialVoter) bootstrapStatus {
	return bootstrapStatus{state: state, directory: directory, configured: three, initialVoters: initialVoters}
}

// leaving is what an empty peer says that was told to begin without others.
func leaving(directory string, without ...int32) bootstrapStatus {
	s := reported(link.Fresh, directory)
	s.without = without
	return s
}

func voter(node int32, directory string) datadir.InitialVoter {
	return datadir.InitialVoter{Node: node, Directory: directory}
}

func newBootstrap(configured []int32) *bootstrap {
	return &bootstrap{
		node: 1, directory: "a", configured: configured, peers: map[int32]bootstrapStatus{}, met: map[int32]bool{},
		members: map[int32]bool{},
	}
}

// shown is a bootstrapStep in words.
func shown(v bootstrapStep) string {
	switch {
	case v.join:
		return "join"
	case v.voters != nil:
		return fmt.Sprint(v.voters)
	}
	return v.waits
}

// TestWhatAnEmptyNodeDoes is the table of bootstrap: node 1, on the directory "a".
func TestWhatAnEmptyNodeDoes(t *testing.T) {
	other := reported(link.Fresh, "b")
	other.configured = []int32{1, 2}
	hearing := reported(link.Fresh, "b")
	hearing.hears = true
	b, c := reported(link.Fresh, "b"), reported(link.Fresh, "c")
	for what, one := range map[string]struct {
		peers     map[int32]bootstrapStatus
		reachable []int32
		want      string // or a part of it
	}{
		"alone":                     {nil, nil, "nodes 2 and 3 have not answered: start"},
		"has not answered":          {map[int32]bootstrapStatus{2: b}, []int32{2, 3}, "node 3 has not reported yet"},
		"one more is empty":         {map[int32]bootstrapStatus{2: b}, []int32{2}, "node 3 has not answered"},
		"all are empty":             {map[int32]bootstrapStatus{2: b, 3: c}, []int32{2, 3}, "[{1 a} {2 b} {3 c}]"},
		"empty and gone":            {map[int32]bootstrapStatus{2: b, 3: c}, []int32{3}, "node 2 has not answered"},
		"a member":                  {map[int32]bootstrapStatus{2: b, 3: reported(link.Member, "c")}, []int32{2, 3}, "join"},
		"an initial voter saw it":   {map[int32]bootstrapStatus{3: reported(link.Founded, "c", voter(1, "a"), voter(2, "b"), voter(3, "c"))}, []int32{3}, "[{1 a} {2 b} {3 c}]"},
		"an initial voter saw none": {map[int32]bootstrapStatus{3: reported(link.Founded, "c", voter(1, unseen), voter(2, "b"), voter(3, "c"))}, []int32{3}, "then joins it"},
		"an initial voter counts without it": {map[int32]bootstrapStatus{
			2: b, 3: reported(link.Founded, "c", voter(2, "b"), voter(3, "c")),
		}, []int32{2, 3}, "then joins it"},
		"an initial voter saw another directory": {map[int32]bootstrapStatus{
			2: b, 3: reported(link.Founded, "c", voter(1, "old"), voter(2, "b"), voter(3, "c")),
		}, []int32{2, 3}, "lost its data directory"},
		"the other hears of a cluster": {map[int32]bootstrapStatus{2: hearing, 3: c}, []int32{2, 3}, "node 2 hears of a cluster"},
		"configured differently":       {map[int32]bootstrapStatus{2: other, 3: c}, []int32{2, 3}, "node 2 has other nodes in its [[peers]]"},
		"left out":                     {map[int32]bootstrapStatus{2: leaving("b", 1), 3: c}, []int32{2, 3}, "told to bootstrap a cluster without this node"},
		"left out, and they have": {map[int32]bootstrapStatus{
			2: b, 3: reported(link.Founded, "c", voter(2, "b"), voter(3, "c")),
		}, []int32{3}, "then joins it"},
	} {
		f := newBootstrap(three)
		f.peers = one.peers
		if got := shown(f.decide(one.reachable)); !strings.Contains(got, one.want) {
			t.Errorf("%s: got %s, want %s", what, got, one.want)
		}
	}
}

// TestNobodyBootstrapsWhileOneIsMissing is for every size of cluster, whoever is missing: that one may have the data.
func TestNobodyBootstrapsWhileOneIsMissing(t *testing.T) {
	for size := int32(1); size <= 7; size++ {
		var configured []int32
		for node := int32(1); node <= size; node++ {
			configured = append(configured, node)
		}
		for missing := int32(2); missing <= size+1; missing++ { // the last one: nobody is
			f := newBootstrap(configured)
			var reachable []int32
			for _, node := range configured[1:] {
				if node != missing {
					peer := reported(link.Fresh, fmt.Sprint(node))
					peer.configured = configured
					f.recordStatus(node, peer)
					reachable = append(reachable, node)
				}
			}
			if v := f.decide(reachable); (v.voters != nil) != (missing > size) || len(v.voters) > 0 && len(v.voters) != int(size) {
				t.Errorf("%d nodes, %d is missing: got %s", size, missing, shown(v))
			}
		}
	}
}

// TestBeginningWithoutANode has node 1 told that others will not come.
func TestBeginningWithoutANode(t *testing.T) {
	b := reported(link.Fresh, "b")
	member := reported(link.Member, "b")
	for what, one := range map[string]struct {
		without   []int32
		peers     map[int32]bootstrapStatus // that can be reached
		met       int32                     // that cannot any more
		before    []int32                   // heard as members before this node was started
		want      string                    // what the command says; "" if it is taken
		afterward string
	}{
		"nobody named":           {nil, map[int32]bootstrapStatus{2: b}, 0, nil, "name the nodes", "node 3 has not answered"},
		"itself":                 {[]int32{1}, map[int32]bootstrapStatus{2: b}, 0, nil, "ask another node", "node 3 has not answered"},
		"an unknown node":        {[]int32{4}, map[int32]bootstrapStatus{2: b}, 0, nil, "not among the [[peers]]", "node 3 has not answered"},
		"one that is there":      {[]int32{2}, map[int32]bootstrapStatus{2: b}, 0, nil, "node 2 is running", "node 3 has not answered"},
		"one that was there":     {[]int32{3}, map[int32]bootstrapStatus{2: b}, 3, nil, "restart this node", "node 3 has not answered"},
		"not all that miss":      {[]int32{3}, nil, 0, nil, "node 2 has not answered either", "nodes 2 and 3 have not"},
		"a cluster is known":     {[]int32{3}, map[int32]bootstrapStatus{2: member}, 0, nil, "node 2 knows of a cluster", "join"},
		"the others must agree":  {[]int32{3}, map[int32]bootstrapStatus{2: b}, 0, nil, "", "node 2 has not agreed to bootstrap the cluster without node 3"},
		"and do":                 {[]int32{3}, map[int32]bootstrapStatus{2: leaving("b", 3)}, 0, nil, "", "[{1 a} {2 b}]"},
		"all others":             {[]int32{3, 2, 3}, nil, 0, nil, "", "[{1 a}]"},
		"the other leaves it":    {[]int32{3}, map[int32]bootstrapStatus{2: leaving("b", 1, 3)}, 0, nil, "", "told to bootstrap a cluster without this node"},
		"a member before":        {[]int32{3}, map[int32]bootstrapStatus{2: leaving("b", 3)}, 0, []int32{3}, "", "[{1 a} {2 b}]"},
		"another member before":  {[]int32{3}, map[int32]bootstrapStatus{2: b}, 0, []int32{3, 7}, "node 7 belongs to a cluster", "nodes 3 and 7 belong"},
		"the other founded both": {[]int32{3}, map[int32]bootstrapStatus{2: reported(link.Founded, "b", voter(1, "a"), voter(2, "b"), voter(3, "c"))}, 0, nil, "node 2 knows of a cluster", "[{1 a} {2 b} {3 c}]"},
	} {
		f := newBootstrap(three)
		var reachable []int32
		for node, peer := range one.peers {
			reachable = append(reachable, node)
			f.peers[node] = peer
		}
		f.met[one.met], f.before = true, one.before
		got := ""
		if err := f.exclude(one.without, reachable); err != nil {
			got = err.Error()
		}
		if (got == "") != (one.want == "") || !strings.Contains(got, one.want) {
			t.Errorf("%s: the command says %q, want %q", what, got, one.want)
		}
		if got := shown(f.decide(reachable)); !strings.Contains(got, one.afterward) {
			t.Errorf("%s: afterwards %s, want %s", what, got, one.afterward)
		}
	}
}

// TestOthersTakeOverWhoIsLeftOut: one node is told, and those who hear it agree, but for those who are left out.
func TestOthersTakeOverWhoIsLeftOut(t *testing.T) {
	f := newBootstrap(three)
	f.recordStatus(2, leaving("b", 3))
	if got := shown(f.decide([]int32{2})); got != "[{1 a} {2 b}]" {
		t.Errorf("the third one is left out: got %s", got)
	}
	f = newBootstrap(three)
	f.recordStatus(2, leaving("b", 1))
	f.recordStatus(3, reported(link.Fresh, "c"))
	if got := shown(f.decide([]int32{2, 3})); !strings.Contains(got, "without this node") {
		t.Errorf("this node is left out: got %s", got)
	}
}

// TestWhoeverIsAMemberCounts is for nodes whose configuration is older than their cluster: 1, 2 and 3 are configured,
// all of them are empty, and 7 has joined later.
func TestWhoeverIsAMemberCounts(t *testing.T) {
	b, c := reported(link.Fresh, "b"), reported(link.Fresh, "c")
	bootstrapping := reported(link.Founded, "c", voter(1, "a"), voter(2, "b"), voter(3, "c"))
	empty := func() *bootstrap {
		f := newBootstrap(three)
		f.recordStatus(2, b)
		f.recordStatus(3, c)
		return f
	}
	all := []int32{2, 3}
	f := empty()
	f.members[7] = true
	if got := shown(f.decide(all)); !strings.Contains(got, "node 7 belongs to a cluster") || !f.hears(all) {
		t.Errorf("after its handshake: got %s", got)
	}
	f.recordStatus(7, reported(link.Member, "g"))
	if got := shown(f.decide([]int32{2, 3, 7})); got != "join" {
		t.Errorf("it is reached: got %s", got)
	}
	delete(f.peers, 7)
	if got := shown(f.decide(all)); !strings.Contains(got, "node 7 belongs to a cluster") || !f.hears(all) {
		t.Errorf("it is away again: got %s", got)
	}
	f.recordStatus(3, bootstrapping)
	if got := shown(f.decide(all)); !strings.Contains(got, "node 7 belongs to a cluster") {
		t.Errorf("another one bootstraps, which has not heard it: got %s", got)
	}
	f.recordStatus(7, reported(link.Fresh, "h"))
	f.recordStatus(3, c)
	if got := shown(f.decide([]int32{2, 3, 7})); !strings.Contains(got, "node 7 belongs to a cluster") {
		t.Errorf("its disk is not mounted either: got %s", got)
	}
	f = empty()
	f.before = []int32{7}
	if got := shown(f.decide(all)); !strings.Contains(got, "node 7 belongs to a cluster") || !f.hears(all) {
		t.Errorf("it was heard before this node was started again: got %s", got)
	}
	f = empty()
	told := reported(link.Fresh, "b")
	told.heard = []int32{7}
	f.recordStatus(2, told)
	f.recordStatus(2, reported(link.Fresh, "another"))
	if got := shown(f.decide(all)); !strings.Contains(got, "node 7 belongs to a cluster") || !f.hears(all) {
		t.Errorf("node 2 has heard it, and lost its disk since then: got %s", got)
	}
	f = empty()
	f.recordStatus(3, reported(link.Founded, "c", voter(1, "old"), voter(2, "b"), voter(3, "c")))
	f.recordStatus(3, reported(link.Fresh, "another"))
	if got := shown(f.decide(all)); !strings.Contains(got, "node 3 belongs to a cluster") || !f.hears(all) {
		t.Errorf("node 3 has founded a cluster with this node, and both have lost their disks: got %s", got)
	}
	f = empty()
	f.recordStatus(2, reported(link.Member, "b"))
	f.recordStatus(3, bootstrapping)
	if got := shown(f.decide([]int32{3})); got != "[{1 a} {2 b} {3 c}]" {
		t.Errorf("the member is one of the initial voters, and away: got %s", got)
	}
}
