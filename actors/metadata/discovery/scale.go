package discovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// MaxPods is the largest Request.Scale, and the limit of the Helm chart.
const MaxPods = 100

// ScaleSteps lists, by node id, what is left to do until the pods 1 to N are members and no later pod is.
type ScaleSteps struct {
	Announce []int32 // These are to join.
	Keep     []int32 // The drain of these is to be cancelled.
	Remove   []int32 // These are to be drained, or were announced and have not joined.
	Draining []int32 // These are leaving already.
}

// Scale returns the steps to a number of pods, or an error if they must not begin. A node is a pod if it has
// the Raft address that addressOf returns for its id. Other nodes and forced removals are left alone.
func (r Receiver) Scale(pods int32, addressOf func(node int32) string) (ScaleSteps, error) {
	var steps ScaleSteps
	if pods < 1 || pods > MaxPods {
		return steps, fmt.Errorf("the number of pods is %d, and has to be between 1 and %d", pods, MaxPods)
	}
	addresses := addressesOf(r.Image).Nodes
	for id := int32(1); id <= MaxPods; id++ {
		known, draining := r.Image.Known(id), r.Image.StateOf(id) == image.Draining
		foreign := addresses[id] != "" && !strings.EqualFold(addresses[id], addressOf(id))
		switch stays := id <= pods; {
		case stays && foreign:
			return ScaleSteps{}, fmt.Errorf("node id %d is in use by the node at %s, which is not the pod %s",
				id, addresses[id], addressOf(id))
		case stays && !known:
			steps.Announce = append(steps.Announce, id)
		case stays && draining && r.Image.Broker(id).ForceAfter == 0:
			steps.Keep = append(steps.Keep, id)
		case stays || foreign || !known:
		case draining:
			steps.Draining = append(steps.Draining, id)
		default:
			steps.Remove = append(steps.Remove, id)
		}
	}
	if err := r.checkRoom(steps); err != nil {
		return ScaleSteps{}, err
	}
	return steps, nil
}

// maxNamed bounds the topics in an error.
const maxNamed = 5

// checkRoom checks all removals together. The controller checks them one by one, and would start the first
// drains before it refuses the last.
func (r Receiver) checkRoom(steps ScaleSteps) error {
	leaves := func(node int32) bool { return slices.Contains(steps.Remove, node) }
	running := 0
	for _, broker := range r.Image.Brokers() {
		stays := !leaves(broker.ID) && (broker.State != image.Draining || slices.Contains(steps.Keep, broker.ID))
		if _, up := r.Linked(broker.ID); stays && (up || broker.ID == r.Self.Node) {
			running++
		}
	}
	short := make(map[string]bool)
	for topic := range r.Image.Topics() {
		for _, partition := range topic.Partitions {
			target := partition.Target()
			if len(target) > running && slices.ContainsFunc(image.BrokersOf(target), leaves) {
				short[topic.Name] = true
			}
		}
	}
	if len(short) == 0 {
		return nil
	}
	names := slices.Sorted(maps.Keys(short))
	return fmt.Errorf("topics such as %s would lose replicas, because only %d of the remaining nodes run. Keep "+
		"more nodes, start those that are down, or first run chronik cluster remove-node ID --fewer-replicas "+
		"for the nodes %v", strings.Join(names[:min(len(names), maxNamed)], ", "), running, steps.Remove)
}
