package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// This file describes the desired state of a cluster. It uses nothing of the planner, which it judges.

const (
	// stillTime is longer than the reconciler waits for a new node to settle, and then for its next round.
	stillTime = 65 * time.Second
	// convergenceTimeout is how long the moves may take that follow reconciler.repair_after.
	convergenceTimeout = 10 * time.Minute
)

// eventually runs until fault returns "", and fails the run with its last result after a time.
func (w *world) eventually(within time.Duration, fault func() string) {
	for until := w.scheduler.now.Add(within); w.broken == nil; w.pass(time.Second) {
		if text := fault(); text == "" {
			return
		} else if w.scheduler.now.After(until) {
			w.violate("after %v, %s", within, text)
		}
	}
}

// converge runs until the cluster is in its desired state, and has started no move for a time.
func (w *world) converge(still time.Duration) {
	from := w.scheduler.now
	w.eventually(w.nodes[0].settings().Reconciler.RepairAfter+convergenceTimeout+still, func() string {
		text := "replicas keep moving"
		if min(w.scheduler.now.Sub(w.lastMove), w.scheduler.now.Sub(from)) >= still {
			if text = w.divergence(); text == "" {
				return ""
			}
		}
		return "the cluster has not converged: " + text
	})
}

// divergence returns one difference between the cluster and its desired state, or "".
func (w *world) divergence() string {
	for place, p := range partitionsOf(w.image) {
		if text := cmp.Or(w.misplaced(place, p), w.leftovers(place, p)); text != "" {
			return fmt.Sprintf("%s %s: replicas %v, adding %v, removing %v, witnesses %v, voters %v", nameOf(place), text,
				p.Brokers(), image.BrokersOf(p.Adding), image.BrokersOf(p.Removing), image.BrokersOf(p.Witnesses()),
				w.votersOf(nameOf(place), nil))
		}
	}
	for _, b := range w.image.Brokers() {
		if b.State != image.Active || b.Failed != w.nodes[b.ID-1].lost {
			return fmt.Sprintf("node %d has the state %+v", b.ID, b.Lifecycle)
		}
	}
	switch voters := w.metadataVoters(); {
	case len(w.cluster) > 1 && len(voters) < min(3, len(w.cluster)) || w.anyLost(voters) || w.dependsOnARack(voters):
		return fmt.Sprintf("the metadata has the voters %v", voters)
	case w.image.Balancing() != image.NotBalancing:
		return "the balancing does not end"
	case !w.whole():
		return w.describe()
	}
	return ""
}

// misplaced returns what is wrong with the assignment of a partition or with its Raft group, or "".
func (w *world) misplaced(place history.Place, p image.Partition) string {
	assigned := slices.Sorted(slices.Values(append(p.Brokers(), image.BrokersOf(p.Witnesses())...)))
	switch {
	case p.Reassigning() || len(p.Dismissed) > 0:
		return "is still moving"
	case len(p.Replicas) < w.factors[place]:
		return "has too few replicas"
	case len(p.Replicas) == 2 && p.Witness == 0:
		return "has no witness"
	case w.anyLost(assigned):
		return "is on a dead node"
	case !p.Pinned && w.dependsOnARack(assigned):
		return "has its quorum in one rack"
	case !slices.Equal(assigned, w.votersOf(nameOf(place), assigned)):
		return "has other voters than it was assigned"
	}
	return ""
}

// leftovers names a node that has the directory or the open log of a partition without being one of its
// replicas, or returns "".
func (w *world) leftovers(place history.Place, p image.Partition) string {
	for _, n := range w.cluster {
		if _, holds := p.ReplicaOn(n.id); !holds && (n.stores(place) || n.view(place) != nil) {
			return fmt.Sprintf("has left its files on node %d", n.id)
		}
		if dirs := n.directoriesOf(place); len(dirs) > 1 {
			return fmt.Sprintf("is in %v of node %d", dirs, n.id)
		}
	}
	return ""
}

// stores reports whether a node has a directory that names its topic. A power loss before the first checkpoint of
// a replica can leave a directory without that name, which the node must not delete.
func (n *node) stores(place history.Place) bool {
	return slices.ContainsFunc(n.world.options.shardDirs(), func(dir string) bool {
		_, err := partitionlog.TopicIDOf(n.disk.files(), dir+"/topics/"+nameOf(place))
		return err == nil
	})
}

func (w *world) anyLost(nodes []int32) bool {
	return slices.ContainsFunc(nodes, func(id int32) bool { return w.nodes[id-1].lost })
}

// dependsOnARack reports whether voters have no quorum without one rack, although the cluster has three racks.
func (w *world) dependsOnARack(voters []int32) bool {
	inRack, most := map[string]int{}, 0
	for _, id := range voters {
		inRack[w.nodes[id-1].rack]++
		most = max(most, inRack[w.nodes[id-1].rack])
	}
	return len(w.racks()) >= 3 && len(voters) > 1 && 2*most >= len(voters)
}

// racks returns the nodes of the cluster by their racks.
func (w *world) racks() map[string][]*node {
	racks := map[string][]*node{}
	for _, n := range w.cluster {
		racks[n.rack] = append(racks[n.rack], n)
	}
	return racks
}

func (w *world) metadataVoters() []int32 { return w.votersOf(metadataName, w.image.Founders()) }

// votersOf returns the nodes that vote in a Raft group, ascending, or initial if its membership never changed.
func (w *world) votersOf(name string, initial []int32) (nodes []int32) {
	conf, members := w.committed[name].conf, new(raftpb.ConfState)
	if conf == nil {
		return initial
	}
	if err := proto.Unmarshal(conf, members); err != nil {
		panic("BUG: " + err.Error()) // a node has written it
	}
	for _, voter := range slices.Concat(members.Voters, members.VotersOutgoing) {
		nodes = append(nodes, replicaOf(voter).Broker())
	}
	slices.Sort(nodes)
	return nodes
}

// replicaOf returns a Raft id without the mark of a witness.
func replicaOf(voter uint64) image.ReplicaID { return image.ReplicaID(voter &^ group.WitnessID(0)) }
