package workers

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// resource is a group, a topic or a broker that has configs.
type resource struct {
	kind kmsg.ConfigResourceType
	name string
}

// configs are the configs of a resource, by name.
type configs map[string]config

type config struct {
	value string
	own   bool // set for this group or topic, and not a default
}

// groupConfigSource is Kafka's DYNAMIC_GROUP_CONFIG.
const groupConfigSource kmsg.ConfigSource = 8

func (c config) is(value string) bool { return strings.EqualFold(c.value, value) }

// describe reads the configs of a resource at the broker with the given address.
func (s *setup) describe(c *kit.Context, at string, of resource, then func(*kit.Context, configs, error)) {
	call := kafkaclient.Call{Address: at, Request: &kmsg.DescribeConfigsRequest{
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: of.kind, ResourceName: of.name}},
	}}
	kafkaclient.Send(c, s.options.Transport, call,
		func(c *kit.Context, r *kmsg.DescribeConfigsResponse, err error) {
			if err != nil || len(r.Resources) != 1 {
				then(c, nil, cmp.Or(err, errUnanswered))
				return
			}
			found := make(configs)
			for _, one := range r.Resources[0].Configs {
				found[one.Name] = config{
					value: strings.TrimSpace(*cmp.Or(one.Value, new(string))),
					own:   one.Source == groupConfigSource || one.Source == kmsg.ConfigSourceDynamicTopicConfig,
				}
			}
			then(c, found, kafkaclient.ErrorOf(r.Resources[0].ErrorCode, r.Resources[0].ErrorMessage))
		})
}

// describeTopics reads the configs of the subscribed topics at a broker. It leaves out those that do not
// exist, and unless the options declare queues, those that may not be described. It asks no more for these.
func (s *setup) describeTopics(c *kit.Context, at string,
	then func(*kit.Context, map[string]configs, error),
) {
	topics := make(map[string]configs)
	var describe func(*kit.Context, []string)
	describe = func(c *kit.Context, left []string) {
		if len(left) == 0 {
			then(c, topics, nil)
			return
		}
		if s.denied[left[0]] {
			describe(c, left[1:])
			return
		}
		of := resource{kmsg.ConfigResourceTypeTopic, left[0]}
		s.describe(c, at, of, func(c *kit.Context, found configs, err error) {
			switch {
			case err == nil:
				topics[of.name] = found
			case isDenied(err) && !s.options.Queue:
				s.denied[of.name] = true
			case protocol.CodeOf(err) == protocol.UnknownTopicOrPartition:
			default:
				then(c, topics, fmt.Errorf("describe the configs of %s: %w", of.name, err))
				return
			}
			describe(c, left[1:])
		})
	}
	describe(c, s.options.Topics)
}

// create creates a topic with the cluster's default numbers of partitions and replicas.
func (s *setup) create(c *kit.Context, name string, values map[string]string,
	then func(*kit.Context, error),
) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	for key, value := range kit.InOrder(values) {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	call := kafkaclient.Call{Request: &kmsg.CreateTopicsRequest{
		Topics:        []kmsg.CreateTopicsRequestTopic{topic},
		TimeoutMillis: int32(kafkaclient.RequestTimeout.Milliseconds() / 2),
	}}
	onCreated := func(c *kit.Context, r *kmsg.CreateTopicsResponse, err error) {
		if err == nil {
			if err = errUnanswered; len(r.Topics) == 1 {
				err = kafkaclient.ErrorOf(r.Topics[0].ErrorCode, r.Topics[0].ErrorMessage)
			}
		}
		if protocol.CodeOf(err) == protocol.TopicAlreadyExists { // The next attempt checks its configs.
			err = errors.New("another client is creating it")
		}
		if err != nil {
			then(c, fmt.Errorf("create it: %w", err))
			return
		}
		c.Log().Info().Str("topic", name).Msg("created a topic")
		then(c, nil)
	}
	kafkaclient.Send(c, s.options.Transport, call, onCreated)
}

// alter sets configs of a resource, and continues with next unless that fails. It adds to the groups of a
// queue, since other groups may be declaring theirs at the same time.
func (s *setup) alter(c *kit.Context, of resource, values map[string]string, next func(*kit.Context)) {
	if len(values) == 0 {
		next(c)
		return
	}
	change := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: of.kind, ResourceName: of.name}
	var shown []string
	for name, value := range kit.InOrder(values) {
		one := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value}
		if name == kafkaconfig.QueueGroups {
			one.Op = kmsg.IncrementalAlterConfigOpAppend
		}
		change.Configs, shown = append(change.Configs, one), append(shown, name+"="+value)
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, change)
	kafkaclient.Send(c, s.options.Transport, kafkaclient.Call{Request: request},
		func(c *kit.Context, r *kmsg.IncrementalAlterConfigsResponse, err error) {
			if err == nil {
				if err = errUnanswered; len(r.Resources) == 1 {
					err = kafkaclient.ErrorOf(r.Resources[0].ErrorCode, r.Resources[0].ErrorMessage)
				}
			}
			if err != nil {
				s.fail(c, fmt.Errorf("set %s for %s: %w", strings.Join(shown, ", "), of.name, err))
				return
			}
			c.Log().Info().Str("resource", of.name).Strs("configs", shown).Msg("changed configs")
			next(c)
		})
}

func isDenied(err error) bool {
	code := protocol.CodeOf(err)
	return code == protocol.GroupAuthorizationFailed || code == protocol.TopicAuthorizationFailed ||
		code == protocol.ClusterAuthorizationFailed
}
