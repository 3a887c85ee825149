package controller_test

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
)

// members returns what the replicas of a partition say whose group has done what it was asked to. Who has a new disk
// is still learning.
func members(p image.Partition, alive func(int32) bool) (heard []group.ReplicaState) {
	var membership group.Membership
	for _, replica := range p.Target() {
		if replica.Incarnation() > 1 {
			membership.Learners = append(membership.Learners, uint64(replica))
		} else {
			membership.Voters = append(membership.Voters, uint64(replica))
		}
	}
	for _, replica := range p.Replicas {
		reported := group.ReplicaState{
			Replica: uint64(replica), Memberships: []group.Membership{membership}, LastTerm: 2, Last: 8, HasFormerLog: true,
		}
		if slices.Contains(membership.Voters, uint64(replica)) {
			reported.Last = 9
		}
		if alive(replica.Broker()) {
			heard = append(heard, reported)
		}
	}
	return heard
}

// lose takes a broker out that does not run, by force, and returns the partitions that got another group.
func (w *world) lose(dead ...int32) (refounded []image.Refounded) {
	w.t.Helper()
	alive := func(id int32) bool { return !slices.Contains(dead, id) }
	w.planner = w.planner.In(controller.Cluster{Alive: alive})
	leaves, before := dead[len(dead)-1], w.tail // the groups have not heard of what follows
	w.drain(controller.Drain{Broker: leaves, FewerReplicas: true}, dead...)
	for topic := range w.tail.Topics() {
		request := controller.ForceReconfigure{ID: topic.ID, Version: w.tail.Version()}
		for i, p := range topic.Partitions {
			asked := before.Topic(topic.Name).Partitions[i]
			heard := members(asked, alive)
			for _, replica := range p.Replicas {
				if !slices.Contains(asked.Replicas, replica) { // it has just come, and knows nothing
					heard = append(heard, group.ReplicaState{Replica: uint64(replica)})
				}
			}
			quorumCheck := controller.QuorumCheck{
				Image: w.tail, Partition: p, States: heard, Alive: alive, ForceRemoved: leaves, Gone: true,
			}
			request.Partitions = append(request.Partitions, quorumCheck.PlanRecovery().Reconfiguration)
		}
		refounded = append(refounded, w.do(request).(image.PartitionsReassigned).Refounded...)
	}
	return refounded
}
