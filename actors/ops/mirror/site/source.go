package site

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// dialMargin is added to the timeout of a call, so that the connection fails first with its own error.
	dialMargin = 6 * time.Second
	// PerRequest bounds the topics or groups of one request.
	PerRequest = 500
	// Parallel bounds the requests that one step has open.
	Parallel = 32
)

// Source sends requests to the source of a mirror.
type Source struct {
	Connections
	// ClusterID is the id that the source must have. It is empty before a mirror is stored.
	ClusterID string
}

// Open returns a Source whose connections end with the calling actor, which closes them when it has stopped.
func Open(c *kit.Context, connector Connector, mirror image.Mirror) Source {
	connections := connector.ConnectToSource(mirror)
	c.OnReplace(connections.Close)
	return Source{connections, mirror.Cluster}
}

// Close closes the connections, if there are any.
func (s Source) Close() {
	if s.Connections != nil {
		s.Connections.Close()
	}
}

// Send sends a call. The response is nil if there is an error.
func Send[R kmsg.Response](c *kit.Context, s Source, call kafkaclient.Call, then func(*kit.Context, R, error),
) {
	call.Timeout = cmp.Or(call.Timeout, kafkaclient.RequestTimeout)
	steps.Await(c, call.Timeout+dialMargin, func(reply func(R, error)) {
		s.Send(call, func(response kmsg.Response, err error) {
			typed, _ := response.(R)
			reply(typed, err)
		})
	}, then)
}

// Explain adds the usual cause to the error of a connection that the source has closed at once.
func Explain(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return fmt.Errorf("%w; if its listener needs TLS or a login, give --credentials", err)
	}
	return err
}

// CheckCluster returns an error if the id in a response is not that of the mirror's source.
func (s Source) CheckCluster(id string) error {
	if s.ClusterID != "" && id != s.ClusterID {
		return fmt.Errorf("the address now belongs to the cluster %q, and not to %s", id, s.ClusterID)
	}
	return nil
}

// ClusterOf returns the cluster id of a response.
func ClusterOf(response *kmsg.MetadataResponse) string { return *cmp.Or(response.ClusterID, new("")) }

// Survey is the source at one moment.
type Survey struct {
	ClusterID string
	Brokers   []string          // their addresses, sorted
	Topics    map[string]*Topic // without those of the cluster itself

	Coordinators rules.Coordinators
}

// Topic is a topic of the source.
type Topic struct {
	Name    string
	ID      image.TopicID // zero before Kafka 2.8
	Leaders []string      // the address for each partition; "" for none
	Epochs  []int32       // the leader epoch of each partition, or -1
	Epoch   uint64        // the highest of them
	Err     error         // why the fields above are unknown

	// DescribeConfigs sets the following fields.
	Configs    *rules.Configs
	Copy       *image.Copy // nil for an ordinary topic, and with Kafka
	ConfigsErr error
}

// IDText returns the value for image.Copy.Source.
func (t *Topic) IDText() string {
	if t.ID.IsZero() {
		return ""
	}
	return t.ID.String()
}

// IsCompacted reports whether the source compacts a topic whose configs are known.
func (t *Topic) IsCompacted() bool {
	return strings.Contains(t.Configs.Effective["cleanup.policy"], "compact")
}

// CheckOriginalOf returns why the topic, which is nil if the source lacks it, cannot be followed by a copy.
// Without a state, any topic of that name will do.
func (t *Topic) CheckOriginalOf(state *image.Copy) error {
	switch {
	case t == nil, protocol.CodeOf(t.Err) == protocol.UnknownTopicOrPartition,
		protocol.CodeOf(t.Err) == protocol.TopicAuthorizationFailed:
		return errDeleted
	case t.Err != nil:
		return fmt.Errorf("the source says %w", t.Err)
	case state != nil && state.Source != "" && t.IDText() != state.Source:
		return errRecreated
	}
	return nil
}

var (
	errDeleted = errors.New("the source has deleted the topic, or hides it from the mirror's user. Its copy " +
		"is kept; delete that, or make it an ordinary topic with mirror failover")
	errRecreated = errors.New("the source has deleted the topic and created it again; " + partition.CopyAgain)
)

// IsGone reports whether an error of CheckOriginalOf says that the source no longer has the topic.
func IsGone(err error) bool { return errors.Is(err, errDeleted) || errors.Is(err, errRecreated) }

// Survey asks for the named topics, or for all if names is nil. With rotate, the next request goes to another
// broker.
func (s Source) Survey(c *kit.Context, names []string, rotate bool, then func(*kit.Context, *Survey, error)) {
	request := kmsg.NewPtrMetadataRequest()
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	call := kafkaclient.Call{Request: request, Rotate: rotate}
	Send(c, s, call, func(c *kit.Context, response *kmsg.MetadataResponse, err error) {
		if err == nil {
			err = s.CheckCluster(ClusterOf(response))
		}
		if err != nil {
			then(c, nil, err)
			return
		}
		then(c, surveyOf(response), nil)
	})
}

func surveyOf(response *kmsg.MetadataResponse) *Survey {
	survey, addresses := &Survey{ClusterID: ClusterOf(response), Topics: map[string]*Topic{}}, map[int32]string{}
	for _, broker := range response.Brokers {
		addresses[broker.NodeID] = kafkaclient.AddressOf(broker.Host, broker.Port)
	}
	survey.Brokers, survey.Coordinators = slices.Sorted(maps.Values(addresses)), rules.CoordinatorsOf(response)
	for i := range response.Topics {
		from := &response.Topics[i]
		if from.Topic == nil || from.IsInternal || image.IsInternal(*from.Topic) ||
			*from.Topic == image.ImportTopic {
			continue
		}
		topic := &Topic{Name: *from.Topic, ID: from.TopicID, Err: kafkaclient.ErrorOf(from.ErrorCode, nil)}
		topic.Leaders, topic.Epochs = make([]string, len(from.Partitions)), make([]int32, len(from.Partitions))
		for _, p := range from.Partitions {
			if p.Partition >= 0 && int(p.Partition) < len(topic.Leaders) {
				topic.Leaders[p.Partition], topic.Epochs[p.Partition] = addresses[p.Leader], p.LeaderEpoch
				topic.Epoch = max(topic.Epoch, uint64(max(p.LeaderEpoch, 0)))
			}
		}
		survey.Topics[topic.Name] = topic
	}
	return survey
}

// DescribeConfigs returns the step that fills in the configs of topics. It fails only if a request does.
func (s Source) DescribeConfigs(topics []*Topic) steps.Step {
	return s.describe(topics, nil, func(topic *Topic, configs rules.Configs) {
		configs.Translate()
		topic.Configs = &configs
	})
}

// DescribeCopies is DescribeConfigs for Topic.Copy alone, and finds it also for promoted topics.
func (s Source) DescribeCopies(topics []*Topic) steps.Step {
	return s.describe(topics, []string{image.CopyConfig}, func(*Topic, rules.Configs) {})
}

func (s Source) describe(topics []*Topic, keys []string, take func(*Topic, rules.Configs)) steps.Step {
	chunks := slices.Collect(slices.Chunk(topics, PerRequest))
	return steps.Each(chunks, 1, func(c *kit.Context, chunk []*Topic, done steps.Done) {
		request, asked := kmsg.NewPtrDescribeConfigsRequest(), map[string]*Topic{}
		request.IncludeSynonyms = true
		for _, topic := range chunk {
			asked[topic.Name], topic.ConfigsErr = topic, errNotInResponse
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic.Name, ConfigNames: keys,
			})
		}
		Send(c, s, kafkaclient.Call{Request: request},
			func(c *kit.Context, r *kmsg.DescribeConfigsResponse, err error) {
				for i := 0; err == nil && i < len(r.Resources); i++ {
					described := &r.Resources[i]
					topic := asked[described.ResourceName]
					if topic == nil {
						continue
					}
					if topic.ConfigsErr = kafkaclient.ErrorOf(described.ErrorCode, nil); topic.ConfigsErr == nil {
						configs := rules.ConfigsOf(described.Configs)
						topic.Copy, _ = image.ParseCopy(configs.Effective[image.CopyConfig]) // Without one it is nil.
						take(topic, configs)
					}
				}
				done(c, err)
			})
	})
}

var errNotInResponse = errors.New("the response leaves it out")

// SetCopies returns the step that changes image.CopyConfig of topics in a Chronik source.
func (s Source) SetCopies(states map[string]image.Copy, validateOnly bool) steps.Step {
	chunks := slices.Collect(slices.Chunk(slices.Sorted(maps.Keys(states)), PerRequest))
	return steps.Each(chunks, 1, func(c *kit.Context, chunk []string, done steps.Done) {
		request := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: validateOnly}
		for _, name := range chunk {
			request.Resources = append(request.Resources, kmsg.IncrementalAlterConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
					{Name: image.CopyConfig, Value: new(states[name].String())},
				},
			})
		}
		call := kafkaclient.Call{Request: request}
		Send(c, s, call, func(c *kit.Context, r *kmsg.IncrementalAlterConfigsResponse, err error) {
			for i := 0; err == nil && i < len(r.Resources); i++ {
				if err = kafkaclient.ErrorOf(r.Resources[i].ErrorCode, r.Resources[i].ErrorMessage); err != nil {
					err = fmt.Errorf("topic %s: %w", r.Resources[i].ResourceName, err)
				}
			}
			done(c, err)
		})
	})
}

// FindHidden returns the wildcards among some patterns, or "*" for none, that match topics which the user of
// the mirror may not see. A source lists no such topic, so it is asked for a name that does not exist.
func (s Source) FindHidden(c *kit.Context, patterns []string, then func(*kit.Context, []string, error)) {
	if len(patterns) == 0 {
		patterns = []string{"*"}
	}
	patterns = rules.Filter(patterns, func(pattern string) bool { return strings.Contains(pattern, "*") })
	if len(patterns) == 0 {
		then(c, nil, nil)
		return
	}
	names := make([]string, len(patterns))
	for i, pattern := range patterns {
		names[i] = strings.NewReplacer("*", "chronik-mirror-trial", "?", "x").Replace(pattern)
	}
	s.Survey(c, names, false, func(c *kit.Context, survey *Survey, err error) {
		var hidden []string
		for i := 0; err == nil && i < len(names); i++ {
			if t := survey.Topics[names[i]]; t != nil && protocol.CodeOf(t.Err) == protocol.TopicAuthorizationFailed {
				hidden = append(hidden, patterns[i])
			}
		}
		then(c, hidden, err)
	})
}

// FetchVersions returns the call for a fetch: with topic ids where all topics have one, and otherwise with
// names. Version 10 is that of Kafka 2.1.
func FetchVersions(call kafkaclient.Call, hasIDs bool) kafkaclient.Call {
	if call.Lowest, call.Highest = 10, 12; hasIDs {
		call.Highest = 17
	}
	return call
}
