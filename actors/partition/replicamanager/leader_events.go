package replicamanager

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/health"
)

// This file describes the changes of leaders and of the ISR. Every node learns of each one. A node says
// nothing of its own loss, since it may learn of that much later.

// catchUpTime is how long the leaderships of a node whose link has come up may be old news.
const catchUpTime = 2 * time.Second

// leaderChangeEvent describes the election of a leader on another node than the one before.
func (v *clusterView) leaderChangeEvent(topic *image.Topic, index, from, to int32) events.Event {
	e := events.OfNode(events.LeadersMoved, from, "has lost leaderships to other nodes")
	e.Nodes, e.Topics, e.Count, e.Key = []int32{from, to}, []string{topic.Name}, 1, fmt.Sprint(from)
	switch p, _ := topic.Partition(index); {
	case v.troubleOf(from) != "":
		e.Cause = v.troubleOf(from)
	case v.image.AvoidsLeading(from) || v.image.StateOf(from) != image.Active:
		e.Cause = "it is in maintenance or is being removed"
	case !slices.Contains(image.BrokersOf(p.Target()), from):
		e.Cause = "its replicas move to other nodes"
	case len(p.Replicas) > 0 && p.Preferred().Broker() == to:
		e.Text, e.Key = fmt.Sprintf("node %d has taken over leaderships", to), fmt.Sprint("to ", to)
		e.Cause = "it is their preferred leader"
	default:
		e.Cause = "it did not answer in time, or was asked to hand them over"
	}
	return e
}

// troubleOf says what is known to be wrong with a node, or returns "".
func (v *clusterView) troubleOf(node int32) string {
	switch {
	case v.peers != nil && v.peers.Leaving(node):
		return "it stops in order"
	case !v.alive(node):
		return "it is unreachable"
	}
	for _, cause := range v.routes.View().Node(node).Causes {
		if cause.Grade > health.Healthy { // Its text may name a topic.
			return "it is unhealthy (" + string(cause.Kind) + ")"
		}
	}
	return ""
}

// isrEvents describes the changes of an ISR, and updates tracked.lagging. Only two reports of one leader show
// that a node has left, since a new leader starts as the only member of its ISR.
func (v *clusterView) isrEvents(
	topic *image.Topic, tracked *trackedPartition, before, next *partition.Leadership,
) (all []events.Event) {
	if next.InSync == nil {
		return nil
	}
	add := func(e events.Event) {
		e.Topics, e.Count, e.Key = []string{topic.Name}, 1, fmt.Sprint(e.Nodes[0])
		all = append(all, e)
	}
	tracked.lagging = slices.DeleteFunc(tracked.lagging, func(node int32) bool {
		if next.HasInSync(node) {
			add(events.OfNode(events.ISRExpanded, node, "has caught up, and is back in the ISR"))
		}
		return next.HasInSync(node)
	})
	if before.Node != next.Node || before.Epoch != next.Epoch {
		return all
	}
	p, _ := topic.Partition(tracked.index)
	if p.Reassigning() || slices.ContainsFunc(before.InSync, v.isLeaving) { // This node's image may lag behind.
		return all
	}
	for _, node := range before.InSync {
		if next.HasInSync(node) || node == v.self || !slices.Contains(image.BrokersOf(p.Target()), node) {
			continue
		}
		left := events.OfNode(events.ISRShrunk, node, "has left the ISR").Because(v.troubleOf(node))
		if left.Cause == "" {
			left.Cause = "it lags, or its leaders do not reach it"
		}
		tracked.lagging = append(tracked.lagging, node)
		add(left)
	}
	return all
}
