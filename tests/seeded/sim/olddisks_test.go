package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

// TestOldDisksOfMostNodesDoNotComeBackAsACluster replaces the disks of two nodes of three, one after the other, and
// puts the old ones back at once. They must not go on from there, without what came later: the second one knows that
// the first one was replaced, and the third one that both were.
func TestOldDisksOfMostNodesDoNotComeBackAsACluster(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			o := options{seed: seed, nodes: 3, topics: ordinaryTopics, length: 5 * time.Second, calm: true}
			if *verbose {
				o.log = t.Output()
			}
			o.atEnd = func(w *world) {
				var old []*vfs.Mem
				for _, n := range w.nodes[:2] {
					n.crash("a restart")
					old = append(old, n.disk.mem)
					n.disk.empty()
					n.start()
					if !w.await(recoveryTimeout, w.serving) {
						w.violate("node %d does not come with an empty disk: %s", n.id, w.describe())
						return
					}
					w.checkInSync(&caller{world: w, name: "end"}, "__consumer_offsets", "__transaction_state")
				}
				for i, n := range w.nodes[:2] {
					n.crash("its old disk is mounted")
					n.disk.mem = old[i]
					n.touch("an old disk")
				}
				for _, n := range w.nodes[:2] {
					n.start()
				}
				w.pass(time.Minute)
				for _, n := range w.nodes[:2] {
					if n.process != nil && n.process.serving {
						w.violate("node %d serves with its old disk", n.id)
					}
				}
			}
			tell(t, simulate(t, o))
		})
	}
}

// TestNodeThatHasJoinedAgainKeepsItsDirectory takes out a node that runs without its disk, and that comes again at once
// as a new one. To mount its old disk then would take a voter away that nobody has reckoned with.
func TestNodeThatHasJoinedAgainKeepsItsDirectory(t *testing.T) {
	o := options{seed: 1, nodes: 3, topics: ordinaryTopics, length: 5 * time.Second, calm: true}
	o.atEnd = func(w *world) {
		n := w.nodes[2]
		n.crash("a restart")
		n.unmount()
		n.start()
		if !w.await(recoveryTimeout, func() bool { return n.process.serving && n.known(n.disk.mem) }) {
			w.violate("node %d does not come with an empty disk: %s", n.id, w.describe())
		}
		n.out, w.cluster = true, w.cluster[:2] // as the end of a removal leaves it
		if n.mount(); n.out || !n.known(n.disk.mem) {
			w.violate("node %d has lost the directory that the cluster knows", n.id)
		}
	}
	tell(t, simulate(t, o))
}

// TestOldDiskStaysAwayWhileAnotherNodeHasForgotten has a node that was taken in without its disk, and a second one
// with an older copy. With the old disk most nodes would be back in the past, and could not know that by themselves.
func TestOldDiskStaysAwayWhileAnotherNodeHasForgotten(t *testing.T) {
	o := options{seed: 1, nodes: 3, topics: ordinaryTopics, length: 5 * time.Second, calm: true}
	o.atEnd = func(w *world) {
		n, other := w.nodes[1], w.nodes[2]
		n.crash("a restart")
		n.unmount()
		n.start()
		if !w.await(recoveryTimeout, func() bool { return n.process.serving && n.known(n.disk.mem) }) {
			w.violate("node %d does not come with an empty disk: %s", n.id, w.describe())
		}
		w.checkInSync(&caller{world: w, name: "end"})
		if n.needed() {
			w.violate("node %d cannot be done without, though the others are well", n.id)
		}
		other.touch("an older copy")
		if n.mount(); !n.known(n.disk.mem) {
			w.violate("node %d has lost the directory that the cluster knows", n.id)
		}
	}
	tell(t, simulate(t, o))
}

// TestOlderCopyIsRefusedAfterAStartWithoutADisk has somebody notice an empty directory, and put a backup there. The
// only node that runs has seen the empty directory last, and has to remember the other one as well.
func TestOlderCopyIsRefusedAfterAStartWithoutADisk(t *testing.T) {
	o := options{seed: 1, nodes: 3, topics: ordinaryTopics, length: 5 * time.Second, calm: true}
	if *verbose {
		o.log = t.Output()
	}
	o.atEnd = func(w *world) {
		n, pass := w.nodes[2], func() { w.pass(10 * time.Second) }
		backup := n.disk.mem.DurableClone()
		n.crash("a restart")
		n.start()
		pass()
		w.nodes[1].crash("there is to be no majority that takes in an empty directory")
		n.crash("a restart")
		n.emptyDirectory()
		n.start()
		pass()
		w.nodes[0].crash("as the leader it would notice by itself what a follower lacks")
		w.nodes[0].start()
		n.crash("somebody has a copy of its directory")
		n.touch("an older copy")
		n.disk.mem = backup
		n.start()
		restored := n.process
		if pass(); restored.failure == nil || !strings.Contains(restored.failure.Error(), "is an older copy") {
			w.violate("node %d is not refused with an older copy: %v", n.id, restored.failure)
		}
	}
	tell(t, simulate(t, o))
}

// TestCopyFromWhenANodeWasAloneIsRefused has a node whose configuration and directory know of no other. It dials
// nobody, so it has to wait for those that know of it, before it leads anything.
func TestCopyFromWhenANodeWasAloneIsRefused(t *testing.T) {
	o := options{seed: 1, nodes: 1, spare: 3, topics: []topic{{"alone", 1, 1}}, length: 5 * time.Second, calm: true}
	if *verbose {
		o.log = t.Output()
	}
	o.atEnd = func(w *world) {
		n := w.nodes[0]
		backup := n.disk.mem.DurableClone()
		growToThree(w)
		n.crash("somebody has a copy of its directory")
		n.touch("an older copy")
		n.disk.mem = backup
		n.start()
		restored := n.process
		w.await(3*time.Second, func() bool { return restored.failure != nil })
		if restored.failure == nil || !strings.Contains(restored.failure.Error(), "is an older copy") {
			w.violate("node %d is not refused with an older copy: %v", n.id, restored.failure)
		}
	}
	tell(t, simulate(t, o))
}

// TestCopyThatIsCutOffWaitsForItsPeers has a copy in which the node votes alone, and nobody to tell it better.
func TestCopyThatIsCutOffWaitsForItsPeers(t *testing.T) {
	o := options{seed: 1, nodes: 1, spare: 3, topics: []topic{{"alone", 1, 1}}, length: 5 * time.Second, calm: true}
	if *verbose {
		o.log = t.Output()
	}
	o.atEnd = func(w *world) {
		n := w.nodes[0]
		backup := n.disk.mem.DurableClone()
		backup.Recopy()
		growToThree(w)
		n.crash("somebody has a copy of its directory")
		n.touch("an older copy")
		n.disk.mem, n.file = backup, idsOf(w.cluster)
		for _, other := range w.nodes[1:3] {
			w.nemesis.block(n, other)
			w.nemesis.block(other, n)
		}
		n.start()
		restored := n.process
		if w.await(time.Minute, func() bool { return restored.serving || restored.failure != nil }) {
			w.violate("node %d does not wait with a copy: %v", n.id, restored.failure)
		}
		w.nemesis.unblock()
		w.await(recoveryTimeout, func() bool { return restored.failure != nil })
		if restored.failure == nil || !strings.Contains(restored.failure.Error(), "is an older copy") {
			w.violate("node %d is not refused with an older copy: %v", n.id, restored.failure)
		}
	}
	tell(t, simulate(t, o))
}

// TestNodeGoesOnWithPeersThatDoNotRunYet is about the first step from one node to three. A copy takes it too,
// once it has been started without peers.
func TestNodeGoesOnWithPeersThatDoNotRunYet(t *testing.T) {
	o := options{seed: 1, nodes: 1, spare: 3, topics: []topic{{"alone", 1, 1}}, length: 5 * time.Second, calm: true}
	o.atEnd = func(w *world) {
		n := w.nodes[0]
		alone, three := n.file, idsOf(w.nodes[:3])
		for step, is := range []struct {
			file         []int32
			copy, serves bool
		}{
			{three, false, true}, {three, true, false}, {three, false, false},
			{alone, false, true}, {three, false, true},
		} {
			n.crash("a restart")
			if n.file = is.file; is.copy {
				n.disk.mem.Recopy()
			}
			n.start()
			process := n.process
			if serves := w.await(20*time.Second, func() bool { return process.serving }); serves != is.serves {
				w.violate("step %d: the node serves: %v, want %v", step+1, serves, is.serves)
			}
		}
	}
	tell(t, simulate(t, o))
}

// growToThree adds two nodes to the first, and gives all the time to remember each other.
func growToThree(w *world) {
	for _, other := range w.nodes[1:3] {
		w.nemesis.add(other)
		if !w.await(recoveryTimeout, func() bool { return w.joining == nil && other.process != nil && other.process.serving }) {
			w.violate("node %d does not join: %s", other.id, w.describe())
		}
	}
	w.pass(10 * time.Second)
}
