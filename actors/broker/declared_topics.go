package broker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// TopicSpec declares a topic that exists before the node is ready. See WithTopic.
type TopicSpec struct {
	// Name is the name of the topic.
	Name string
	// Partitions is the number of partitions, at least 1.
	Partitions int
	// Configs are Kafka topic configs in the form "name=value", such as "cleanup.policy=compact".
	Configs []string
}

const (
	// topicRetryInterval is the time between two attempts to create a declared topic.
	topicRetryInterval = 100 * time.Millisecond
	// topicWarnInterval is the time between two warnings that startup waits for a declared topic.
	topicWarnInterval = 5 * time.Second
)

// topicCreation is the progress of startup through Options.Topics, which are created one after the other.
type topicCreation struct {
	declared  []TopicSpec
	next      int       // index of the first topic that has not been seen in the metadata image
	submitted bool      // a request for that topic, or the pause after one, is under way
	warnAt    time.Time // when a further wait for that topic is logged
}

// retryTopic is the timer message that submits the declared topic with this index again.
type retryTopic struct{ index int }

// checkTopics finds the mistakes that do not depend on the cluster, whether or not the topics exist.
func checkTopics(topics []TopicSpec) error {
	seen := map[string]TopicSpec{}
	for _, topic := range topics {
		if err := topic.check(); err != nil {
			return fmt.Errorf("topic %q: %w", topic.Name, err)
		}
		other, twice := seen[topic.Name]
		if twice && (other.Partitions != topic.Partitions || !maps.Equal(other.configs(), topic.configs())) {
			return fmt.Errorf("topic %q is declared twice, with different partitions or configs", topic.Name)
		}
		seen[topic.Name] = topic
	}
	return nil
}

func (t TopicSpec) check() error {
	if reason := image.InvalidTopicName(t.Name); reason != "" {
		return errors.New(reason)
	}
	if image.IsInternal(t.Name) {
		return errors.New("the node creates its internal topics itself")
	}
	if t.Partitions < 1 || t.Partitions > controller.MaxPartitions {
		return fmt.Errorf("got %d partitions, want 1 to %d", t.Partitions, controller.MaxPartitions)
	}
	configs := t.configs()
	for _, text := range t.Configs {
		name, value, ok := cutConfig(text)
		definition := kafkaconfig.Topic.Lookup(name)
		switch {
		case !ok:
			return fmt.Errorf("config %q does not have the form name=value", text)
		case definition == nil:
			return fmt.Errorf("there is no topic config %q", name)
		case configs[name] != value:
			return fmt.Errorf("config %s has two different values", name)
		}
		if reason := definition.Check(value); reason != "" {
			return errors.New(reason)
		}
	}
	return nil
}

func (t TopicSpec) configs() map[string]string {
	configs := map[string]string{}
	for _, text := range t.Configs {
		name, value, _ := cutConfig(text) // check reports a wrong form.
		configs[name] = value
	}
	return configs
}

func cutConfig(text string) (name, value string, ok bool) {
	name, value, ok = strings.Cut(text, "=")
	return strings.TrimSpace(name), strings.TrimSpace(value), ok
}

// ensure reports whether all declared topics exist, and otherwise asks for the first missing one. Its
// creation changes the image, whichever node has asked for it, and so leads to the next call.
func (t *topicCreation) ensure(c *kit.Context, i *image.Image, node int32, static map[string]string) bool {
	for _, declared := range t.declared[t.next:] {
		topic := i.Topic(declared.Name)
		if topic == nil {
			if !t.submitted {
				t.submitted, t.warnAt = true, c.Now().Add(topicWarnInterval)
				t.submit(c)
			}
			return false
		}
		layers := kafkaconfig.LayersOf(i, node, static, topic)
		if differences := declared.differences(topic, layers); len(differences) > 0 {
			c.Log().Warn().Str("topic", topic.Name).Strs("differences", differences).
				Msg("existing topic differs from its declaration and is left unchanged")
		}
		t.next, t.submitted = t.next+1, false
	}
	return true
}

// differences compares the number of partitions and the declared configs with those in effect.
func (t TopicSpec) differences(topic *image.Topic, layers kafkaconfig.Layers) []string {
	var found []string
	if has := len(topic.Partitions); has != t.Partitions {
		found = append(found, fmt.Sprintf("%d partitions, declared %d", has, t.Partitions))
	}
	configs := t.configs()
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		if has := layers.TopicValue(name); has != configs[name] && topic.Configs[name] != configs[name] {
			found = append(found, fmt.Sprintf("%s=%s, declared %s", name, has, configs[name]))
		}
	}
	return found
}

// submit asks the controller directly, so no ACL applies: the topic is a part of the configuration.
func (t *topicCreation) submit(c *kit.Context) {
	declared := t.declared[t.next]
	request := controller.CreateTopic{
		Name: declared.Name, Partitions: int32(declared.Partitions), ReplicationFactor: controller.FromDefault,
		Configs: map[string]*string{},
	}
	for name, value := range declared.configs() {
		request.Configs[name] = &value
	}
	submit := metadata.Submit{Request: request, ReplyTo: c.Self(), Token: uint64(t.next)}
	metadata.Call(c.Self().Child(nameMetadata), 0, submit)
}

// receive handles the messages about the topic that startup waits for, and ignores late ones. It passes the
// reason of a wait to publish. Its error fails the start.
func (t *topicCreation) receive(c *kit.Context, publish func(notReady error)) error {
	switch m := c.Message().(type) {
	case retryTopic:
		if m.index == t.next {
			t.submit(c)
		}
	case metadata.Submitted:
		if int(m.Token) == t.next {
			return t.onSubmitted(c, m.Err, publish)
		}
	}
	return nil
}

// onSubmitted fails the start or schedules another attempt. It does so after a success too, because the
// topic may be deleted before this node's image shows it.
func (t *topicCreation) onSubmitted(c *kit.Context, err error, publish func(notReady error)) error {
	name := t.declared[t.next].Name
	switch protocol.CodeOf(err) {
	case protocol.None, protocol.TopicAlreadyExists:
	case protocol.InvalidReplicationFactor, protocol.NotController, protocol.RequestTimedOut:
		// The default replication factor is invalid for as long as too few brokers have registered.
		publish(fmt.Errorf("%w: waiting to create topic %q: %w", report.ErrStarting, name, err))
		if !c.Now().Before(t.warnAt) {
			t.warnAt = c.Now().Add(topicWarnInterval)
			c.Log().Warn().Err(err).Str("topic", name).Msg("startup waits until a declared topic can be created")
		}
	case protocol.InvalidConfig, protocol.InvalidPartitions, protocol.InvalidTopicException:
		return finalError{fmt.Errorf("create topic %q: %w", name, err)}
	default:
		return fmt.Errorf("create topic %q: %w", name, err)
	}
	c.After(topicRetryInterval, retryTopic{t.next})
	return nil
}

func (a *Actor) onTopicCreation(c *kit.Context) {
	if a.phase == joining {
		a.maybeFail(c, a.startup.topics.receive(c, a.node.publish))
	}
}
