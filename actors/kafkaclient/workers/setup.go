package workers

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// propagationTime is how long after the setup a leader without the group's configs is taken to lag behind.
// Later, an operator is taken to have removed them.
const propagationTime = time.Minute

// setup prepares the group before the member joins. It checks the cluster's versions, reads the configs of
// the group and its topics, prepares the dead-letter topic, changes the configs of the group that differ, and
// declares the queues. Each step is idempotent, so the setup begins again after a retriable error, and
// members may run it concurrently.
type setup struct {
	options *Options
	done    func(*kit.Context, error)

	deadline     time.Time
	failures     int
	finished     time.Time
	shareVersion int16
	current      configs            // of the group
	wanted       map[string]string  // of the group
	topics       map[string]configs // see describeTopics
	denied       map[string]bool    // the topics that may not be described
}

func (s *setup) group() resource {
	return resource{kmsg.ConfigResourceTypeGroupConfig, s.options.Group}
}

func (s *setup) begin(c *kit.Context) {
	s.deadline = c.Now().Add(kafkaclient.RetryTimeout)
	s.checkVersions(c)
}

func (s *setup) fail(c *kit.Context, err error) {
	switch {
	case kafkaclient.Retriable(err) && c.Now().Before(s.deadline):
		s.failures++
		c.After(kafkaclient.Backoff(s.failures), kafkaclient.Continuation(s.checkVersions))
	case isDenied(err):
		s.done(c, fmt.Errorf("%w; grant that right, or let an operator configure the group and set Preconfigured",
			err))
	default:
		s.done(c, err)
	}
}

func (s *setup) checkVersions(c *kit.Context) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "chronik-actors", "1"
	kafkaclient.Send(c, s.options.Transport, kafkaclient.Call{Request: request}, s.onVersions)
}

func (s *setup) onVersions(c *kit.Context, r *kmsg.ApiVersionsResponse, err error) {
	if err == nil {
		err = kafkaclient.ErrorOf(r.ErrorCode, nil)
	}
	if err != nil {
		s.fail(c, err)
		return
	}
	for _, feature := range r.FinalizedFeatures {
		if feature.Name == features.ShareVersion {
			s.shareVersion = feature.MaxVersionLevel
		}
	}
	lowest, _ := kafkaclient.Versions(new(kmsg.ShareFetchRequest))
	if s.shareVersion == 0 || !slices.ContainsFunc(r.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool {
		return api.ApiKey == int16(kmsg.ShareFetch) && api.MaxVersion >= lowest
	}) {
		s.fail(c, protocol.Errorf(protocol.UnsupportedVersion,
			"the cluster needs the feature share.version, and ShareFetch in version %d (Kafka 4.2)", lowest))
		return
	}
	s.describe(c, kafkaclient.AnyBroker, s.group(), s.onGroupConfigs)
}

func (s *setup) onGroupConfigs(c *kit.Context, current configs, err error) {
	if err != nil && !(s.options.Preconfigured && isDenied(err)) {
		s.fail(c, fmt.Errorf("describe the group's configs: %w", err))
		return
	}
	s.current, s.wanted, s.denied = current, s.options.wantedConfigs(current), make(map[string]bool)
	s.describeTopics(c, kafkaclient.AnyBroker, func(c *kit.Context, topics map[string]configs, err error) {
		if s.topics = topics; err != nil {
			s.fail(c, err)
			return
		}
		s.prepareDeadLetters(c)
	})
}

// defaultConfigs are what the zero values of the options mean. A group's own configs take precedence.
var defaultConfigs = map[string]string{
	kafkaconfig.ShareReset: "earliest", kafkaconfig.ShareIsolation: "read_committed",
}

func (o *Options) wantedConfigs(current configs) map[string]string {
	if o.Preconfigured {
		return nil
	}
	wanted, deadLetters := maps.Clone(defaultConfigs), o.deadLetterTopic(current)
	if deadLetters != "" {
		wanted[kafkaconfig.ShareCopies] = "true"
	}
	for name := range wanted {
		if current[name].own {
			wanted[name] = current[name].value
		}
	}
	if o.From == kafkaclient.Latest {
		wanted[kafkaconfig.ShareReset] = "latest"
	}
	if o.ReadUncommitted {
		wanted[kafkaconfig.ShareIsolation] = "read_uncommitted"
	}
	if o.MaxDeliveries > 0 {
		wanted[kafkaconfig.ShareDeliveries] = strconv.Itoa(o.MaxDeliveries)
	}
	if deadLetters != "" {
		wanted[kafkaconfig.ShareDeadLetters] = deadLetters
	}
	return wanted
}

func (s *setup) configureGroup(c *kit.Context) {
	changes := maps.Clone(s.wanted)
	maps.DeleteFunc(changes, func(name, value string) bool {
		// A choice that equals only the broker's default is set too, or another member's default would replace
		// it.
		return s.current[name].value == value && (s.current[name].own || defaultConfigs[name] == "")
	})
	s.alter(c, s.group(), changes, func(c *kit.Context) {
		for name, value := range kit.InOrder(s.options.wantedConfigs(nil)) {
			if kept, isWanted := s.wanted[name]; isWanted && !strings.EqualFold(kept, value) {
				c.Log().Warn().Str("config", name).Str("value", kept).
					Msg("keeping a config of the group that differs from the default of the options")
			}
		}
		s.declareQueues(c, s.options.Topics)
	})
}

// checkPropagated calls then with an error if a leader does not have the group's configs yet. The first fetch
// there would fix the start offset by the default, which skips all existing records.
func (s *setup) checkPropagated(c *kit.Context, leader string, then func(*kit.Context, error)) {
	if len(s.wanted) == 0 || c.Now().Sub(s.finished) > propagationTime {
		c.Self().Tell(kafkaclient.Continuation(func(c *kit.Context) { then(c, nil) }))
		return
	}
	s.describe(c, leader, s.group(), func(c *kit.Context, found configs, err error) {
		for name, value := range kit.InOrder(s.wanted) {
			// Any other value that the group has of its own is from a later change.
			if one := found[name]; err == nil && one.value != value && (!one.own || one == s.current[name]) {
				err = fmt.Errorf("the broker %s does not have the group config %s=%s yet", leader, name, value)
			}
		}
		if err != nil {
			then(c, err)
			return
		}
		s.checkQueues(c, leader, then)
	})
}
