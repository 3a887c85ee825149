package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/events"
)

// maxRoundGap is more than the time between two rounds, unless the process was frozen.
const maxRoundGap = 5 * roundEvery

// metadataWatch turns the changes of the metadata into events. Only the rounds use its plain fields.
type metadataWatch struct {
	image      *image.Image // nil before the first round of a node that serves
	controller int32
	known      time.Time // when the controller last was

	served  atomic.Pointer[image.Image] // when the node began to serve
	changed atomic.Pointer[time.Time]   // when the image first changed after the last round
}

// NoteImage notes that the image has changed.
func (r *Reporter) NoteImage() { r.metadata.changed.CompareAndSwap(nil, new(r.Now())) }

// watchMetadata is a part of each round. What a node learns late would get a wrong time, so that is left to
// the other nodes.
func (r *Reporter) watchMetadata() {
	w, now, controller := &r.metadata, r.Now(), r.Current.Controller()
	changed := *cmp.Or(w.changed.Swap(nil), &now)
	if controller == metadata.NoController || r.state.Load().NotReady != nil {
		return
	}
	if w.image == nil {
		w.image, w.controller, w.known = w.served.Swap(nil), controller, now
	}
	before, after := w.image, r.Current.Image()
	isCurrent := before != nil && (now.Sub(w.known).Abs() < maxRoundGap || controller == r.Node)
	if isCurrent && controller != w.controller && w.controller != r.Node {
		elected := events.OfNode(events.ControllerChanged, controller, "is the controller now")
		elected.Key = fmt.Sprint(controller)
		r.Events.Record(elected.Because(fmt.Sprintf("it has taken over from node %d", w.controller)))
	}
	if isCurrent && before != after {
		compareNodes(before, after, func(e events.Event) { // It must come before what it causes.
			e.Time = changed
			r.Events.Record(e)
		})
		compareTopics(before, after, r.Events.Record)
	}
	w.image, w.controller, w.known = after, controller, now
}

func compareNodes(before, after *image.Image, record func(events.Event)) {
	for _, node := range after.Brokers() {
		old := before.Broker(node.ID)
		if old == nil {
			record(events.OfNode(events.NodeChanged, node.ID, "has joined the cluster"))
			continue
		}
		if node.Directory != old.Directory {
			record(events.OfNode(events.DiskReplaced, node.ID, "has returned with a new, empty disk").
				Because("its data directory was lost or replaced, so it copies its replicas from the others"))
		}
		if node.Failed && !old.Failed {
			record(events.OfNode(events.NodeChanged, node.ID, "counts as failed, and its replicas are replaced").
				Because("it has been unreachable for longer than reconciler.repair_after"))
		}
		if node.State != old.State {
			record(events.OfNode(events.NodeChanged, node.ID, "has changed from %s to %s", old.State, node.State))
		}
	}
	for _, node := range before.Brokers() {
		if after.Broker(node.ID) == nil {
			record(events.OfNode(events.NodeChanged, node.ID, "was removed from the cluster"))
		}
	}
}

func compareTopics(before, after *image.Image, record func(events.Event)) {
	changed := func(topic *image.Topic, text string) {
		if !topic.Internal() {
			record(events.Event{Kind: events.TopicChanged, Text: text, Topics: []string{topic.Name}})
		}
	}
	for topic := range before.Topics() {
		if after.TopicByID(topic.ID) == nil {
			changed(topic, "topics were deleted")
		}
	}
	for topic := range after.Topics() {
		switch old := before.TopicByID(topic.ID); {
		case old == nil:
			changed(topic, "topics were created")
		case old != topic:
			if len(topic.Partitions) > len(old.Partitions) {
				changed(topic, "topics have got more partitions")
			}
			if !maps.Equal(topic.Configs, old.Configs) {
				changed(topic, "the configs of topics have changed")
			}
			comparePartitions(old, topic, record)
		}
	}
}

func comparePartitions(old, topic *image.Topic, record func(events.Event)) {
	for _, was := range old.Partitions {
		now, _ := topic.Partition(was.Index)
		e := events.Event{Count: 1, Topics: []string{topic.Name}}
		switch {
		case now.Group != was.Group:
			e.Kind, e.Text, e.Nodes = events.QuorumReplaced, "partitions continue in new Raft groups", now.Brokers()
			e.Cause = "they had lost their quorum, or a mirror has truncated them"
		case now.Reassigning() && !was.Reassigning():
			e.Kind, e.Text = events.MovesBegan, "replicas have begun to move"
			e.Nodes, e.Cause = image.BrokersOf(slices.Concat(now.Adding, now.Removing)), now.Reason.Cause()
		case !now.Reassigning() && !was.Reassigning() && isPermutation(now.Replicas, was.Replicas):
			continue
		case !now.Reassigning(): // A short move begins and ends between two rounds.
			if e.Kind, e.Text = events.MovesEnded, "replicas have moved"; !was.Reassigning() &&
				slices.Equal(now.Brokers(), was.Brokers()) {
				e.Text, e.Cause = "replicas were copied anew to their nodes", "their disks were lost"
			}
			e.Nodes = image.BrokersOf(slices.DeleteFunc(slices.Concat(was.Replicas, now.Replicas),
				func(id image.ReplicaID) bool {
					return slices.Contains(now.Replicas, id) && slices.Contains(was.Replicas, id) &&
						!slices.Contains(was.Adding, id)
				}))
		default:
			continue
		}
		record(e)
	}
}

func isPermutation(a, b []image.ReplicaID) bool {
	return len(a) == len(b) &&
		!slices.ContainsFunc(a, func(id image.ReplicaID) bool { return !slices.Contains(b, id) })
}
