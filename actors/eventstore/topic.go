package eventstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/logreader"
)

// requiredConfig is a topic config that a new topic gets and an existing one must have.
type requiredConfig struct{ name, value, otherwise string }

var (
	cleanElections = requiredConfig{"unclean.leader.election.enable", "false", "an election could lose records"}

	eventConfigs = []requiredConfig{
		{"cleanup.policy", "delete", "compaction would keep only the last event of each actor"},
		{"retention.ms", "-1", "retention would delete events"},
		{"retention.bytes", "-1", "retention would delete events"},
		cleanElections,
	}
	compactedConfigs = []requiredConfig{
		{"cleanup.policy", "compact", "retention would delete records that are in use"},
		cleanElections,
	}
)

type topic struct {
	store      *Store
	name       string
	leaders    *logreader.Leaders
	partitions int32
}

// openTopic creates the topic if it is missing, and checks its configs.
func (s *Store) openTopic(name string, partitions int32, required []requiredConfig) (*topic, error) {
	t := &topic{store: s, name: name}
	var described kadm.ResourceConfig
	err := s.retry(func(ctx context.Context) error {
		t.leaders = logreader.NewLeaders(s.client) // The topic id of the successful attempt counts.
		metadata, err := t.leaders.Refresh(ctx, name)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			if err := t.create(ctx, partitions, required); err != nil {
				return err
			}
		}
		if err != nil {
			return err
		}
		t.partitions = int32(len(metadata.Partitions))
		all, err := kadm.NewClient(s.client).DescribeTopicConfigs(ctx, name)
		if err != nil {
			return err
		}
		described, err = all.On(name, nil)
		return errors.Join(err, described.Err)
	})
	if err == nil {
		err = checkConfigs(described.Configs, required)
	}
	if err != nil {
		return nil, fmt.Errorf("topic %s: %w", name, err)
	}
	return t, nil
}

func (t *topic) create(ctx context.Context, partitions int32, required []requiredConfig) error {
	configs := map[string]*string{}
	for _, config := range required {
		configs[config.name] = &config.value
	}
	admin := kadm.NewClient(t.store.client)
	_, err := admin.CreateTopic(ctx, partitions, t.store.options.ReplicationFactor, configs, t.name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("create: %w", err)
	}
	return nil
}

func checkConfigs(configs []kadm.Config, required []requiredConfig) error {
	var problems []error
	for _, want := range required {
		i := slices.IndexFunc(configs, func(c kadm.Config) bool { return c.Key == want.name })
		if i < 0 {
			problems = append(problems, fmt.Errorf("the broker does not report %s", want.name))
		} else if got := configs[i].MaybeValue(); !strings.EqualFold(strings.TrimSpace(got), want.value) {
			problems = append(problems,
				fmt.Errorf("%s is %s, so %s: set it to %s", want.name, got, want.otherwise, want.value))
		}
	}
	return errors.Join(problems...)
}

func (t *topic) log(number int32) *partitionLog {
	t.store.logs++
	return &partitionLog{topic: t, number: number, cacheKey: t.store.logs, fetching: make(chan struct{}, 1)}
}
