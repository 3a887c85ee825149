package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	maxEvents   = 200
	maxEventAge = 24 * time.Hour
	// maxNamedTopics is how many topics of one sample get an event of one kind each. More are only counted.
	maxNamedTopics = 10
	// countingTime is how long an event with a count takes in further ones of its kind.
	countingTime = time.Minute
)

// event is an Event as a node keeps it.
type event struct {
	Event
	Own   bool // It is about the node that has it, and no other node sees it.
	Count int  // If it is not 0, it stands for the # in Text, and "(s)" is a plural ending.
}

func (e event) public() Event {
	if e.Count != 0 {
		plural := strings.Repeat("s", min(max(e.Count-1, 0), 1))
		e.Text = strings.NewReplacer("#", fmt.Sprint(e.Count), "(s)", plural).Replace(e.Text)
	}
	return e.Event
}

// eventLog has the recent events, the oldest first.
type eventLog []event

func (l *eventLog) add(now time.Time, events []event) {
	for _, one := range events {
		same := slices.IndexFunc(*l, func(old event) bool {
			return one.Count != 0 && old.Text == one.Text && now.Sub(old.At).Abs() < countingTime
		})
		if same >= 0 {
			(*l)[same].Count += one.Count
		} else {
			*l = append(*l, one)
		}
	}
	*l = slices.DeleteFunc(*l, func(old event) bool { return now.Sub(old.At) > maxEventAge })
	*l = slices.Delete(*l, 0, max(len(*l)-maxEvents, 0))
}

// observer finds events by comparing the state of the cluster with that at the last sample.
type observer struct {
	image      *image.Image
	controller int32
	alive      map[int32]bool // of the nodes that this node has had contact with
	diskFull   bool
	offline    map[string]string // see Options.OfflineDisks
}

func (m *measurement) note(kind event, format string, args ...any) {
	kind.At, kind.Text = m.at, fmt.Sprintf(format, args...)
	m.events = append(m.events, kind)
}

var warning = Event{Warning: true}

func (o *observer) observe(options *Options, i *image.Image, elected int, m *measurement) {
	self, controller := options.Env.NodeID, options.Env.Controller()
	if o.image == nil {
		*o = observer{image: i, controller: controller, alive: map[int32]bool{}}
		started := Event{At: options.StartedAt, Text: fmt.Sprintf("Node %d started.", self)}
		m.events = append(m.events, event{Event: started, Own: true})
	}
	if i != o.image {
		compareNodes(o.image, i, m)
		compareTopics(o.image, i, m)
		maps.DeleteFunc(o.alive, func(node int32, _ bool) bool { return i.Broker(node) == nil })
		o.image = i
	}
	for _, broker := range i.Brokers() {
		o.observeContact(self, broker.ID, options.Env.IsAlive(broker.ID), m)
	}
	if controller >= 0 && controller != o.controller {
		o.controller = controller
		m.note(event{}, "Node %d became the controller.", controller)
	}
	if elected > 0 {
		m.note(event{Own: true, Count: elected}, "Node %d became the leader of # partition(s).", self)
	}
	full := options.Disks.AnyLow()
	if full && !o.diskFull {
		m.note(event{Event: warning, Own: true}, "Node %d began to refuse writes: its disk is almost full.", self)
	} else if !full && o.diskFull {
		m.note(event{Own: true}, "Node %d has disk space for writes again.", self)
	}
	o.diskFull = full
	if options.OfflineDisks != nil {
		o.observeDisks(self, options.OfflineDisks(), m)
	}
}

func (o *observer) observeDisks(self int32, offline map[string]string, m *measurement) {
	for _, disk := range slices.Sorted(maps.Keys(offline)) {
		if why := offline[disk]; why != o.offline[disk] {
			m.note(event{Event: warning, Own: true}, "The disk %s of node %d went offline: %s.", disk, self, why)
		}
	}
	for _, disk := range slices.Sorted(maps.Keys(o.offline)) {
		if offline[disk] == "" {
			m.note(event{Own: true}, "The disk %s of node %d answers again.", disk, self)
		}
	}
	o.offline = offline
}

func (o *observer) observeContact(self, node int32, alive bool, m *measurement) {
	switch was, known := o.alive[node]; {
	case was == alive:
		return
	case was:
		m.note(event{Event: warning}, "Node %d became unreachable from node %d.", node, self)
	case known:
		m.note(event{}, "Node %d is reachable again.", node)
	}
	o.alive[node] = alive
}

func compareNodes(before, now *image.Image, m *measurement) {
	for _, node := range now.Brokers() {
		switch old := before.Broker(node.ID); {
		case old == nil:
			m.note(event{}, "Node %d joined the cluster.", node.ID)
		case node.Failed && !old.Failed:
			m.note(event{Event: warning}, "Node %d was declared failed.", node.ID)
		case node.State != old.State:
			m.note(event{}, "The state of node %d changed from %s to %s.", node.ID, old.State, node.State)
		}
	}
	for _, node := range before.Brokers() {
		if now.Broker(node.ID) == nil {
			m.note(event{}, "Node %d was removed from the cluster.", node.ID)
		}
	}
}

func compareTopics(before, now *image.Image, m *measurement) {
	var deleted, created, grown, configured []string
	for topic := range before.Topics() {
		if now.TopicByID(topic.ID) == nil {
			deleted, m.deleted = append(deleted, topic.Name), append(m.deleted, keyOf(topic.ID))
		}
	}
	for topic := range now.Topics() {
		switch old := before.TopicByID(topic.ID); {
		case old == nil:
			created = append(created, topic.Name)
		case old != topic:
			if len(topic.Partitions) > len(old.Partitions) {
				grown = append(grown, topic.Name)
			}
			if !maps.Equal(topic.Configs, old.Configs) {
				configured = append(configured, topic.Name)
			}
			compareAssignments(old, topic, m)
		}
	}
	m.noteTopics(deleted, "Topic %s was deleted.", "# topics were deleted.")
	m.noteTopics(created, "Topic %s was created.", "# topics were created.")
	m.noteTopics(grown, "Topic %s got more partitions.", "# topics got more partitions.")
	m.noteTopics(configured, "The configs of topic %s changed.", "The configs of # topics changed.")
}

func compareAssignments(old, topic *image.Topic, m *measurement) {
	var begun, ended int
	for _, was := range old.Partitions {
		switch now, _ := topic.Partition(was.Index); {
		case now.Reassigning() && !was.Reassigning():
			begun++
		case !now.Reassigning() && !slices.Equal(now.Replicas, was.Replicas),
			!now.Reassigning() && was.Reassigning():
			ended++
		}
	}
	if begun > 0 {
		m.note(event{Count: begun}, "The reassignment of # partition(s) began.")
	}
	if ended > 0 {
		m.note(event{Count: ended}, "The reassignment of # partition(s) ended.")
	}
}

func (m *measurement) noteTopics(names []string, one, many string) {
	if names = slices.DeleteFunc(names, image.IsInternal); len(names) > maxNamedTopics {
		m.note(event{Count: len(names)}, "%s", many)
		return
	}
	for _, name := range names {
		m.note(event{Event: Event{Topic: name}}, one, name)
	}
}
