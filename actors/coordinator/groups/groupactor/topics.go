package groupactor

import (
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// topics is a group's view of the metadata image and of the matches of its regular expressions.
type topics struct {
	*image.Image
	matches map[string][]string
}

var _ consumer.Topics = topics{}

// Topic implements consumer.Topics.
func (t topics) Topic(name string) (records.Topic, bool) { return topicOf(t.Image.Topic(name)) }

// TopicByID implements consumer.Topics.
func (t topics) TopicByID(id records.TopicID) (records.Topic, bool) {
	return topicOf(t.Image.TopicByID(image.TopicID(id)))
}

func topicOf(topic *image.Topic) (records.Topic, bool) {
	if topic == nil {
		return records.Topic{}, false
	}
	return records.Topic{Name: topic.Name, ID: topic.ID, Partitions: int32(len(topic.Partitions))}, true
}

// Matching implements consumer.Topics.
func (t topics) Matching(expression string) ([]string, bool) {
	found, known := t.matches[expression]
	return found, known
}
