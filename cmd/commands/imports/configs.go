package imports

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
)

const (
	minISR          = "min.insync.replicas"
	policy          = "cleanup.policy"
	retentionTime   = "retention.ms"
	retentionBytes  = "retention.bytes"
	maxMessageBytes = "max.message.bytes"
	tiered          = "remote.storage.enable"
	restorePending  = "internal.restore.pending"
)

// clusterLocal are the configs that name nodes or backups of their own cluster. They are never copied.
var clusterLocal = []string{
	"leader.replication.throttled.replicas", "follower.replication.throttled.replicas",
	"internal.remote.restored", restorePending,
}

// recordConfigs decide which records a topic accepts and how long it keeps them. Their effective values are
// compared, because defaults differ and Kafka reports a value from log.retention.hours as a default.
var recordConfigs = []string{
	policy, retentionTime, retentionBytes, maxMessageBytes, "delete.retention.ms", "segment.ms",
	"min.compaction.lag.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio", "compression.type",
	"message.timestamp.type", "message.timestamp.before.max.ms", "message.timestamp.after.max.ms",
}

// topicConfigs are the configs of a topic in one cluster.
type topicConfigs struct {
	effective map[string]string
	own       map[string]string // Those that are set for the topic.
	changed   map[string]string // Those that are set for the topic or for its cluster.
	err       error             // Why the configs are unknown.
}

// configs describes the configs of topics. kadm fails for all topics if the user may not describe one of
// them, so each topic is asked for by itself then.
func (c *cluster) configs(ctx context.Context, names []string) map[string]topicConfigs {
	found := make(map[string]topicConfigs, len(names))
	if len(names) == 0 {
		return found
	}
	answers, err := c.admin.DescribeTopicConfigs(ctx, names...)
	if _, denied := errors.AsType[*kadm.AuthError](err); denied && len(names) > 1 {
		for _, name := range names {
			maps.Copy(found, c.configs(ctx, []string{name}))
		}
		return found
	}
	for _, name := range names {
		found[name] = topicConfigs{err: cmp.Or(err, errors.New("the answer lacks the topic"))}
	}
	for _, one := range answers {
		all := topicConfigs{merged(), merged(), merged(), ops.Refused(one.Err, one.ErrMessage)}
		for _, config := range one.Configs {
			all.add(&config)
		}
		found[one.Name] = all
	}
	return found
}

func (t topicConfigs) add(config *kadm.Config) {
	if config.Value == nil {
		return
	}
	key, value := config.Key, *config.Value
	if t.effective[key] = value; slices.Contains(clusterLocal, key) {
		return
	}
	if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
		t.own[key] = value
	}
	if differs(config) {
		t.changed[key] = value
	}
}

// defaults returns the effective configs of a topic that has none of its own. Nothing is created.
func (c *cluster) defaults(ctx context.Context) (map[string]string, error) {
	name := trialName()
	answers, err := c.admin.ValidateCreateTopics(ctx, 1, 1, nil, name)
	answer := answers[name]
	err = cmp.Or(err, ops.Refused(answer.Err, answer.ErrMessage))
	if err == nil && len(answer.Configs) == 0 {
		err = errors.New("it does not tell them, which takes DescribeConfigs on all topics")
	}
	if err != nil {
		return nil, fmt.Errorf("%s, default configs of topics: %w", c.role, err)
	}
	values := map[string]string{}
	for key, config := range answer.Configs {
		values[key] = config.MaybeValue()
	}
	return values, nil
}

// merged returns a new map with the configs of all layers, of which the last one counts.
func merged(layers ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, layer := range layers {
		maps.Copy(all, layer)
	}
	return all
}

// operatorConfigs returns the configs of the copy that no import has set.
func (w *work) operatorConfigs() map[string]string {
	configs := merged(w.own)
	maps.DeleteFunc(configs, func(key, value string) bool {
		imported, set := w.imported[key]
		return set && imported == value
	})
	return configs
}

// wantedConfigs returns the configs that the copy needs in order to treat records as the source does.
func (r *run) wantedConfigs(one *work) map[string]string {
	wanted, operator := merged(one.source.changed), one.operatorConfigs()
	otherwise := merged(r.defaults, operator)
	for _, key := range recordConfigs {
		if value, known := one.source.effective[key]; known && value != otherwise[key] {
			wanted[key] = value
		}
	}
	if one.own[tiered] == "true" && wanted[tiered] != "true" {
		delete(wanted, tiered)
		delete(one.imported, tiered)
		r.note("Topic %s keeps %s=true: without it, its records in the bucket would be deleted.", one.Name, tiered)
	}
	capMinISR(wanted, one.Replicas)
	for _, key := range slices.Sorted(maps.Keys(operator)) {
		if value, set := wanted[key]; set && value != operator[key] {
			r.note("Topic %s gets %s=%s as in the source, in place of %s.", one.Name, key, value, operator[key])
		}
	}
	return wanted
}

// differs reports whether a config is set on the topic or differs from the built-in default.
func differs(config *kadm.Config) bool {
	if config.Value == nil || config.Source == kmsg.ConfigSourceDefaultConfig {
		return false
	}
	if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
		return true
	}
	for _, other := range config.Synonyms {
		if other.Source == kmsg.ConfigSourceDefaultConfig {
			return other.Value == nil || *other.Value != *config.Value
		}
	}
	return true
}

// leftOut is a config that the new cluster does not take.
type leftOut struct {
	Key    string   `json:"key"`
	Value  string   `json:"value"`
	Reason string   `json:"reason"`
	Topics []string `json:"topics"`
}

// dropUnsupported removes and returns the configs that the new cluster rejects. It uses validate-only
// requests.
func (c *cluster) dropUnsupported(
	ctx context.Context, configs map[string]map[string]string,
) ([]leftOut, error) {
	type pair struct{ key, value string }
	users := map[pair][]string{}
	for _, topic := range slices.Sorted(maps.Keys(configs)) {
		for key, value := range configs[topic] {
			users[pair{key, value}] = append(users[pair{key, value}], topic)
		}
	}
	var out []leftOut
	for one, topics := range users {
		reason, err := c.whyUnsupported(ctx, one.key, one.value)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.role, err)
		}
		if reason == "" {
			continue
		}
		out = append(out, leftOut{Key: one.key, Value: one.value, Reason: reason, Topics: topics})
		for _, topic := range topics {
			delete(configs[topic], one.key)
		}
	}
	slices.SortFunc(out, func(a, b leftOut) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value))
	})
	return out, nil
}

// whyUnsupported returns why topics of the cluster cannot have a config, or "" if they can.
func (c *cluster) whyUnsupported(ctx context.Context, key, value string) (string, error) {
	trial := trialName()
	answers, err := c.admin.ValidateCreateTopics(ctx, 1, 1, map[string]*string{key: &value}, trial)
	if err != nil {
		return "", err
	}
	// Other errors come back with the real topic, if they concern it.
	if answer := answers[trial]; errors.Is(answer.Err, kerr.InvalidConfig) {
		return cmp.Or(answer.ErrMessage, answer.Err.Error()), nil
	}
	if lacks, err := c.lacksRegistryFor(ctx, key, value); !lacks {
		return "", err
	}
	return "its schema registry is off", nil
}

// trialName returns the name of a topic that does not exist and is never created.
func trialName() string { return "chronik-import-trial-" + rand.Text() }

// capMinISR lowers min.insync.replicas to the replication factor, so that the topic remains writable.
func capMinISR(configs map[string]string, copies int) {
	if least, err := strconv.Atoi(configs[minISR]); err == nil && least > copies {
		configs[minISR] = strconv.Itoa(copies)
	}
}

func (c *cluster) alter(ctx context.Context, topic string, changes []kadm.AlterConfig) error {
	answers, err := c.admin.AlterTopicConfigs(ctx, changes, topic)
	for _, one := range answers {
		err = errors.Join(err, ops.Refused(one.Err, one.ErrMessage))
	}
	if err != nil {
		return fmt.Errorf("%s, configs of %s: %w", c.role, topic, err)
	}
	return nil
}
