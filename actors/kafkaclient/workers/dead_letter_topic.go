package workers

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// defaultPrefix is the default of the broker config with which names of dead-letter topics must begin.
	defaultPrefix = "dlq."
	// headerBytes is room for the headers that a broker adds to a record in the dead-letter topic.
	headerBytes = 4 << 10
)

// deadLetterSetup is the step of the setup that prepares the dead-letter topic. Brokers accept a group config
// with a topic that they will not write to, and then drop the records. So the member checks their conditions.
type deadLetterSetup struct {
	*setup
	name       string
	managed    bool // the options name the topic; otherwise it is only checked, as far as ACLs allow
	autoCreate bool // brokers create the topic
	maxBytes   int  // the largest max.message.bytes of the subscribed topics
}

func (d *deadLetterSetup) topic() resource { return resource{kmsg.ConfigResourceTypeTopic, d.name} }

func (d *deadLetterSetup) refuse(c *kit.Context, err error) {
	d.fail(c, fmt.Errorf("dead-letter topic %s: %w", d.name, err))
}

func (d *deadLetterSetup) checkCluster(c *kit.Context) {
	if d.shareVersion < 2 {
		d.refuse(c, protocol.Errorf(protocol.UnsupportedVersion,
			"the cluster needs the feature share.version=2 (Kafka 4.4)"))
		return
	}
	call := kafkaclient.Call{Request: &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}}
	kafkaclient.Send(c, d.options.Transport, call, func(c *kit.Context, r *kmsg.MetadataResponse, err error) {
		if err != nil || len(r.Brokers) == 0 {
			d.refuse(c, cmp.Or(err, errUnanswered))
			return
		}
		one := r.Brokers[d.failures%len(r.Brokers)]
		of := resource{kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(one.NodeID))}
		d.describe(c, kafkaclient.AddressOf(one.Host, one.Port), of, d.onBrokerConfigs)
	})
}

func (d *deadLetterSetup) onBrokerConfigs(c *kit.Context, found configs, err error) {
	prefix := found[kafkaconfig.DeadLettersPrefix].value
	d.autoCreate = found[kafkaconfig.DeadLettersCreate].is("true")
	switch {
	case err != nil && (!isDenied(err) || d.managed && !strings.HasPrefix(d.name, defaultPrefix)):
		d.refuse(c, fmt.Errorf("read the broker config %s, which is %q by default: %w",
			kafkaconfig.DeadLettersPrefix, defaultPrefix, err))
	case !strings.HasPrefix(d.name, prefix):
		d.refuse(c, protocol.Errorf(protocol.InvalidConfig, "the name must begin with %q (broker config %s)",
			prefix, kafkaconfig.DeadLettersPrefix))
	default:
		d.describe(c, kafkaclient.AnyBroker, d.topic(), d.onTopicConfigs)
	}
}

func (d *deadLetterSetup) onTopicConfigs(c *kit.Context, found configs, err error) {
	enabled := found[kafkaconfig.DeadLettersEnabled]
	missing := protocol.CodeOf(err) == protocol.UnknownTopicOrPartition
	switch {
	case missing && d.managed:
		d.measure(c, d.options.Topics)
	case enabled.is("true"), missing && d.autoCreate, isDenied(err) && !d.managed:
		d.configureGroup(c)
	case missing:
		d.refuse(c, protocol.Errorf(protocol.InvalidConfig, "the group's configs name it, but it does not exist"))
	case err != nil:
		d.refuse(c, fmt.Errorf("describe its configs: %w", err))
	case d.managed && !enabled.own:
		d.alter(c, d.topic(), map[string]string{kafkaconfig.DeadLettersEnabled: "true"}, d.configureGroup)
	default:
		d.refuse(c, protocol.Errorf(protocol.InvalidConfig, "it needs %s=true", kafkaconfig.DeadLettersEnabled))
	}
}

// measure finds the largest record that the topics accept, and then creates the dead-letter topic. Topics
// that do not exist or may not be described are left out.
func (d *deadLetterSetup) measure(c *kit.Context, topics []string) {
	if len(topics) == 0 {
		d.create(c)
		return
	}
	of := resource{kmsg.ConfigResourceTypeTopic, topics[0]}
	d.describe(c, kafkaclient.AnyBroker, of, func(c *kit.Context, found configs, err error) {
		if err != nil && !isDenied(err) && protocol.CodeOf(err) != protocol.UnknownTopicOrPartition {
			d.refuse(c, fmt.Errorf("describe the configs of %s: %w", of.name, err))
			return
		}
		size, _ := strconv.Atoi(found[kafkaconfig.MaxMessageBytes].value) // 0 for a topic that is left out
		d.maxBytes = max(d.maxBytes, size)
		d.measure(c, topics[1:])
	})
}

func (d *deadLetterSetup) create(c *kit.Context) {
	topic := kmsg.CreateTopicsRequestTopic{
		Topic: d.name, NumPartitions: -1, ReplicationFactor: -1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: kafkaconfig.DeadLettersEnabled, Value: new("true")}},
	}
	if d.maxBytes > 0 {
		size := strconv.Itoa(min(d.maxBytes, math.MaxInt32-headerBytes) + headerBytes)
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: kafkaconfig.MaxMessageBytes, Value: &size})
	}
	call := kafkaclient.Call{Request: &kmsg.CreateTopicsRequest{
		Topics:        []kmsg.CreateTopicsRequestTopic{topic},
		TimeoutMillis: int32(kafkaclient.RequestTimeout.Milliseconds() / 2),
	}}
	kafkaclient.Send(c, d.options.Transport, call, d.onCreated)
}

func (d *deadLetterSetup) onCreated(c *kit.Context, r *kmsg.CreateTopicsResponse, err error) {
	if err == nil {
		if err = errUnanswered; len(r.Topics) == 1 {
			err = kafkaclient.ErrorOf(r.Topics[0].ErrorCode, r.Topics[0].ErrorMessage)
		}
	}
	switch {
	case protocol.CodeOf(err) == protocol.TopicAlreadyExists: // The next attempt checks its configs.
		d.refuse(c, errors.New("another client is creating it"))
	case err != nil:
		d.refuse(c, fmt.Errorf("create it: %w", err))
	default:
		c.Log().Info().Str("topic", d.name).Msg("created the dead-letter topic")
		d.configureGroup(c)
	}
}
