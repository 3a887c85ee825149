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
// them. The error is public, so it names no topic.
func (r *Reporter) CanStop() error {
	i, view := r.Current.Image(), r.Health.View()
	if r.state.Load().NotReady != nil || view.Own().Grade == health.Stalled {
		return nil
	}
	check := func(id int32, isCurrent bool) error {
		switch node := view.Node(id); {
		case id == r.Node:
		case node.Reach < health.Indirect || node.Grade == health.Stalled:
			return fmt.Errorf("node %d is down or hangs", id)
		case !isCurrent:
			return fmt.Errorf("node %d has not caught up", id)
		}
		return nil
	}
	voters, _ := placement.Voters(i, nil)
	for _, replica := range voters {
		id := image.ReplicaID(replica).Broker()
		if err := check(id, !slices.Contains(r.Current.PendingVoters(), id)); err != nil {
			return err
		}
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			known, witnesses := r.Leaders.Of(p.Group), image.BrokersOf(p.Witnesses())
			for _, id := range slices.Concat(image.BrokersOf(p.Original()), witnesses) {
				isCurrent := !known.Ready || known.HasInSync(id) || slices.Contains(witnesses, id)
				if err := check(id, isCurrent); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
