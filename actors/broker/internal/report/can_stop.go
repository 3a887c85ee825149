package report

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/health"
)

// CanStop returns an error while this node serves and another voter of a Raft group is down, stalled or
// behind. Unlike Needed, it accepts groups that are too small to spare any node, since waiting does not help
// them. It also waits for the repair of other replicas. The error is public, so it names no topic.
func (r *Reporter) CanStop() error {
	i, view := r.Current.Image(), r.Health.View()
	if r.state.Load().NotReady != nil || view.Own().Grade == health.Stalled {
		return nil
	}
	var voters []int32
	replicas, _ := placement.Voters(i, nil)
	for _, replica := range replicas {
		voters = append(voters, image.ReplicaID(replica).Broker())
	}
	hasVote := func(id int32) bool { return !slices.Contains(r.Current.PendingVoters(), id) }
	if err := checkVoters(view, r.Node, voters, hasVote); err != nil {
		return err
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			known, witnesses := r.Leaders.Of(p.Group), image.BrokersOf(p.Witnesses())
			isCurrent := func(id int32) bool {
				return !known.Ready || known.HasInSync(id) || slices.Contains(witnesses, id)
			}
			voters = slices.Concat(image.BrokersOf(p.Original()), witnesses)
			if err := checkVoters(view, r.Node, voters, isCurrent); err != nil {
				return err
			}
		}
	}
	return r.checkDamagedPeers(i)
}

// checkVoters names a voter of one group to wait for. A group that has lost most of its voters has no quorum
// to protect, and they may never return: the cluster may be shutting down, or the only replica may be lost.
func checkVoters(view *health.View, self int32, voters []int32, isCurrent func(int32) bool) (err error) {
	down := 0
	for _, id := range voters {
		switch node := view.Node(id); {
		case id == self:
		case node.Reach < health.Indirect || node.Grade == health.Stalled:
			down, err = down+1, fmt.Errorf("node %d is down or hangs", id)
		case err == nil && !isCurrent(id):
			err = fmt.Errorf("node %d has not caught up", id)
		}
	}
	if 2*down > len(voters) {
		return nil
	}
	return err
}
