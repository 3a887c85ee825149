package kafkaconfig

import (
	"slices"
	"strconv"
	"time"
)

// Names of the topic configs that make a topic a work queue. Apache Kafka has none of them, so they are
// described only where they are set.
const (
	QueueGroups     = "queue.groups"
	QueueOrdered    = "queue.ordered"
	QueueBackoff    = "queue.backoff.ms"
	QueueMaxBackoff = "queue.backoff.max.ms"
	QueueMaxDelay   = "queue.delay.max.ms"
)

// longestQueueWait bounds the durations of a queue, so that times can be added to them.
const longestQueueWait = 10 * 365 * 24 * time.Hour

// Queue has the configs of a topic that is a work queue. It is immutable.
type Queue struct {
	Groups     []string // the share groups that get its records as jobs
	Ordered    bool
	Backoff    time.Duration // before the second delivery of a job
	MaxBackoff time.Duration
	MaxDelay   time.Duration // between the append of a job and its due time
}

// Serves reports whether a share group consumes the topic as a queue. q may be nil.
func (q *Queue) Serves(group string) bool { return q != nil && slices.Contains(q.Groups, group) }

// IsQueue reports whether a topic with these configs of its own is a queue.
func IsQueue(configs map[string]string) bool { return len(Elements(configs[QueueGroups])) > 0 }

// QueueOf reads a topic's own configs, and returns nil unless it is a queue. Brokers have no defaults for it.
func QueueOf(configs map[string]string) *Queue {
	if !IsQueue(configs) {
		return nil
	}
	own := Layers{Topic: configs}
	millis := func(name string) time.Duration { return time.Duration(own.topicInt(name)) * time.Millisecond }
	return &Queue{
		Groups:  slices.Compact(slices.Sorted(slices.Values(Elements(configs[QueueGroups])))),
		Ordered: isTrue(configs[QueueOrdered]), Backoff: millis(QueueBackoff),
		MaxBackoff: max(millis(QueueBackoff), millis(QueueMaxBackoff)), MaxDelay: millis(QueueMaxDelay),
	}
}

func queueDefinitions() []Definition {
	wait := func(name string, standard time.Duration, doc string) Definition {
		return Definition{
			Name: name, Type: Long, Default: strconv.FormatInt(standard.Milliseconds(), 10), Hidden: true,
			accept: between(0, longestQueueWait.Milliseconds()), Doc: doc,
		}
	}
	return []Definition{
		{
			Name: QueueGroups, Type: List, Hidden: true,
			Doc: "The share groups for which the topic is a work queue.",
		},
		{
			Name: QueueOrdered, Type: Boolean, Default: "false", Hidden: true,
			Doc: "In a queue, whether a job waits until the earlier jobs of its key are finished.",
		},
		wait(QueueBackoff, time.Second, "Wait before the second delivery of a job. It doubles with each delivery."),
		wait(QueueMaxBackoff, 5*time.Minute, "Longest wait between two deliveries of a job."),
		wait(QueueMaxDelay, 7*24*time.Hour, "How far ahead a job may be scheduled."),
	}
}
