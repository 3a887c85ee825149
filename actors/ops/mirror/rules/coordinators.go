package rules

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// HiddenOffsetsTopic tells an operator what follows from Coordinators.Hidden.
const HiddenOffsetsTopic = "the source's user lacks Describe on the topic " + image.OffsetsTopic +
	", so the groups of one of its partitions can be missed without an error while that has no leader"

// Coordinators is what a Metadata response says about the topic that stores the offsets of groups. A broker
// lists only the groups of the partitions that it leads, so the lists of all brokers lack those of a
// partition without a leader, and no list has an error.
type Coordinators struct {
	Partitions int
	Hidden     bool  // The user may not describe the topic, which may not exist either.
	Err        error // It says why a list may lack groups.
}

// CoordinatorsOf reads a response for all topics, or for image.OffsetsTopic.
func CoordinatorsOf(response *kmsg.MetadataResponse) (found Coordinators) {
	for _, topic := range response.Topics {
		if topic.Topic == nil || *topic.Topic != image.OffsetsTopic {
			continue
		}
		switch code := protocol.Code(topic.ErrorCode); code {
		case protocol.None, protocol.UnknownTopicOrPartition:
		case protocol.InvalidReplicationFactor: // An old Kafka lacks the topic, and has too few brokers for it.
		case protocol.TopicAuthorizationFailed:
			found.Hidden = true
		default:
			found.Err = fmt.Errorf("topic %s: %w", image.OffsetsTopic, &protocol.Error{Code: code})
		}
		found.Partitions = len(topic.Partitions)
		for _, p := range topic.Partitions {
			leads := func(broker kmsg.MetadataResponseBroker) bool { return broker.NodeID == p.Leader }
			if found.Err == nil && !slices.ContainsFunc(response.Brokers, leads) {
				found.Err = fmt.Errorf("%s-%d has no leader, so its groups are unknown",
					image.OffsetsTopic, p.Partition)
			}
		}
	}
	return found
}
