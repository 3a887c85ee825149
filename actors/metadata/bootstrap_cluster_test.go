package metadata

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/vfs"
)

// found has a node told that others will not come, and returns what it says.
func (m *member) found(without ...int32) error {
	m.t.Helper()
	m.metadata.Tell(Bootstrap{Without: without, ReplyTo: m.caller.Address, Token: 9})
	m.settle()
	return kittest.Expect[BootstrapAccepted](m.t, m.caller, time.Second).Err
}

// TestTwoOfThreeWaitForTheThird says whom they wait for, until somebody says that it will not come.
func TestTwoOfThreeWaitForTheThird(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.start(2)
		w.advance(time.Minute)
		w.untouched(2)
		if err := w.nodes[2].found(1); err == nil || !strings.Contains(err.Error(), "node 3 has not answered either") {
			t.Errorf("got %v", err)
		}
		w.start(3)
		w.advance(time.Minute)
		w.untouched(2, 3)
		for _, id := range []int32{2, 3} {
			if waits := w.nodes[id].current.WaitReason(); !strings.Contains(waits, "node 1 has not answered") ||
				!strings.Contains(waits, "cluster bootstrap --without 1") {
				t.Errorf("node %d says %q", id, waits)
			}
		}
		if err := w.nodes[2].found(1); err != nil {
			t.Fatal(err)
		}
		w.eventually(500*time.Millisecond, "two form a cluster", func() bool { return w.formed(2, 3) })
		if err := w.nodes[3].found(1); err == nil || !strings.Contains(err.Error(), "belongs to a cluster") {
			t.Errorf("got %v", err)
		}
		w.start(1)
		w.eventually(time.Second, "the third one joins", func() bool { return w.formed(three...) })
		w.checkVoters(1, 2, 3)
		if waits := w.nodes[2].current.WaitReason(); waits != "" {
			t.Errorf("a member waits: %s", waits)
		}
	})
}

// TestPeerWithoutAStatusIsNotBlamed: a link that has just come up forgets what was reported over the one before.
func TestPeerWithoutAStatusIsNotBlamed(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.formThree()
		m := w.nodes[1]
		a := newActor(Options{NodeID: 1, Peers: m, Identity: m.dir, Current: NewCurrent()}, nil)
		if got := a.statuses.leaderless(m.current.Image()); strings.Contains(got, "directory") {
			t.Errorf("got %q, want nothing about directories", got)
		}
	})
}

// TestDisksThatAreNotMountedFoundNothing starts two of three nodes on empty folders while the one with a disk is
// away, as after a power loss. Once the disks are there everything goes on.
func TestDisksThatAreNotMountedFoundNothing(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(5) {
		inCluster(t, seed+n, three, func(w *cluster) {
			w.formThree()
			if _, err := w.nodes[2].do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 3}); err != nil {
				t.Fatal(err)
			}
			id := w.nodes[1].current.Image().ClusterID()
			disks := map[int32]*vfs.Mem{}
			for _, node := range three {
				w.crash(node)
				disks[node] = w.nodes[node].fs
			}
			for _, node := range []int32{2, 3} {
				w.startOn(node, vfs.NewMem())
			}
			w.advance(time.Minute)
			w.untouched(2, 3)
			w.start(1)
			w.advance(10 * time.Second)
			w.untouched(2, 3)
			if waits := w.nodes[1].current.WaitReason(); !strings.Contains(waits, "nodes 2 and 3 have an empty data directory") {
				t.Errorf("node 1 says %q", waits)
			}
			for _, node := range []int32{2, 3} {
				w.wipe(node)
				w.startOn(node, disks[node])
			}
			w.eventually(5*time.Second, "the disks are back", func() bool { return w.formed(three...) })
			if now := w.nodes[3].current.Image(); now.ClusterID() != id || now.Topic("a") == nil || now.Broker(2).Incarnation != 1 {
				t.Errorf("cluster %s became %s with %d topics", id, now.ClusterID(), now.TopicCount())
			}
		})
	}
}

// TestOneNodeBecomesThree gives a node with data two peers, in any order of starts: the new ones join its cluster.
func TestOneNodeBecomesThree(t *testing.T) {
	seed := seedOf(t)
	for n, order := range orders {
		for _, young := range []bool{false, true} { // cut off while it began its own cluster
			t.Run(fmt.Sprint(order, young), func(t *testing.T) {
				inCluster(t, seed+uint64(n), []int32{1}, func(w *cluster) {
					w.start(1)
					if young {
						for range 1 + w.rng.IntN(40) {
							w.world.Step()
						}
					} else {
						w.eventually(peerWait+time.Second, "one forms a cluster", func() bool { return w.formed(1) })
						if _, err := w.nodes[1].do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1}); err != nil {
							t.Fatal(err)
						}
					}
					w.crash(1)
					w.configured = three
					for _, id := range order {
						w.start(id)
						w.advance(time.Duration(w.rng.IntN(2000)) * time.Millisecond)
					}
					w.eventually(3*time.Second, "three are one cluster", func() bool { return w.formed(three...) })
					w.checkVoters(1, 2, 3)
					if !young && w.nodes[3].current.Image().Topic("a") == nil {
						t.Error("the topic is gone")
					}
				})
			})
		}
	}
}

// TestDiskComesWhileTheClusterGrows replaces the disk of one node while another one joins.
func TestDiskComesWhileTheClusterGrows(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(20) {
		inCluster(t, seed+n, three, func(w *cluster) {
			w.formThree()
			if _, err := w.nodes[1].do(controller.ExpectBroker{ID: 4, Raft: "localhost:4"}); err != nil {
				t.Fatal(err)
			}
			if _, err := w.nodes[2].do(controller.ExpectBroker{ID: 4, Raft: "localhost:4"}); err != nil {
				t.Errorf("a node that is added twice: %v", err)
			}
			w.configured = []int32{1, 2, 3, 4}
			victim := three[w.rng.IntN(3)]
			for _, step := range [][]func(){
				{func() { w.start(4) }, func() { w.wipe(victim); w.start(victim) }},
				{func() { w.wipe(victim) }, func() { w.start(4) }, func() { w.start(victim) }},
			}[w.rng.IntN(2)] {
				step()
				for range w.rng.IntN(200) {
					w.world.Step()
				}
			}
			w.eventually(10*time.Second, fmt.Sprintf("seed %d: four are one cluster", seed+n), func() bool {
				return w.formed(w.configured...)
			})
			w.checkVoters(w.configured...)
			if _, err := w.nodes[1].do(controller.ExpectBroker{ID: 4, Raft: "localhost:4"}); err == nil {
				t.Error("a node that is there was added again")
			}
		})
	}
}

// TestDiskThatWasAwayForOneStart starts a node on an empty folder, and then on its disk again. It is told what to do,
// and what the cluster knows of it stays as it is.
func TestDiskThatWasAwayForOneStart(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(10) {
		inCluster(t, seed+n, three, func(w *cluster) {
			w.formThree()
			id := three[w.rng.IntN(3)]
			w.crash(id)
			disk := w.nodes[id].fs
			w.startOn(id, vfs.NewMem())
			w.eventually(5*time.Second, "the node is back on an empty folder", func() bool { return w.formed(three...) })
			w.crash(id)
			folder := w.nodes[id].fs
			via := w.nodes[id%3+1]
			before := via.current.Image().Broker(id)
			for range 2 {
				w.wipe(id)
				w.startOn(id, disk)
				w.eventually(5*time.Second, fmt.Sprintf("seed %d: the node is told", seed+n), func() bool {
					for _, message := range w.nodes[id].parent.All() {
						if told, is := message.(Removed); is && strings.Contains(told.Err.Error(), "went on with another data directory") {
							return true
						}
					}
					return false
				})
				w.crash(id)
				disk = w.nodes[id].fs
			}
			if now := via.current.Image().Broker(id); now.Incarnation != before.Incarnation || now.Directory != before.Directory {
				t.Errorf("the cluster knows %+v in the place of %+v", now, before)
			}
			w.wipe(id)
			w.startOn(id, folder)
			w.eventually(5*time.Second, "the node goes on in the folder", func() bool { return w.formed(three...) })
		})
	}
}

// TestClusterThatWasHeardIsPersisted is for two nodes with a configuration that is older than their cluster. Their
// disks are not mounted, they hear of the cluster, and are started again when nobody is there who could tell them.
func TestClusterThatWasHeardIsPersisted(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(5) {
		inCluster(t, seed+n, []int32{1, 2}, func(w *cluster) {
			w.start(1)
			w.start(2)
			w.eventually(3*time.Second, "two form a cluster", func() bool { return w.formed(1, 2) })
			id := w.nodes[1].current.Image().ClusterID()
			w.configured = three
			if _, err := w.nodes[1].do(controller.ExpectBroker{ID: 3, Raft: "localhost:3"}); err != nil {
				t.Fatal(err)
			}
			w.start(3)
			w.eventually(3*time.Second, "the third one joins", func() bool { return w.formed(three...) })
			w.configured = []int32{1, 2}
			disks := map[int32]*vfs.Mem{}
			for _, node := range w.configured {
				w.crash(node)
				disks[node] = w.nodes[node].fs
			}
			for _, node := range w.configured { // one after the other, or they would found before 3 can say hello
				w.startOn(node, vfs.NewMem())
				w.advance(time.Second)
			}
			w.crash(3)
			for _, node := range w.configured {
				w.crash(node)
			}
			for _, node := range w.configured {
				w.start(node)
			}
			w.advance(time.Minute)
			w.untouched(1, 2)
			if waits := w.nodes[1].current.WaitReason(); !strings.Contains(waits, "node 3 belongs to a cluster") {
				t.Errorf("node 1 says %q", waits)
			}
			for _, node := range w.configured {
				w.wipe(node)
				w.startOn(node, disks[node])
			}
			w.start(3)
			w.eventually(5*time.Second, "the disks are back", func() bool { return w.formed(three...) })
			if now := w.nodes[2].current.Image().ClusterID(); now != id {
				t.Errorf("cluster %s became %s", id, now)
			}
		})
	}
}

// TestNobodyDependsOnTheOneThatHeard: only node 1 has heard of the cluster when no disk is mounted, and then gets yet
// another empty one.
func TestNobodyDependsOnTheOneThatHeard(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(5) {
		inCluster(t, seed+n, three, func(w *cluster) {
			w.formThree()
			id := w.nodes[1].current.Image().ClusterID()
			disks := map[int32]*vfs.Mem{}
			for _, node := range three {
				w.crash(node)
				disks[node] = w.nodes[node].fs
			}
			w.startOn(1, vfs.NewMem())
			w.start(2)
			w.advance(time.Second)
			w.crash(2)
			disks[2] = w.nodes[2].fs
			w.startOn(2, vfs.NewMem())
			w.startOn(3, vfs.NewMem())
			w.advance(time.Second)
			w.crash(1)
			w.startOn(1, vfs.NewMem())
			w.advance(time.Minute)
			w.untouched(three...)
			for _, node := range three {
				if waits := w.nodes[node].current.WaitReason(); !strings.Contains(waits, "node 2 belongs to a cluster") {
					t.Errorf("node %d says %q", node, waits)
				}
				w.wipe(node)
			}
			for _, node := range three {
				w.startOn(node, disks[node])
			}
			w.eventually(5*time.Second, "the disks are back", func() bool { return w.formed(three...) })
			if now := w.nodes[2].current.Image().ClusterID(); now != id {
				t.Errorf("cluster %s became %s", id, now)
			}
		})
	}
}

// TestMemberThatRefusesIsRecorded is for a cluster of one that grows: node 1 does not know node 2 before it is started
// again, and then its disk is not mounted.
func TestMemberThatRefusesIsRecorded(t *testing.T) {
	inCluster(t, seedOf(t), []int32{1, 2}, func(w *cluster) {
		w.start(2).metadata.Tell(link.Refused{Node: 1, By: link.Hello{Node: 1, Cluster: "c"}})
		w.advance(time.Second)
		w.start(1)
		w.advance(time.Minute)
		w.untouched(1, 2)
		if waits := w.nodes[2].current.WaitReason(); !strings.Contains(waits, "node 1 belongs to a cluster") {
			t.Errorf("node 2 says %q", waits)
		}
	})
}

// TestRequestsGoToAnotherMemberEachTime: one that was taken out of the cluster while it was away believes that it still
// belongs there, and knows no leader.
func TestRequestsGoToAnotherMemberEachTime(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.formThree()
		m := w.nodes[1]
		a := newActor(Options{NodeID: 1, Peers: m, Identity: m.dir, Current: NewCurrent()}, nil)
		a.statuses.peers = map[int32]bootstrapStatus{2: {state: link.Member}, 3: {state: link.Member}}
		for _, want := range []int32{2, 3, 2} {
			if got, found := a.forwardTarget(); !found || got != want {
				t.Errorf("got node %d, want %d", got, want)
			}
		}
	})
}
