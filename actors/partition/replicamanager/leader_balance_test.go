package replicamanager

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/group"
)

func setState(node int32, state image.NodeState) *metadatapb.Command {
	change := &metadatapb.NodeChange{Id: node, State: image.LifecycleProto(image.Lifecycle{State: state})}
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterPlacement{
		AlterPlacement: &metadatapb.AlterPlacement{Nodes: []*metadatapb.NodeChange{change}},
	}}
}

// leading returns a world in which this node leads all partitions of a topic, with a full ISR.
func leading(t *testing.T, partitions int, brokers ...int32) *world {
	w := newWorld(t)
	w.useEpochs(4)
	w.begin(true)
	w.change(largeTopic(partitions, brokers...))
	for _, p := range w.image.Topic("a").Partitions {
		spec := w.raft.specs[p.Group]
		spec.Events.Tell(group.LeaderChanged{Group: p.Group, Leader: spec.Replica, Term: 5, Ready: true})
		spec.Events.Tell(group.MembersChanged{Group: p.Group, Term: 5, Voters: spec.Voters, InSync: spec.Voters})
	}
	return w
}

// expectTransfers lets a transferInterval pass, and checks the transfers since the last call. Node 0 stands for
// the group's choice.
func (w *world) expectTransfers(count int, node int32) {
	w.Helper()
	w.clock.Advance(transferInterval)
	got := 0
	for _, messages := range w.raft.told {
		for _, message := range messages {
			if m, is := message.(group.Transfer); is {
				if got++; brokerOf(m.To) != node {
					w.Fatalf("got a transfer to node %d, want %d", brokerOf(m.To), node)
				}
			}
		}
	}
	if clear(w.raft.told); got != count {
		w.Fatalf("got %d transfers, want %d", got, count)
	}
}

func TestNodeInMaintenanceKeepsOnlyWhatNoOtherCanLead(t *testing.T) {
	w := leading(t, 1, 1, 2, 3)
	w.down[3] = true
	w.change(setState(self, image.Maintenance), setState(2, image.Maintenance))
	w.expectTransfers(0, 0)
	w.change(setState(2, image.Active))
	w.expectTransfers(1, 0)
	w.manager.Tell(group.Transferred{Group: w.partition(topic(1)).Group, Err: group.ErrNoTransfer})
	w.expectTransfers(1, 0)
	w.elected(1, 7)
	w.expectTransfers(1, 0)
	w.rebuild()
	w.elected(1, 9)
	w.expectTransfers(1, 0)
}

func TestLeadershipsReturnInBatchesWhenMaintenanceEnds(t *testing.T) {
	const batches = 10
	w := leading(t, batches*maxBalanceTransfers, 2, 1, 3)
	w.change(setState(2, image.Maintenance))
	w.clock.Advance(DefaultBalanceInterval)
	w.expectTransfers(0, 0)
	w.change(setState(2, image.Active))
	for range batches {
		w.expectTransfers(maxBalanceTransfers, 2)
	}
	w.expectTransfers(0, 0)
}

func TestLeadershipFollowsTheReconcilersOrderAtOnce(t *testing.T) {
	w := leading(t, 2, 1, 2, 3)
	w.change(reassign(topic(1), 3, 1, 2))
	w.expectTransfers(1, 3)
	byHand := reassign(topic(1), 2, 1, 3)
	byHand.GetReassignPartitions().Partitions[0].Pin = true
	w.change(byHand)
	w.expectTransfers(0, 0)
	w.clock.Advance(DefaultBalanceInterval)
	w.expectTransfers(1, 2)
}
