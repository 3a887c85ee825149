package common

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// Forwarded marks a partition whose outcome the group knows.
const Forwarded protocol.Code = -2

// ResolveTopic returns the topic for which offsets are committed, and the code for a partition that it does not
// have.
func ResolveTopic(i *image.Image, byID bool, name string, id image.TopicID) (*image.Topic, protocol.Code) {
	if !byID {
		return i.Topic(name), protocol.UnknownTopicOrPartition
	}
	topic := i.TopicByID(id)
	if topic == nil {
		return nil, protocol.UnknownTopicID
	}
	return topic, protocol.UnknownTopicOrPartition
}
