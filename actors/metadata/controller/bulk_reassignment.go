package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// IsPlan reports whether a request becomes reassignments of many topics, so that Moves has to be called. An
// intent does so only while it cannot be stored, because a broker runs an older version.
func IsPlan(i *image.Image, request any) bool {
	switch r := request.(type) {
	case AddReplicas:
		return len(r.Topics) == 0 && !i.Reads(image.PolicyFormat)
	case Rebalance:
		return !r.KeepManual && !i.Reads(image.PlacementFormat)
	}
	return false
}

// Moves expands a request for which IsPlan is true into reassignments, one for each topic that changes.
func (p *Planner) Moves(tail *image.Image, request any) (requests []ReassignPartitions) {
	in := placement.Input{Image: tail, Configs: p.layers(tail), Nodes: make(map[int32]placement.Node)}
	for _, broker := range tail.Brokers() {
		in.Nodes[broker.ID] = p.observe(broker)
	}
	var moves []placement.Move
	if _, grows := request.(AddReplicas); grows {
		moves = placement.GrowAtOnce(in)
	} else {
		moves = placement.RebalanceAtOnce(in)
	}
	for _, ofTopic := range placement.ByTopic(moves) {
		one := ReassignPartitions{ID: ofTopic[0].Topic.ID}
		for _, move := range ofTopic {
			one.Partitions = append(one.Partitions, Assignment{Partition: move.Partition.Index, Brokers: move.To})
		}
		requests = append(requests, one)
	}
	return requests
}
