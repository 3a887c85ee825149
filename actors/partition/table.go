package partition

import (
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Topic has the replicas of one topic on this node by partition index, nil where this node has none. It is
// immutable.
type Topic struct {
	Name     string
	ID       image.TopicID
	Replicas []*Replica
}

// Replica returns the replica of a partition, or nil when this node has none.
func (t *Topic) Replica(partition int32) *Replica {
	if t == nil || partition < 0 || int(partition) >= len(t.Replicas) {
		return nil
	}
	return t.Replicas[partition]
}

// Table finds the replicas on this node by topic name or id. The replica manager writes it; any goroutine
// may read it. It uses two concurrent maps instead of one published value, because creating ten thousand
// topics one by one would copy a published map ten thousand times.
type Table struct {
	byName sync.Map // string → *Topic
	byID   sync.Map // image.TopicID → *Topic
	sorted sorted[*Topic]

	traffic *Traffic // of the replicas

	witnesses map[image.TopicID]map[int32]*Witness // only the manager looks at them
}

// NewTable returns an empty table.
func NewTable() *Table {
	return &Table{traffic: new(Traffic), witnesses: map[image.TopicID]map[int32]*Witness{}}
}

// Meter registers the per-topic traffic metrics of the replicas. A node that is restarted in the same
// process keeps its counters. Meter must be called before the first Put.
func (t *Table) Meter(registerer prometheus.Registerer) {
	t.traffic = kit.Registered(registerer, t.traffic)
}

// Topic returns the topic of that name, or nil.
func (t *Table) Topic(name string) *Topic {
	topic, _ := t.byName.Load(name)
	found, _ := topic.(*Topic)
	return found
}

// TopicByID returns the topic of that id, or nil.
func (t *Table) TopicByID(id image.TopicID) *Topic {
	topic, _ := t.byID.Load(id)
	found, _ := topic.(*Topic)
	return found
}

// Lookup returns the replica of a partition by topic name, or nil.
func (t *Table) Lookup(name string, partition int32) *Replica {
	return t.Topic(name).Replica(partition)
}

// LookupID returns the replica of a partition by topic id, or nil.
func (t *Table) LookupID(id image.TopicID, partition int32) *Replica {
	return t.TopicByID(id).Replica(partition)
}

// Put publishes a topic, replacing any entry with its name or id. Only the replica manager calls it.
func (t *Table) Put(topic *Topic) {
	for _, replica := range topic.Replicas {
		if replica != nil {
			replica.traffic.CompareAndSwap(nil, t.traffic)
		}
	}
	t.byID.Store(topic.ID, topic)
	t.byName.Store(topic.Name, topic)
	t.sorted.changed()
}

// Drop removes a topic. Only the manager calls it.
func (t *Table) Drop(topic *Topic) {
	t.byID.Delete(topic.ID)
	if t.byName.CompareAndDelete(topic.Name, topic) { // else there is a newer topic of that name
		t.traffic.forget(topic.Name)
	}
	t.sorted.changed()
}

// Each calls yield for every topic in the order of their names, until yield returns false.
func (t *Table) Each(yield func(*Topic) bool) {
	for _, topic := range t.sorted.get(t.byNames) {
		if !yield(topic) {
			return
		}
	}
}

// byNames returns all topics in the order of their names.
func (t *Table) byNames() []*Topic {
	var all []*Topic
	t.byName.Range(func(_, topic any) bool {
		all = append(all, topic.(*Topic))
		return true
	})
	slices.SortFunc(all, func(a, b *Topic) int { return strings.Compare(a.Name, b.Name) })
	return all
}
