package workers

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// defaultPrefix is the default of the broker config with which names of dead-letter topics must begin.
	defaultPrefix = "dlq."
	// headerBytes is room for the headers that a broker adds to a record in the dead-letter topic.
	headerBytes  = 4 << 10
	maxTopicName = 249
)

// illegalInTopics matches a character that the name of a topic must not have.
var illegalInTopics = lazy.Regexp(`[^a-zA-Z0-9._-]`)

// deadLetterSetup is the step of the setup that prepares the dead-letter topic. Brokers accept a group config
// with a topic that they will not write to, and then finish no failed record. So the member checks their
// conditions.
type deadLetterSetup struct {
	*setup
	name       string
	managed    bool // by the member; otherwise the topic is only checked, as far as ACLs allow
	autoCreate bool // brokers create the topic
	// defaultMaxBytes is the max.message.bytes of a topic that is created later.
	defaultMaxBytes config
}

// deadLetterTopic returns the topic that the member prepares for a group with some configs, or "".
// By default that is named after the group, unless the group's configs already name a topic or none.
func (o *Options) deadLetterTopic(current configs) string {
	isChosen := current[kafkaconfig.ShareDeadLetters].own
	if o.DeadLetterTopic != "" || o.Preconfigured || o.AllowDropping || isChosen {
		return o.DeadLetterTopic
	}
	name := defaultPrefix + illegalInTopics().ReplaceAllString(o.Group, "-")
	return name[:min(len(name), maxTopicName)]
}

// prepareDeadLetters checks or prepares the group's dead-letter topic, and goes on with the group.
func (s *setup) prepareDeadLetters(c *kit.Context) {
	managed := s.wanted[kafkaconfig.ShareDeadLetters]
	d := &deadLetterSetup{
		setup: s, name: cmp.Or(managed, s.current[kafkaconfig.ShareDeadLetters].value), managed: managed != "",
	}
	isUnknown := len(s.current) == 0 // A preconfigured member may lack the right to describe its group.
	switch {
	case d.name == "" && (s.options.AllowDropping || isUnknown):
		s.configureGroup(c)
	case d.name == "":
		s.fail(c, protocol.Errorf(protocol.InvalidConfig, "the group has no dead-letter topic, so it would drop "+
			"failed jobs; set its config %s, or AllowDropping", kafkaconfig.ShareDeadLetters))
	case d.managed && slices.Contains(s.options.Topics, d.name):
		d.refuse(c, protocol.Errorf(protocol.InvalidConfig, "it is one of Topics"))
	default:
		d.checkCluster(c)
	}
}

func (d *deadLetterSetup) topic() resource { return resource{kmsg.ConfigResourceTypeTopic, d.name} }

func (d *deadLetterSetup) refuse(c *kit.Context, err error) {
	if d.managed && d.options.DeadLetterTopic == "" {
		err = fmt.Errorf("%w; set DeadLetterTopic, or AllowDropping to do without one", err)
	}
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
	d.defaultMaxBytes = found[kafkaconfig.Topic.Lookup(kafkaconfig.MaxMessageBytes).Synonyms[0].Name]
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
		d.createTopic(c)
	case enabled.is("true"), missing && d.autoCreate, isDenied(err) && !d.managed:
		d.configureGroup(c)
	case missing && d.name == d.options.deadLetterTopic(nil): // The default has been deleted since its setup.
		d.createTopic(c)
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

// createTopic creates a topic that takes the largest record of the subscribed ones, as far as they are known.
func (d *deadLetterSetup) createTopic(c *kit.Context) {
	values, maxBytes := map[string]string{kafkaconfig.DeadLettersEnabled: "true"}, 0
	isQueue := d.options.Queue
	for _, name := range d.options.Topics {
		found, isKnown := d.topics[name]
		if !isKnown {
			found = configs{kafkaconfig.MaxMessageBytes: d.defaultMaxBytes}
		}
		size, _ := strconv.Atoi(found[kafkaconfig.MaxMessageBytes].value) // It is 0 if that is unknown too.
		maxBytes, isQueue = max(maxBytes, size), isQueue || found.isQueueOf(d.options.Group)
	}
	if maxBytes > 0 {
		values[kafkaconfig.MaxMessageBytes] = strconv.Itoa(min(maxBytes, math.MaxInt32-headerBytes) + headerBytes)
	}
	if isQueue { // A queue loses no job, so its dead letters stay until they are replayed or deleted.
		values[kafkaconfig.RetentionMillis], values[kafkaconfig.RetentionBytes] = "-1", "-1"
	}
	d.create(c, d.name, values, func(c *kit.Context, err error) {
		if err != nil {
			d.refuse(c, err)
			return
		}
		d.configureGroup(c)
	})
}
