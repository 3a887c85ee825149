package workers

import (
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// isQueueOf reports whether a topic with these configs is a work queue of a group.
func (c configs) isQueueOf(group string) bool {
	groups := map[string]string{kafkaconfig.QueueGroups: c[kafkaconfig.QueueGroups].value}
	return kafkaconfig.QueueOf(groups).Serves(group)
}

// isQueue reports whether the broker delays the released records of a topic. A topic whose configs the member
// may not read counts as a plain one, so its records get both pauses rather than none.
func (m *member) isQueue(topic string) bool { return m.queues[topic] }

// hasBrokerBackoff reports whether the backoff of a queue takes the place of the member's default pauses.
func (m *member) hasBrokerBackoff(record *acquired) bool {
	return m.isQueue(record.job.Partition.Topic) && m.options.hasDefaultPauses()
}

// adoptQueues takes from the finished setup which topics are queues, and keeps that current from then on.
func (m *member) adoptQueues(c *kit.Context) {
	m.queues = make(map[string]bool)
	for _, name := range m.options.Topics {
		m.queues[name] = m.options.Queue || m.setup.topics[name].isQueueOf(m.options.Group)
	}
	c.Every(rulesInterval, kafkaclient.Continuation(func(c *kit.Context) {
		m.setup.describeTopics(c, kafkaclient.AnyBroker, func(_ *kit.Context, topics map[string]configs, _ error) {
			for name, found := range topics { // The others stay as they were.
				m.queues[name] = found.isQueueOf(m.options.Group)
			}
		})
	}))
}

// queueChanges returns the configs that a topic lacks to be the queue that the options declare.
func (o *Options) queueChanges(has configs) map[string]string {
	changes := make(map[string]string)
	if o.Queue && !has.isQueueOf(o.Group) {
		changes[kafkaconfig.QueueGroups] = o.Group
	}
	if o.Ordered && !has[kafkaconfig.QueueOrdered].is("true") {
		changes[kafkaconfig.QueueOrdered] = "true"
	}
	return changes
}

// declareQueues makes topics the queues that the options declare, and then ends the setup.
func (s *setup) declareQueues(c *kit.Context, topics []string) {
	if len(topics) == 0 || !s.options.Queue {
		s.finished = c.Now()
		s.done(c, nil)
		return
	}
	next := func(c *kit.Context) { s.declareQueues(c, topics[1:]) }
	has, exists := s.topics[topics[0]]
	if exists {
		s.alter(c, resource{kmsg.ConfigResourceTypeTopic, topics[0]}, s.options.queueChanges(has), next)
		return
	}
	values := map[string]string{ // The order and the ages of jobs must not depend on the clocks of producers.
		kafkaconfig.TimestampType: kafkaconfig.TimestampLogAppendTime,
		kafkaconfig.CleanupPolicy: kafkaconfig.PolicyDelete,
	}
	maps.Copy(values, s.options.queueChanges(nil))
	s.create(c, topics[0], values, func(c *kit.Context, err error) {
		if err != nil {
			s.fail(c, fmt.Errorf("queue %s: %w", topics[0], err))
			return
		}
		next(c)
	})
}

// checkQueues calls then with an error if a leader does not know the declared queues yet. It would deliver
// their jobs early and in any order.
func (s *setup) checkQueues(c *kit.Context, leader string, then func(*kit.Context, error)) {
	if !s.options.Queue {
		then(c, nil)
		return
	}
	s.describeTopics(c, leader, func(c *kit.Context, topics map[string]configs, err error) {
		for name, found := range kit.InOrder(topics) {
			if err == nil && len(s.options.queueChanges(found)) > 0 {
				err = fmt.Errorf("the broker %s does not know yet that %s is a queue", leader, name)
			}
		}
		then(c, err)
	})
}
