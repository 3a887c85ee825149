package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// TestNodeLeavesThoughANewDiskIsAway takes a node out while another one is away that has had a new disk, and had no
// time to copy anything to it. The replicas of the first one do not wait for those of the second.
func TestNodeLeavesThoughANewDiskIsAway(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			o := options{
				seed: seed, nodes: 5, topics: []topic{{"several", 1, 3}}, length: 5 * time.Second, calm: true,
			}
			if *verbose {
				o.log = t.Output()
			}
			o.atEnd = func(w *world) {
				replicas := w.image.Topic("several").Partitions[0].Brokers()
				leaver, away := w.nodes[replicas[0]-1], w.nodes[replicas[1]-1]
				away.crash("its disk is broken")
				away.disk.empty()
				away.start()
				known := func() bool { return w.image.Broker(away.id).Incarnation > 1 }
				if !w.await(recoveryTimeout, known) {
					w.violate("node %d does not come with an empty disk: %s", away.id, w.describe())
					return
				}
				away.crash("before it has copied anything")
				for range 3 { // a person asks for a minute, and nodes that are off as well
					w.nemesis.remove(leaver, false, nil)
					w.await(2*time.Minute, func() bool { return w.leaving == nil })
					if !slices.Contains(w.cluster, leaver) {
						return
					}
				}
				w.violate("node %d cannot leave while node %d is away", leaver.id, away.id)
			}
			tell(t, simulate(t, o))
		})
	}
}

// TestNodeLeavesAfterTheOneThatItWaitsFor drains a node that has been given a partition whose only copy is on a
// lost disk. Its removal waits for that of the other node. The operator cancels it, and can remove both in the
// other order.
func TestNodeLeavesAfterTheOneThatItWaitsFor(t *testing.T) {
	o := options{seed: 1, nodes: 4, topics: []topic{{"alone", 1, 1}}, length: 5 * time.Second, calm: true}
	o.atEnd = func(w *world) {
		holder := w.image.Topic("alone").Partitions[0].Brokers()[0]
		lost, leaver := w.nodes[holder-1], w.nodes[holder%4]
		w.excuseDataLoss(w.places[0])
		lost.crash("its disk is broken")
		lost.out = true
		adding := func() bool { return len(w.image.Topic("alone").Partitions[0].Adding) > 0 }
		for range 30 { // the node that is off is asked as well, and may have been the controller
			if w.nemesis.assign(w.places[0], []*node{leaver}); w.await(2*time.Second, adding) {
				break
			}
		}
		if !adding() {
			w.violate("node %d does not get the partition", leaver.id)
		}
		ended := func() bool { return w.await(recoveryTimeout, func() bool { return w.leaving == nil }) }
		w.nemesis.remove(leaver, true, nil)
		if !ended() {
			w.violate("the removal of node %d does not end", leaver.id)
		}
		for _, one := range []*node{lost, leaver} {
			if w.nemesis.remove(one, true, nil); !ended() || slices.Contains(w.cluster, one) {
				w.violate("node %d cannot leave", one.id)
			}
		}
	}
	tell(t, simulate(t, o))
}

// TestNodeThatWasOffWhileItsLeaderWasAdded does not know that one, and finds it without help.
func TestNodeThatWasOffWhileItsLeaderWasAdded(t *testing.T) {
	o := options{seed: 1, nodes: 5, topics: []topic{{"several", 1, 3}}, length: 5 * time.Second, calm: true}
	o.atEnd = func(w *world) {
		first, late := w.nodes[0], w.nodes[4]
		step := func(what string, done func() bool) {
			if !w.await(3*recoveryTimeout, done) {
				w.violate("%s: %s", what, w.describe())
			}
			w.await(10*time.Second, func() bool { return false })
		}
		serves := func(n *node) func() bool { return func() bool { return n.process != nil && n.process.serving } }
		w.nemesis.remove(first, false, nil)
		step("node 1 leaves", func() bool { return w.leaving == nil && first.process == nil })
		late.crash("for a while")
		late.file, late.out = []int32{2, 3, 4, 5}, true
		w.nemesis.add(first)
		step("node 1 joins", serves(first))
		for _, one := range w.nodes[1:4] {
			one.crash("so that node 1 takes over the metadata")
			one.restart(5 * time.Second)
			step("it is back", serves(one))
		}
		late.out = false
		late.start()
		step("node 5 serves", serves(late))
	}
	tell(t, simulate(t, o))
}

func TestStaleAndEmptyReplicasWaitForTheCompleteOne(t *testing.T) {
	scenario(t, onePartitionOnFiveNodes(*firstSeed), loseDiskBesideStaleReplica)
}

// onePartitionOnFiveNodes keeps the quorum of the metadata while two of the three replicas are away.
func onePartitionOnFiveNodes(seed uint64) options {
	return options{seed: seed, nodes: 5, topics: []topic{{"several", 1, 3}}, repairAfter: time.Hour}
}

// loseDiskBesideStaleReplica leaves some acknowledged records only on a node that is off. The other two replicas
// must neither elect a leader nor form a new group, even when the operator removes the emptied node with force.
func loseDiskBesideStaleReplica(w *world, load writers) {
	replicas := w.image.Topic("several").Partitions[0].Brokers()
	stale, emptied, complete := w.nodes[replicas[0]-1], w.nodes[replicas[1]-1], w.nodes[replicas[2]-1]
	stale.crash("so that it misses records")
	w.awaitAcks(load)
	emptied.crash("its disk is broken")
	emptied.emptyDirectory()
	// The controller accepts a new disk only after the other replicas have answered, so the complete one runs
	// until then, without a link to the two.
	for _, other := range []*node{stale, emptied} {
		w.nemesis.block(complete, other)
		w.nemesis.block(other, complete)
		other.start()
	}
	accepted := w.await(time.Minute, func() bool { return emptied.known(emptied.disk.mem) })
	complete.crash("for a while")
	w.nemesis.unblock()
	w.must("the node with the new disk serves", func() bool {
		return !accepted || emptied.process != nil && emptied.process.serving
	})
	acknowledged := len(load[0].acks)
	if !w.await(time.Minute, func() bool { return len(load[0].acks) > acknowledged }) {
		w.nemesis.remove(emptied, true, nil)
		w.pass(30 * time.Second)
	}
	complete.start()
	w.must("the removal ends", func() bool { return w.leaving == nil })
}
