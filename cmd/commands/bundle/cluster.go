package bundle

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/redact"
)

// clusterParts returns the parts that use the Kafka protocol. If unreached is set, each part fails with it.
func clusterParts(client *kadm.Client, unreached error) []part {
	asked := func(name string, get func(context.Context, *kadm.Client) (any, error)) part {
		return part{"cluster/" + name, func(ctx context.Context) ([]byte, error) {
			if unreached != nil {
				return nil, unreached
			}
			answer, err := get(ctx, client)
			if answer == nil {
				return nil, err
			}
			text, encoding := json.MarshalIndent(answer, "", "  ")
			return text, errors.Join(err, encoding)
		}}
	}
	return []part{
		asked("brokers.json", brokers), asked("topics.json", topics), asked("groups.json", groups),
		asked("topic-configs.json", topicConfigs), asked("broker-configs.json", brokerConfigs),
	}
}

// transactionsPart returns the part with the open and hanging transactions.
func transactionsPart(client *kgo.Client, unreached error) part {
	return part{"cluster/transactions.json", func(ctx context.Context) ([]byte, error) {
		s := &ops.Session{Context: ctx, Client: func(...kgo.Opt) (*kgo.Client, error) { return client, unreached }}
		found, err := new(transactions.List).Result(s)
		if err != nil {
			return nil, err
		}
		text, err := json.MarshalIndent(found.Transactions, "", "  ")
		return text, errors.Join(found.Incomplete, err)
	}}
}

func brokers(ctx context.Context, client *kadm.Client) (any, error) {
	found, err := client.BrokerMetadata(ctx)
	if err != nil {
		return nil, err
	}
	type broker struct {
		ID       int32   `json:"id"`
		Host     string  `json:"host"`
		Port     int32   `json:"port"`
		Rack     *string `json:"rack,omitempty"`
		Versions string  `json:"versions"` // the Kafka version, guessed from ApiVersions
	}
	answer := struct {
		Cluster    string   `json:"cluster_id"`
		Controller int32    `json:"controller"`
		Brokers    []broker `json:"brokers"`
	}{Cluster: found.Cluster, Controller: found.Controller}
	versions, err := client.ApiVersions(ctx)
	for _, one := range found.Brokers {
		known := versions[one.NodeID]
		guess := ""
		if known.Err == nil && known.Raw() != nil {
			guess = known.VersionGuess()
		}
		answer.Brokers = append(answer.Brokers, broker{one.NodeID, one.Host, one.Port, one.Rack, guess})
	}
	return answer, err
}

func topics(ctx context.Context, client *kadm.Client) (any, error) {
	found, err := client.ListTopicsWithInternal(ctx)
	if err != nil {
		return nil, err
	}
	starts, missingStarts := client.ListStartOffsets(ctx, found.Names()...)
	ends, missingEnds := client.ListEndOffsets(ctx, found.Names()...)
	type partition struct {
		Partition int32   `json:"partition"`
		Leader    int32   `json:"leader"`
		Replicas  []int32 `json:"replicas"`
		InSync    []int32 `json:"in_sync"`
		Start     int64   `json:"start"`
		End       int64   `json:"end"`
	}
	type topic struct {
		Name       string      `json:"name"`
		Partitions []partition `json:"partitions"`
	}
	answer := []topic{}
	for _, one := range found.Sorted() {
		shown := topic{Name: one.Topic}
		for _, p := range one.Partitions.Sorted() {
			start, _ := starts.Lookup(one.Topic, p.Partition)
			end, _ := ends.Lookup(one.Topic, p.Partition)
			shown.Partitions = append(shown.Partitions, partition{
				p.Partition, p.Leader, p.Replicas, p.ISR, start.Offset, end.Offset,
			})
		}
		answer = append(answer, shown)
	}
	return answer, errors.Join(missingStarts, missingEnds)
}

func groups(ctx context.Context, client *kadm.Client) (any, error) {
	listed, err := client.ListGroups(ctx)
	type group struct {
		Name        string                     `json:"name"`
		State       string                     `json:"state"`
		Coordinator int32                      `json:"coordinator"`
		Positions   map[string]map[int32]int64 `json:"positions"` // by topic and partition
	}
	answer := []group{}
	positions := client.FetchManyOffsets(ctx, listed.Groups()...)
	for _, one := range listed.Sorted() {
		shown := group{one.Group, one.State, one.Coordinator, make(map[string]map[int32]int64)}
		err = errors.Join(err, positions[one.Group].Err)
		positions[one.Group].Fetched.Each(func(o kadm.OffsetResponse) {
			if shown.Positions[o.Topic] == nil {
				shown.Positions[o.Topic] = make(map[int32]int64)
			}
			shown.Positions[o.Topic][o.Partition] = o.At
		})
		answer = append(answer, shown)
	}
	return answer, err
}

func topicConfigs(ctx context.Context, client *kadm.Client) (any, error) {
	found, err := client.ListTopicsWithInternal(ctx)
	if err != nil {
		return nil, err
	}
	configs, err := client.DescribeTopicConfigs(ctx, found.Names()...)
	return changed(configs, func(config kadm.Config) bool {
		return kafkaconfig.IsStoredOnTopic(config.Key, kafkaconfig.Source(config.Source))
	}), err
}

func brokerConfigs(ctx context.Context, client *kadm.Client) (any, error) {
	found, err := client.ListBrokers(ctx)
	if err != nil {
		return nil, err
	}
	configs, err := client.DescribeBrokerConfigs(ctx, found.NodeIDs()...)
	sources := []kmsg.ConfigSource{
		kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig,
		kmsg.ConfigSourceStaticBrokerConfig,
	}
	isSet := func(config kadm.Config) bool { return slices.Contains(sources, config.Source) }
	return changed(configs, isSet), err
}

// changed returns the configs that differ from their defaults, by the name of what has them. Values that the
// cluster calls sensitive are left out even if it sends them.
func changed(all kadm.ResourceConfigs, isSet func(kadm.Config) bool) map[string]map[string]string {
	shown := make(map[string]map[string]string)
	for _, resource := range all {
		shown[resource.Name] = make(map[string]string)
		for _, one := range resource.Configs {
			value := redact.URL(one.MaybeValue())
			if one.Sensitive {
				value = redact.Placeholder
			}
			if isSet(one) {
				shown[resource.Name][one.Key] = value
			}
		}
	}
	return shown
}
