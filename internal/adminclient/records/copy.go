package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// inheritedConfigs decide which records a topic takes and keeps, and how they are decoded. A topic that is
// created for a copy gets those of its origin.
var inheritedConfigs = []string{
	"cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms",
	"max.compaction.lag.ms", "max.message.bytes", kafkaconfig.SchemaContext,
}

// create creates a topic like the topic model. If that is empty, it only asks for the automatic creation.
func create(s *ops.Session, client *kgo.Client, topic, model string) error {
	if model == "" {
		request := kmsg.NewPtrMetadataRequest()
		request.AllowAutoTopicCreation, request.Topics = true, []kmsg.MetadataRequestTopic{{Topic: &topic}}
		_, err := request.RequestWith(s.Context, client)
		return err
	}
	admin := kadm.NewClient(client)
	count, err := countPartitions(s.Context, admin, model)
	if err != nil {
		return err
	}
	described, err := admin.DescribeTopicConfigs(s.Context, model)
	original, missing := described.On(model, nil)
	if err := cmp.Or(err, missing, original.Err); err != nil {
		return fmt.Errorf("create topic %q first, since the configs of %q cannot be read: %w", topic, model, err)
	}
	configs := map[string]*string{}
	for _, one := range original.Configs {
		if one.Source == kmsg.ConfigSourceDynamicTopicConfig && slices.Contains(inheritedConfigs, one.Key) {
			configs[one.Key] = one.Value
		}
	}
	response, err := admin.CreateTopic(s.Context, int32(count), -1, configs, topic)
	if errors.Is(err, kerr.TopicAlreadyExists) { // Another copy has created it meanwhile.
		return nil
	}
	if err != nil {
		return fmt.Errorf("create topic %q: %w", topic, ops.Refused(err, response.ErrMessage))
	}
	s.Note("topic %s is new, with the partitions and the retention of %s", show.Text(topic), show.Text(model))
	return (&target{client: client, topic: topic}).awaitPartitions(s.Context, count)
}

// countPartitions returns 0 if the user sees no such topic.
func countPartitions(ctx context.Context, admin *kadm.Client, topic string) (int, error) {
	found, err := admin.ListTopicsWithInternal(ctx, topic)
	if err != nil && !errors.Is(err, kerr.TopicAuthorizationFailed) {
		return 0, fmt.Errorf("look up topic %q: %v", topic, err)
	}
	return len(found[topic].Partitions), nil
}

// becomeLike gives a new topic the configs of origin, the topic that its records were read from, and with
// withPartitions its number of partitions. It only warns if the user sees no such topic in this cluster.
func (t *target) becomeLike(s *ops.Session, origin string, withPartitions bool) error {
	if origin == t.topic { // The records are older than this topic, so they come from another of its name.
		t.warnOfDefaults(s, origin)
		return nil
	}
	admin := kadm.NewClient(t.client)
	count, err := countPartitions(s.Context, admin, origin)
	if err != nil {
		return err
	}
	if err := t.inheritConfigs(s, origin); err != nil || !withPartitions || count <= t.partitions {
		return err
	}
	return t.addPartitionsOf(s, origin, count)
}

func (t *target) warnOfDefaults(s *ops.Session, origin string) {
	s.Note("warning: topic %s has the default retention, because the configs of %s cannot be read",
		show.Text(t.topic), show.Text(origin))
}

// inheritConfigs fails if the cluster refuses, since the topic could then drop records that origin keeps.
func (t *target) inheritConfigs(s *ops.Session, origin string) error {
	admin := kadm.NewClient(t.client)
	original, configs := readConfigs(s.Context, admin, origin), maps.Clone(t.configs)
	if len(original) == 0 {
		t.warnOfDefaults(s, origin)
	}
	var changes []kadm.AlterConfig
	var words []string
	for _, name := range inheritedConfigs {
		if value, has := original[name]; has && value != configs[name] {
			configs[name], words = value, append(words, name+"="+value)
			changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
		}
	}
	if len(changes) == 0 {
		return nil
	}
	responses, err := admin.AlterTopicConfigs(s.Context, changes, t.topic)
	response, missing := responses.On(t.topic, nil)
	if err := cmp.Or(err, missing, ops.Refused(response.Err, response.ErrMessage)); err != nil {
		return fmt.Errorf("the new topic %q cannot get %s of %q (%v): set that with topic set, or repeat the "+
			"command to accept the defaults", t.topic, strings.Join(words, " "), origin, err)
	}
	t.setConfigs(configs)
	s.Note("topic %s has %s, like %s", show.Text(t.topic), strings.Join(words, " "), show.Text(origin))
	return nil
}

// addPartitionsOf gives a new topic the count partitions of origin. The records cannot tell that number: the
// last partitions may be empty, and a pipe cannot be read ahead. A refusal is only noted, since the records
// are then placed by their keys.
func (t *target) addPartitionsOf(s *ops.Session, origin string, count int) error {
	admin := kadm.NewClient(t.client)
	responses, err := admin.UpdatePartitions(s.Context, count, t.topic)
	// INVALID_PARTITIONS says that another copy has added them meanwhile.
	if response := responses[t.topic]; err == nil && !errors.Is(response.Err, kerr.InvalidPartitions) {
		err = ops.Refused(response.Err, response.ErrMessage)
	}
	if err != nil {
		s.Note("topic %s cannot get the %d partitions of %s: %v", show.Text(t.topic), count, show.Text(origin), err)
		return s.Context.Err()
	}
	if err := t.awaitPartitions(s.Context, count); err != nil {
		return fmt.Errorf("topic %q cannot get the %d partitions of %q: %w", t.topic, count, origin, err)
	}
	t.partitions = count
	s.Note("topic %s has %d partitions, like %s", show.Text(t.topic), count, show.Text(origin))
	return nil
}

// awaitPartitions waits until each broker that answers knows count partitions. The producer may ask any of
// them, and fails a record for a partition that it was not told of.
func (t *target) awaitPartitions(ctx context.Context, count int) error {
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.topic}}
	for _, broker := range t.client.DiscoveredBrokers() {
		for {
			response, err := request.RequestWith(ctx, broker)
			if err != nil || len(response.Topics) == 1 && len(response.Topics[0].Partitions) >= count {
				break
			}
			if err := backoff.Sleep(ctx, retryBackoff); err != nil {
				return err
			}
		}
	}
	return nil
}
