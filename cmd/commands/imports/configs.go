package imports

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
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

// topicConfigs are the configs of a topic in one cluster.
type topicConfigs struct {
	rules.Configs
	err error // Why the configs are unknown.
}

// configs describes the configs of topics. kadm would fail for all topics if the user may not describe one.
func (c *cluster) configs(ctx context.Context, names []string) map[string]topicConfigs {
	found := make(map[string]topicConfigs, len(names))
	if len(names) == 0 {
		return found
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.IncludeSynonyms = true
	for _, name := range names {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, name
		request.Resources = append(request.Resources, resource)
	}
	response, err := request.RequestWith(ctx, c.client)
	for _, name := range names {
		found[name] = topicConfigs{err: cmp.Or(err, errors.New("the answer lacks the topic"))}
	}
	if err != nil {
		return found
	}
	for _, topic := range response.Resources {
		err := ops.ErrorOf(topic.ErrorCode, topic.ErrorMessage)
		found[topic.ResourceName] = topicConfigs{rules.ConfigsOf(topic.Configs), err}
	}
	return found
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

// destination describes the copy to the rules about configs.
func (r *run) destination(topic *work) rules.Destination {
	return rules.Destination{
		Defaults: r.defaults, Own: topic.own, Copied: topic.imported, Replicas: topic.Replicas,
	}
}

// wantedConfigs returns the configs that the copy needs in order to treat records as the source does.
func (r *run) wantedConfigs(topic *work) map[string]string {
	here := r.destination(topic)
	wanted, operator := here.Wanted(topic.source.Configs), here.OperatorConfigs()
	if here.StaysTiered(topic.source.Configs) {
		delete(topic.imported, tiered)
		r.note("Topic %s keeps %s=true: without it, its records in the bucket would be deleted.",
			topic.Name, tiered)
	}
	for _, key := range slices.Sorted(maps.Keys(operator)) {
		if value, set := wanted[key]; set && value != operator[key] {
			r.note("Topic %s gets %s=%s as in the source, in place of %s.", topic.Name, key, value, operator[key])
		}
	}
	return wanted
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

// lacksRegistryFor reports whether a topic config turns on schema validation although the cluster's schema
// registry is off. A topic with that config would refuse the records of all producers.
func (c *cluster) lacksRegistryFor(ctx context.Context, key, value string) (bool, error) {
	if !kafkaconfig.SchemaValidationOf(map[string]string{key: value}).Enabled() {
		return false, nil
	}
	request := kmsg.NewPtrDescribeClusterRequest()
	admintag.Endpoint{}.AddTo(&request.UnknownTags)
	response, err := request.RequestWith(ctx, c.client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return false, fmt.Errorf("look for its schema registry: %w", err)
	}
	return admintag.FindRegistry(&response.UnknownTags) == "", nil
}

// trialName returns the name of a topic that does not exist and is never created. No tenant's prefix begins
// with an underscore.
func trialName() string { return "_chronik-import-trial-" + rand.Text() }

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

// translateConfigs rewrites the configs of the source's topics, and returns the topics of each translation.
func translateConfigs(all map[string]topicConfigs) map[rules.Translation][]string {
	topics := map[rules.Translation][]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, done := range all[name].Translate() {
			topics[done] = append(topics[done], name)
		}
	}
	return topics
}

// noteTranslations reports the translations that the copies get.
func (r *run) noteTranslations(translated map[rules.Translation][]string) {
	configs := map[string]map[string]string{}
	for _, topic := range r.Topics {
		configs[topic.Name] = topic.Configs
	}
	byText := func(a, b rules.Translation) int { return strings.Compare(a.From, b.From) }
	for _, done := range slices.SortedFunc(maps.Keys(translated), byText) {
		key, _, _ := strings.Cut(done.To, "=")
		names := rules.Filter(translated[done], func(name string) bool {
			_, set := configs[name][key]
			return set
		})
		if len(names) > 0 {
			r.note("The source's %s becomes %s for %s.", done.From, done.To, few(names))
		}
	}
}
