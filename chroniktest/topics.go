package chroniktest

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// createInitialTopics creates __consumer_offsets and the topics of the option Topics. Otherwise the first
// group member would get a retriable error, after which clients back off for a long time.
func (b *Broker) createInitialTopics() error {
	coordinator := kmsg.NewPtrFindCoordinatorRequest()
	coordinator.CoordinatorKeys = []string{"any"}
	coordinator.SetVersion(4)
	if _, err := b.ask(coordinator); err != nil {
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
	answer, err := b.ask(request)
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

// ask sends an in-process request to the first node.
func (b *Broker) ask(request kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), startTime)
	defer cancel()
	running := b.nodes[0].process.running
	got, err := kit.Ask[broker.Responded](ctx, running.System(), running.Broker(), func(a kit.Address) any {
		return broker.Request{Body: request, ReplyTo: a}
	})
	if err != nil {
		return nil, err
	}
	return got.Body, got.Err
}
