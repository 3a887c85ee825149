package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// description is what a cluster reports about everything that it stores, with one line for each thing. The files
// in testdata hold this text, so the format of a line can never change, and a new kind of line may appear only
// for things that the older directories do not have.
type description struct {
	strings.Builder
	endpoint endpoint
	client   *kgo.Client
	// restored leaves out what a restored cluster makes anew: its id and its internal topics.
	restored bool

	topics  []kmsg.MetadataResponseTopic
	members []member // of all groups
}

func (d *description) line(format string, values ...any) { fmt.Fprintf(d, format+"\n", values...) }

// sorted adds lines whose order the protocol leaves open.
func (d *description) sorted(lines []string) {
	slices.Sort(lines)
	for _, line := range lines {
		d.line("%s", line)
	}
}

// describe asks a cluster for everything, with a new client. It fails while a partition has no leader or a replica
// is out of sync, and the caller asks again then.
func describe(ctx context.Context, at endpoint, restored bool) (d *description, err error) {
	d = &description{endpoint: at, restored: restored}
	if d.client, err = at.connect(); err != nil {
		return d, err
	}
	defer d.client.Close()
	for _, add := range []func(context.Context) error{
		d.addTopics, d.addConfigs, d.addRecords, d.addGroups, d.addTransactions, d.addACLs, d.addQuotas, d.addUsers,
		d.addRoles, d.addSchemas,
	} {
		if err := add(ctx); err != nil {
			return d, err
		}
	}
	return d, nil
}

func (d *description) addTopics(ctx context.Context) error {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = nil // all of them
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	d.topics = answer.Topics
	slices.SortFunc(d.topics, func(x, y kmsg.MetadataResponseTopic) int {
		return strings.Compare(*x.Topic, *y.Topic)
	})
	if d.restored {
		d.topics = slices.DeleteFunc(d.topics, func(t kmsg.MetadataResponseTopic) bool { return t.IsInternal })
	} else {
		d.line("cluster %s", *answer.ClusterID)
	}
	for _, topic := range d.topics {
		d.line("topic %s %x", *topic.Topic, topic.TopicID)
		slices.SortFunc(topic.Partitions, func(x, y kmsg.MetadataResponseTopicPartition) int {
			return int(x.Partition - y.Partition)
		})
		for _, p := range topic.Partitions {
			if p.Leader < 0 || len(p.ISR) != len(p.Replicas) {
				return fmt.Errorf("%s-%d: leader %d, in sync %d of %d: %w", *topic.Topic, p.Partition, p.Leader, p.ISR,
					p.Replicas, kerr.ErrorForCode(p.ErrorCode))
			}
			d.line("  partition %d replicas %d", p.Partition, p.Replicas)
		}
	}
	return nil
}

// dynamic are the sources of configs that somebody has set at run time.
var dynamic = []kmsg.ConfigSource{
	kmsg.ConfigSourceDynamicTopicConfig, kmsg.ConfigSourceDynamicBrokerConfig,
	kmsg.ConfigSourceDynamicDefaultBrokerConfig, kmsg.ConfigSourceClientMetricsConfig,
	kmsg.ConfigSourceGroupConfig,
}

func (d *description) addConfigs(ctx context.Context) error {
	for _, topic := range d.topics {
		if err := d.addConfigsOf(ctx, kmsg.ConfigResourceTypeTopic, *topic.Topic); err != nil {
			return err
		}
	}
	return errors.Join(d.addConfigsOf(ctx, kmsg.ConfigResourceTypeBroker, ""),
		d.addConfigsOf(ctx, kmsg.ConfigResourceTypeClientMetrics, metricsSubscription))
}

func (d *description) addConfigsOf(ctx context.Context, kind kmsg.ConfigResourceType, name string) error {
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kind, name
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = append(request.Resources, resource)
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(answer.Resources[0].ErrorCode); err != nil {
		return fmt.Errorf("configs of %q: %w", name, err)
	}
	for _, config := range answer.Resources[0].Configs {
		// Like Kafka, a node reports the cluster's min.insync.replicas as dynamic though nobody has set it.
		untouched := config.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig &&
			config.Name == "min.insync.replicas"
		isSet := slices.Contains(dynamic, config.Source) || kind == kmsg.ConfigResourceTypeTopic &&
			kafkaconfig.IsStoredOnTopic(config.Name, kafkaconfig.Source(config.Source))
		// A restore adds the gap before new schema ids, which resumeSchemas checks.
		if isSet && !untouched && config.Name != "schema.registry.id.gaps" {
			d.line("config of %q: %s=%s", name, config.Name, *config.Value)
		}
	}
	return nil
}

func (d *description) addTransactions(ctx context.Context) error {
	var lines []string
	for _, shard := range d.client.RequestSharded(ctx, kmsg.NewPtrListTransactionsRequest()) {
		if shard.Err != nil {
			return shard.Err
		}
		answer := shard.Resp.(*kmsg.ListTransactionsResponse)
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return fmt.Errorf("list transactions: %w", err)
		}
		for _, one := range answer.TransactionStates {
			lines = append(lines, fmt.Sprintf("transaction %s of %d: %s", one.TransactionalID, one.ProducerID,
				one.TransactionState))
		}
	}
	d.sorted(lines)
	return nil
}
