package sim

import (
	"io"
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/cmd/commands/cluster"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// TestNewReplicaLosesItsDiskWhileAVoterIsDown adds a fourth replica to the metadata log and to a partition while
// one of the three voters is down. With a vote, the new replica would take the quorum with it.
func TestNewReplicaLosesItsDiskWhileAVoterIsDown(t *testing.T) {
	o := options{seed: 1, nodes: 3, spare: 4, topics: []topic{{"events", 1, 3}}}
	o.script = func(w *world) {
		w.form()
		load, down, added := w.startWriters(), w.nodes[2], w.nodes[3]
		down.crash("for a while")
		w.join(added)
		w.reassign(w.cluster)
		w.pass(5 * time.Second)
		added.wipe()
		w.pass(time.Second)
		if !w.metadataCommits() {
			w.violate("the metadata log has lost its quorum")
		}
		w.awaitAcks(load)
		added.start()
		down.start()
		w.must("the reassignment is complete", func() bool { return !w.partition().Reassigning() })
		w.awaitInSync()
		w.stopWriters(load)
	}
	tell(t, simulate(t, o))
}

// TestSecondVoterLosesItsDiskDuringItsPromotion takes the disk when the leader writes the change that gives the
// second replica its vote. Two voters need each other, so the group has to stop. The steps of
// docs/reference/recovery.md bring it back with all that it has acknowledged.
func TestSecondVoterLosesItsDiskDuringItsPromotion(t *testing.T) {
	for _, name := range []string{"metadata", "partition"} {
		t.Run(name, func(t *testing.T) {
			o := options{seed: 1, nodes: 1, spare: 2, topics: []topic{{"events", 1, 1}}}
			o.script = func(w *world) {
				w.form()
				load, first, second := w.startWriters(), w.nodes[0], w.nodes[1]
				if name == "metadata" {
					promoted := w.watchPromotion(image.MetadataGroup)
					w.nemesis.add(second)
					w.must("the leader promotes the learner", promoted)
				} else {
					w.join(second)
					promoted := w.watchPromotion(w.partition().Group)
					w.nemesis.assign(w.places[0], w.cluster)
					w.must("the leader promotes the learner", promoted)
				}
				second.wipe()
				second.start()
				w.pass(time.Second)
				stopped := w.scheduler.now
				if w.metadataCommits() || second.process.serving {
					w.violate("the metadata log goes on without one of two voters")
				}
				if acks := len(load.waits(stopped)); (acks > 0) != (name == "metadata") {
					w.violate("got %d acknowledgements, want some exactly if the partition has one voter", acks)
				}
				second.crash("it is to be taken out")
				first.crash("it is stopped for recover")
				if err := first.recover(); err != nil {
					w.violate("recover: %v", err)
				}
				first.start()
				w.must("the first node serves", func() bool { return first.process.serving })
				w.nemesis.replace(second)
				w.must("the second node has joined again", func() bool { return len(w.cluster) == 2 && w.whole() })
				w.awaitAcks(load)
				w.stopWriters(load)
			}
			tell(t, simulate(t, o))
		})
	}
}

// join adds a node, and returns when it serves.
func (w *world) join(n *node) {
	w.nemesis.add(n)
	w.must("the new node serves", func() bool { return w.joining == nil && n.process != nil && n.process.serving })
}

// partition returns the first partition of the run, as the newest image has it.
func (w *world) partition() image.Partition { return w.image.Topic(w.places[0].Topic).Partitions[0] }

// reassign has the first partition moved to some nodes. It asks until a node that runs has taken the request.
func (w *world) reassign(nodes []*node) {
	taken := func() bool { return len(w.partition().Target()) == len(nodes) }
	for range 30 {
		if w.nemesis.assign(w.places[0], nodes); w.await(time.Second, taken) {
			return
		}
	}
	w.violate("the partition is not reassigned to %v", idsOf(nodes))
}

// metadataCommits reports whether any node commits a change of the metadata within half a minute.
func (w *world) metadataCommits() (committed bool) {
	c := w.nemesis.command("allocate")
	for range 30 {
		request := controller.AllocateProducerIDs{Broker: 1, Count: 1}
		c.submit(request, nil, func(_ image.Event, err error) { committed = committed || err == nil })
		if w.await(time.Second, func() bool { return committed }) {
			return true
		}
	}
	return false
}

// watchPromotion returns a function that tells whether a replica of a group has begun to write a promotion.
func (w *world) watchPromotion(id wal.GroupID) (seen func() bool) {
	promoted := false
	w.observe = func(message any) {
		if m, is := message.(walactor.Append); is && m.Update.Group == id {
			promoted = promoted || slices.ContainsFunc(m.Update.Entries, isPromotion)
		}
	}
	return func() bool { return promoted }
}

func isPromotion(e wal.Entry) bool {
	change := new(raftpb.ConfChangeV2)
	if raftpb.EntryType(e.Type) != raftpb.EntryConfChangeV2 || proto.Unmarshal(e.Data, change) != nil {
		return false
	}
	return slices.ContainsFunc(change.GetChanges(), func(one *raftpb.ConfChangeSingle) bool {
		return one.GetType() == raftpb.ConfChangeAddNode
	})
}

// recover runs chronik-server recover on a node that is off, without all others.
func (n *node) recover() error {
	settings := n.settings()
	return (&cluster.Recover{Without: idsOf(n.world.others(n))}).Run(n.disk.mem, &settings, io.Discard)
}
