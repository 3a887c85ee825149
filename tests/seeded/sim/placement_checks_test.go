package sim

import (
	"encoding/json"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// The keys of world.moves, besides the names of each image.Reason.
const (
	leaderMove  = "leader"
	witnessMove = "witness"
	renewalMove = "renewal"
	shardMove   = "shard"
)

// partitionsOf iterates over all partitions of an image, including those of internal topics.
func partitionsOf(i *image.Image) func(yield func(history.Place, image.Partition) bool) {
	return func(yield func(history.Place, image.Partition) bool) {
		for topic := range i.Topics() {
			for _, p := range topic.Partitions {
				if !yield(history.Place{Topic: topic.Name, Partition: p.Index}, p) {
					return
				}
			}
		}
	}
}

// checkMoves counts and checks the moves that have started between two images.
func (w *world) checkMoves(before, after *image.Image) {
	for place, p := range partitionsOf(after) {
		old, existed := before.Topic(place.Topic).Partition(place.Partition)
		for _, replica := range p.Replicas {
			if existed && w.options.sized && !slices.Contains(old.Replicas, replica) {
				w.nodes[replica.Broker()-1].disk.noteArrival(place)
			}
		}
		switch {
		case !existed:
			w.factors[place] = len(p.Target())
		case p.Epoch == old.Epoch:
		case p.Reassigning() && !slices.Equal(targetOf(p), targetOf(old)):
			w.countMove(p.Reason.String(), place, p)
			if fault := forbiddenMove(before, after, old, p); fault != "" {
				w.violate("the move of %s from %v to %v for %v %s", nameOf(place), targetOf(old), targetOf(p), p.Reason, fault)
			}
		case w.options.shards > 0 && slices.Equal(p.Brokers(), old.Brokers()) && !slices.Equal(p.Replicas, old.Replicas):
			w.countMove(renewalMove, place, p)
		case p.Witness != old.Witness:
			w.countMove(witnessMove, place, p)
		case p.Preferred().Broker() != old.Preferred().Broker():
			w.countMove(leaderMove, place, p)
		}
	}
}

func targetOf(p image.Partition) []int32 { return image.BrokersOf(p.Target()) }

// maxMovesSinceFault is more than a partition needs if each of its replicas, its witness and its leader move for
// several reasons. It ends a run early in which moves go in circles.
const maxMovesSinceFault = 20

func (w *world) countMove(kind string, place history.Place, p image.Partition) {
	w.log("%s moves (%s) to %v, witness %d", nameOf(place), kind, targetOf(p), p.Witness.Broker())
	w.nemesis.onMove()
	w.moves[kind]++
	w.lastMove = w.scheduler.now
	if w.movesSinceFault[place]++; w.movesSinceFault[place] > maxMovesSinceFault {
		w.violate("replicas keep moving: %s has moved %d times since the last fault", nameOf(place), w.movesSinceFault[place])
	}
}

// countShardMove counts the move inside a node that a line of its log reports.
func (w *world) countShardMove(n *node, line []byte) {
	var place history.Place
	w.expect(json.Unmarshal(line, &place) == nil, "cannot read %s", line)
	p, _ := w.image.Topic(place.Topic).Partition(place.Partition)
	n.disk.noteArrival(place)
	w.countMove(shardMove, place, p)
}

// forbiddenMove returns the rule that a new move of the reconciler breaks, or "".
func forbiddenMove(before, after *image.Image, old, p image.Partition) string {
	if p.Reason == image.ByHand || old.Reassigning() {
		return ""
	}
	throughout := func(holds func(*image.Image) bool) bool { return holds(before) && holds(after) }
	inactive := func(r image.ReplicaID) bool {
		return throughout(func(i *image.Image) bool { return i.StateOf(r.Broker()) != image.Active })
	}
	off := throughout(func(i *image.Image) bool {
		requested := i.Balancing() == image.BalancingOnRequest && p.Reason != image.ForRepair
		return i.AutomaticMoves() == image.MovesOff && !requested
	})
	fewer := slices.ContainsFunc(before.Brokers(), func(b *image.Broker) bool { return b.FewerReplicas })
	switch {
	case len(p.Target()) < len(old.Target()) && !fewer:
		return "drops a replica"
	case slices.ContainsFunc(p.Adding, inactive):
		return "goes to a node that is not active"
	case p.Reason == image.ForDrain:
	case off:
		return "starts although automatic moves are off"
	case p.Reason != image.ForRepair && old.Pinned && p.Pinned:
		return "undoes a move by hand"
	}
	return ""
}
