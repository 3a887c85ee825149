package report

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
)

// maxNamedMoves is how many stalled moves between disks the status names.
const maxNamedMoves = 3

// moveAlarms has one alarm if replicas cannot move to another shard of this node.
func (r *Reporter) moveAlarms() []admin.Alarm {
	if r.Moves == nil {
		return nil
	}
	alarm := admin.AlarmOf(events.MoveStalled, r.Node)
	alarm.Key = fmt.Sprintf("move_stalled/%d", r.Node)
	stalled := 0
	for _, move := range r.Moves.Moves() {
		if move.Err == nil {
			continue
		}
		if stalled++; stalled > maxNamedMoves {
			continue
		}
		way := "off " + move.Replica.Shard().Path()
		if move.To != nil {
			way = "to " + move.To.Path()
		}
		text := fmt.Sprintf("%s does not get %s: %v", move.Replica.Name(), way, move.Err)
		alarm.Consequences = append(alarm.Consequences, text)
	}
	if stalled == 0 {
		return nil
	}
	return alarm.For(fmt.Sprintf("node %d cannot move %d of its replicas between its disks", r.Node, stalled))
}

// pinnedReplicas returns admin.Status.PinnedReplicas.
func (r *Reporter) pinnedReplicas() map[string]string {
	if r.Moves == nil || len(r.Moves.Plan().Pinned) == 0 {
		return nil
	}
	pinned, shards := r.Moves.Plan().Pinned, map[string]string{}
	r.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica != nil && pinned[replica.Name()] {
				shards[replica.Name()] = replica.Shard().Name()
			}
		}
		return true
	})
	return shards
}
