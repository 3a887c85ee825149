package chroniktest

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// createInitialTopics creates __consumer_offsets and the topics of the option Topics. Otherwise the first
// group member would get a retriable error, after which clients back off for a long time.
func (b *Broker) createInitialTopics() error {
	coordinator := kmsg.NewPtrFindCoordinatorRequest()
	coordinator.CoordinatorKeys = []string{"any"}
	coordinator.SetVersion(4)
	if _, err := b.nodes[0].Request(coordinator); err != nil {
		return fmt.Errorf("prepare for consumer groups: %w", err)
	}
	return b.create(b.plan.topics)
}

// create creates the topics. With the option Folder they may exist already.
func (b *Broker) create(topics []topic) error {
	if len(topics) == 0 {
		return nil
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis = int32(startTime.Milliseconds())
	for _, one := range topics {
		asked := kmsg.NewCreateTopicsRequestTopic()
		asked.Topic, asked.NumPartitions, asked.ReplicationFactor = one.name, one.partitions, -1
		request.Topics = append(request.Topics, asked)
	}
	request.SetVersion(7)
	answer, err := b.nodes[0].Request(request)
	if err != nil {
		return fmt.Errorf("create the topics: %w", err)
	}
	for _, one := range answer.(*kmsg.CreateTopicsResponse).Topics {
		code := protocol.Code(one.ErrorCode)
		if code == protocol.None || code == protocol.TopicAlreadyExists && b.plan.folder != "" {
			continue
		}
		reason := code.String()
		if one.ErrorMessage != nil {
			reason = *one.ErrorMessage
		}
		return fmt.Errorf("create the topic %q: %s", one.Topic, reason)
	}
	return nil
}
