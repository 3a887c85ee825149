package metadata

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestWhoLeavesIsNotNeededAnyMore removes nodes one after the other until one is left. Each is gone for good as
// soon as its removal is confirmed, or as soon as it knows of it itself; those who stay lose power at random.
func TestWhoLeavesIsNotNeededAnyMore(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(60) {
		size := int32(2 + n%3)
		var all []int32
		for id := int32(1); id <= size; id++ {
			all = append(all, id)
		}
		inCluster(t, seed+n, all, func(w *cluster) {
			w.formThree()
			stay := append([]int32(nil), all...)
			for len(stay) > 1 {
				at := w.rng.IntN(len(stay))
				gone := stay[at]
				stay = append(stay[:at:at], stay[at+1:]...)
				via := w.nodes[stay[w.rng.IntN(len(stay))]]
				w.removeVia(via, gone, w.rng.IntN(2) == 0)
				if w.rng.IntN(2) == 0 { // all lose power at once, and have only what is on their disks
					for _, id := range stay {
						w.crash(id)
					}
					for _, id := range stay {
						w.start(id)
					}
				}
				w.eventually(10*time.Second, fmt.Sprintf("seed %d: %v go on without %d", seed+n, stay, gone), func() bool {
					return w.formed(stay...) && w.nodes[stay[0]].current.Image().Broker(gone) == nil
				})
				w.checkVoters(stay...)
			}
			if _, err := w.nodes[stay[0]].do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1}); err != nil {
				t.Errorf("seed %d: the last one takes no changes: %v", seed+n, err)
			}
		})
	}
}

// removeVia removes a node and has it stop for good, at the latest when that is confirmed.
func (w *cluster) removeVia(via *member, gone int32, early bool) {
	w.t.Helper()
	token := via.ask(controller.UnregisterBroker{ID: gone})
	w.eventually(11*time.Second, fmt.Sprintf("node %d is removed", gone), func() bool {
		if m := w.nodes[gone]; early && m.running && m.toldRemoved() {
			w.crash(gone)
		}
		for _, message := range via.caller.All() {
			if got, is := message.(Submitted); is && got.Token == token {
				if got.Err != nil {
					w.t.Fatalf("node %d is not removed: %v\n%s", gone, got.Err, w.report())
				}
				return true
			}
		}
		return false
	})
	if w.nodes[gone].running {
		w.crash(gone)
	}
}

// toldRemoved reports whether a node knows that it was removed, which is when it stops.
func (m *member) toldRemoved() bool {
	for _, message := range m.parent.All() {
		if removed, is := message.(Removed); is && errors.Is(removed.Err, errRemoved) {
			return true
		}
	}
	return false
}

// TestRemovedNodeStopsThoughItMissedItsRemoval cuts a node off while it is removed. Back among the others it is told
// what to do, however often it is started.
func TestRemovedNodeStopsThoughItMissedItsRemoval(t *testing.T) {
	seed := seedOf(t)
	for n, all := range [][]int32{{1, 2, 3}, {1, 2, 3, 4}} {
		inCluster(t, seed+uint64(n), all, func(w *cluster) {
			w.formThree()
			for _, id := range all[1:] {
				w.separate(1, id, true)
			}
			if _, err := w.nodes[2].do(controller.UnregisterBroker{ID: 1}); err != nil {
				t.Fatal(err)
			}
			for _, id := range all[1:] {
				w.separate(1, id, false)
			}
			for range 2 {
				w.eventually(10*time.Second, "the removed node is told", func() bool {
					for _, message := range w.nodes[1].parent.All() {
						if _, is := message.(Removed); is {
							return true
						}
					}
					return false
				})
				w.crash(1)
				w.start(1)
			}
		})
	}
}

// TestWhoIsNeededDoesNotLeave: of three nodes one is lost. Without another one the last could decide nothing, and not
// even take the lost one out. It is taken out first, and then the other one may go.
func TestWhoIsNeededDoesNotLeave(t *testing.T) {
	for _, emptied := range []bool{false, true} {
		inCluster(t, seedOf(t), three, func(w *cluster) {
			w.replicas = kittest.NewProbe(w.world.System, "replicas") // that never say anything
			w.formThree()
			if emptied { // it runs, and waits for being taken in
				w.wipe(3)
				w.start(3)
			} else {
				w.crash(3)
			}
			_, err := w.nodes[1].do(controller.UnregisterBroker{ID: 2})
			if protocol.CodeOf(err) != protocol.BrokerNotAvailable || !strings.Contains(err.Error(), "node 3 is away") {
				t.Fatalf("got %v, want node 2 to stay", err)
			}
			w.crash(3)
			for _, id := range []int32{3, 2} {
				w.removeVia(w.nodes[1], id, false)
			}
			w.checkVoters(1)
		})
	}
}

// TestWhoLeavesWaitsForNobodyWithoutAVote: a node that is away would vote once it has caught up, in the place of the
// one that leaves or in its own place, with a new disk. The others are enough to decide.
func TestWhoLeavesWaitsForNobodyWithoutAVote(t *testing.T) {
	for _, one := range []struct {
		name string
		all  []int32
		away func(*cluster) int32
	}{
		{"the sixth node", []int32{1, 2, 3, 4, 5, 6}, func(w *cluster) int32 {
			w.crash(6)
			return 6
		}},
		{"a node with a new disk", []int32{1, 2, 3, 4, 5}, func(w *cluster) int32 {
			w.wipe(3)
			w.advance(100 * time.Millisecond)
			w.start(3)
			for w.nodes[2].current.Image().Broker(3).Incarnation == 1 {
				if !w.world.Step() {
					w.advance(time.Millisecond)
				}
			}
			w.crash(3) // before it has anything
			return 3
		}},
	} {
		for _, runs := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, who leaves runs %t", one.name, runs), func(t *testing.T) {
				inCluster(t, seedOf(t), one.all, func(w *cluster) {
					for _, id := range one.all {
						w.start(id)
					}
					w.eventually(time.Second, "a cluster is formed", func() bool { return w.formed(one.all...) })
					w.checkVoters(one.all[:min(5, len(one.all))]...)
					away := one.away(w)
					if !runs {
						w.crash(1)
					}
					w.removeVia(w.nodes[2], 1, false)
					w.removeVia(w.nodes[2], away, false)
				})
			})
		}
	}
}

// TestTwoLostNodesAreRemovedAfterARecovery: neither has a vote, so the removal of one does not wait for the other.
func TestTwoLostNodesAreRemovedAfterARecovery(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.formThree()
		w.advance(time.Second)
		for _, id := range []int32{3, 2, 1} {
			w.crash(id)
		}
		w.nodes[1].forceNewCluster()
		w.start(1)
		w.advance(10 * time.Second)
		w.removeVia(w.nodes[1], 2, false)
		w.removeVia(w.nodes[1], 3, false)
		w.checkVoters(1)
	})
}

// forceNewCluster makes a stopped node the only voter, as `recover --without` does.
func (m *member) forceNewCluster() {
	log, err := wal.Open(m.fs, "data/wal", wal.Options{FileBytes: 64 << 10, Incarnation: m.rng.Uint64})
	if err != nil {
		m.t.Fatal(err)
	}
	state, _, err := log.Load(image.MetadataGroup)
	if err != nil {
		m.t.Fatal(err)
	}
	one, err := group.ForceNewCluster(state, m.host.replica)
	if err = errors.Join(err, log.Append([]wal.Update{one.Update}), log.Sync(), log.Close()); err != nil {
		m.t.Fatal(err)
	}
}

// While one of three voters is down, nodes 4 and 5 get no vote. Their removal must not wait for such a promotion.
func TestLearnerIsRemovedWhileAPromotionWaitsForAVoter(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.formThree()
		w.crash(3)
		for _, id := range []int32{4, 5} {
			w.configured = append(slices.Clone(w.configured), id)
			if _, err := w.nodes[1].do(controller.ExpectBroker{ID: id, Raft: fmt.Sprint("localhost:", id)}); err != nil {
				t.Fatal(err)
			}
			w.start(id)
			w.eventually(10*time.Second, "the new node is registered", func() bool {
				return w.nodes[1].current.Image().Broker(id) != nil && w.nodes[id].current.caughtUp.Load()
			})
			if id == 4 {
				w.advance(time.Second)
				w.crash(4) // Two learners that both run would be promoted together.
			}
		}
		w.advance(time.Second)
		w.checkVoters(1, 2, 3)
		w.removeVia(w.nodes[1], 4, false)
	})
}
