package grouptest

import (
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Cluster holds the topics of a test. A recreated topic gets a new topic id.
type Cluster struct {
	version uint64
	ByName  map[string]records.Topic
	made    byte
}

// NewCluster returns a cluster without topics.
func NewCluster() *Cluster { return &Cluster{version: 1, ByName: map[string]records.Topic{}} }

// Set creates or resizes a topic, or deletes it if partitions is 0.
func (c *Cluster) Set(name string, partitions int32) {
	c.version++
	if partitions == 0 {
		delete(c.ByName, name)
		return
	}
	topic, exists := c.ByName[name]
	if !exists {
		c.made++
		topic = records.Topic{Name: name, ID: records.TopicID{15: c.made}}
	}
	topic.Partitions = partitions
	c.ByName[name] = topic
}

// Version grows with every change.
func (c *Cluster) Version() uint64 { return c.version }

// Topic returns a topic, false if there is none.
func (c *Cluster) Topic(name string) (records.Topic, bool) {
	topic, exists := c.ByName[name]
	return topic, exists
}

// TopicByID returns the topic with an id, or false if there is none.
func (c *Cluster) TopicByID(id records.TopicID) (records.Topic, bool) {
	for _, topic := range c.ByName {
		if topic.ID == id {
			return topic, true
		}
	}
	return records.Topic{}, false
}

// Log models a compacted log: it holds the latest value of each key.
type Log map[records.EpochGroupKey][]byte

// Append applies records and tombstones to the log.
func (l Log) Append(list []batch.Record) {
	for _, one := range list {
		key := records.Key(one.Key).(records.EpochGroupKey)
		if one.Value == nil {
			delete(l, key)
		} else {
			l[key] = one.Value
		}
	}
}

// Line splits a line of a script, as "join a epoch=3", into its words and its named arguments.
func Line(words []string) (names []string, args map[string]string) {
	args = map[string]string{}
	for _, word := range words {
		if key, value, found := strings.Cut(word, "="); found {
			args[key] = value
		} else {
			names = append(names, word)
		}
	}
	return names, args
}
