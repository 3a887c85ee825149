//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// waitTimeout bounds every wait for a broker that is not measured.
	waitTimeout = 2 * time.Minute
	// pollInterval is the pause between two attempts of an operation that is not measured.
	pollInterval = 20 * time.Millisecond
)

// system is a broker under test, with its nodes. Two systems can share nodes and differ in topic configs.
type system struct {
	name     string
	nodes    []*process
	addrs    []string
	tlsAddrs []string          // the same with TLS
	http     []string          // of Chronik's admin API and metrics
	ca       string            // the certificate to trust; clients use TLS then
	client   string            // the program that puts load on it
	configs  map[string]string // of each topic
	replicas int
	isNATS   bool // speaks another protocol than Kafka's; its client makes the topics too
	// removeFixture is set while the nodes have the fixture of a scenario.
	removeFixture cleanupFunc
}

// maker prepares nodes with fresh data and does not start them.
type maker func(ctx context.Context, b *bench, nodes int) ([]*system, error)

// makers in the order in which systems take turns.
var makers = []struct {
	names []string
	make  maker
}{
	{[]string{chronikName}, makeChronik},
	{[]string{beforeName}, makeBefore},
	{[]string{"kafka", "kafka-flush"}, makeKafka},
	{[]string{natsName}, func(ctx context.Context, b *bench, nodes int) ([]*system, error) {
		return makeNATS(ctx, b, nodes, natsName, "2m")
	}},
	{[]string{"nats-always"}, func(ctx context.Context, b *bench, nodes int) ([]*system, error) {
		return makeNATS(ctx, b, nodes, "nats-always", "always")
	}},
	{[]string{"floor"}, makeFloor},
}

func makerOf(name string) maker {
	for _, one := range makers {
		if slices.Contains(one.names, name) {
			return one.make
		}
	}
	panic("BUG: nobody makes " + name)
}

// folder creates a directory for the data and the log of a node.
func (b *bench) folder(name string) (string, error) { return os.MkdirTemp(b.data, name+"-") }

func (s *system) seeds() string { return strings.Join(s.addrs, ",") }

// connectArgs returns the load program's flags for connecting to s.
func (s *system) connectArgs() []any {
	if s.ca != "" {
		return []any{"-broker", strings.Join(s.tlsAddrs, ","), "-ca", s.ca}
	}
	return []any{"-broker", s.seeds()}
}

// isChronik reports whether s is a build of Chronik, and so has its settings, metrics and admin API.
func (s *system) isChronik() bool { return len(s.http) > 0 }

// sameNodes reports whether s and other are the same processes.
func (s *system) sameNodes(other *system) bool { return s.nodes[0] == other.nodes[0] }

func (s *system) start() error {
	for _, node := range s.nodes {
		if node.command != nil {
			continue // it belongs to another system too
		}
		if err := node.start(); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

// destroy kills the nodes and frees their disk.
func (s *system) destroy() error {
	var errs []error
	for _, node := range s.nodes {
		node.kill()
		errs = append(errs, os.RemoveAll(filepath.Dir(node.log)))
	}
	return errors.Join(errs...)
}

// retry calls f until it succeeds, for waitTimeout at most.
func retry(ctx context.Context, what string, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		err := f(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", what, err)
		}
	}
}

// request runs one request against a system that speaks Kafka's protocol.
func request[R kmsg.Response](ctx context.Context, s *system, r kmsg.Request) (R, error) {
	var none R
	client, err := kgo.NewClient(kgo.SeedBrokers(s.addrs...), kgo.RetryTimeout(waitTimeout),
		kgo.MetadataMinAge(pollInterval))
	if err != nil {
		return none, err
	}
	defer client.Close()
	response, err := client.Request(ctx, r)
	if err != nil {
		return none, err
	}
	return response.(R), nil
}

// maxCreated is how many partitions are asked for at once: Kafka's controller takes up to 10,000 records in
// one change, one for the topic itself.
const maxCreated = 5000

// createTopic makes a topic and returns when all its replicas are in sync.
func (s *system) createTopic(ctx context.Context, name string, partitions int) error {
	if s.isNATS {
		return retry(ctx, "create "+name, func(ctx context.Context) error {
			return runClient(ctx, nil, s.client, "create", "-broker", s.seeds(), "-topic", name,
				"-replicas", s.replicas)
		})
	}
	r := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.ReplicationFactor = name, int16(s.replicas)
	topic.NumPartitions = int32(min(partitions, maxCreated))
	for key, value := range s.configs {
		config := kmsg.NewCreateTopicsRequestTopicConfig()
		config.Name, config.Value = key, &value
		topic.Configs = append(topic.Configs, config)
	}
	r.Topics, r.TimeoutMillis = append(r.Topics, topic), int32(waitTimeout/time.Millisecond)
	err := retry(ctx, fmt.Sprintf("%s: create %s", s.name, name), func(ctx context.Context) error {
		created, err := request[*kmsg.CreateTopicsResponse](ctx, s, r)
		const exists = 36
		if err == nil && created.Topics[0].ErrorCode != 0 && created.Topics[0].ErrorCode != exists {
			err = fmt.Errorf("error code %d", created.Topics[0].ErrorCode)
		}
		return err
	})
	if err != nil {
		return err
	}
	for made := maxCreated; made < partitions; {
		made = min(made+maxCreated, partitions)
		if err := s.grow(ctx, name, made); err != nil {
			return err
		}
	}
	return s.awaitReplicas(ctx, name, partitions)
}

// grow gives a topic more partitions.
func (s *system) grow(ctx context.Context, name string, partitions int) error {
	r := kmsg.NewPtrCreatePartitionsRequest()
	topic := kmsg.NewCreatePartitionsRequestTopic()
	topic.Topic, topic.Count = name, int32(partitions)
	r.Topics, r.TimeoutMillis = append(r.Topics, topic), int32(waitTimeout/time.Millisecond)
	what := fmt.Sprintf("%s: %d partitions of %s", s.name, partitions, name)
	return retry(ctx, what, func(ctx context.Context) error {
		grown, err := request[*kmsg.CreatePartitionsResponse](ctx, s, r)
		const already = 37 // INVALID_PARTITIONS: an earlier attempt succeeded
		if err == nil && grown.Topics[0].ErrorCode != 0 && grown.Topics[0].ErrorCode != already {
			err = fmt.Errorf("error code %d", grown.Topics[0].ErrorCode)
		}
		return err
	})
}

func (s *system) deleteTopic(ctx context.Context, name string) error {
	if s.isNATS {
		return runClient(ctx, nil, s.client, "delete", "-broker", s.seeds(), "-topic", name)
	}
	r := kmsg.NewPtrDeleteTopicsRequest()
	topic := kmsg.NewDeleteTopicsRequestTopic()
	topic.Topic = &name
	r.TopicNames, r.Topics, r.TimeoutMillis = []string{name}, append(r.Topics, topic), 60_000
	deleted, err := request[*kmsg.DeleteTopicsResponse](ctx, s, r)
	if err == nil && deleted.Topics[0].ErrorCode != 0 {
		err = fmt.Errorf("error code %d", deleted.Topics[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("%s: delete %s: %w", s.name, name, err)
	}
	return nil
}

// describe returns the partitions of a topic.
func (s *system) describe(ctx context.Context, topic string) (
	*kmsg.MetadataResponse, []kmsg.MetadataResponseTopicPartition, error,
) {
	r := kmsg.NewPtrMetadataRequest()
	asked := kmsg.NewMetadataRequestTopic()
	asked.Topic = &topic
	r.Topics = append(r.Topics, asked)
	metadata, err := request[*kmsg.MetadataResponse](ctx, s, r)
	if err != nil {
		return nil, nil, err
	}
	return metadata, metadata.Topics[0].Partitions, nil
}

// awaitReplicas waits until each partition of topic has a leader and a full ISR.
func (s *system) awaitReplicas(ctx context.Context, topic string, partitions int) error {
	return retry(ctx, fmt.Sprintf("%s: replicas of %s", s.name, topic), func(ctx context.Context) error {
		_, all, err := s.describe(ctx, topic)
		if err != nil {
			return err
		}
		ready := 0
		for _, p := range all {
			if p.ErrorCode == 0 && p.Leader >= 0 && len(p.ISR) == s.replicas {
				ready++
			}
		}
		if ready < partitions {
			return fmt.Errorf("%d of %d partitions are complete", ready, partitions)
		}
		return nil
	})
}

// leader returns the index in s.nodes of the leader of partition 0 of topic.
func (s *system) leader(ctx context.Context, topic string) (int, error) {
	if s.isNATS {
		return 0, nil
	}
	metadata, all, err := s.describe(ctx, topic)
	if err != nil {
		return 0, err
	}
	for _, broker := range metadata.Brokers {
		for i, addr := range s.addrs {
			leads := len(all) > 0 && broker.NodeID == all[0].Leader
			if leads && strings.HasSuffix(addr, fmt.Sprint(":", broker.Port)) {
				return i, nil
			}
		}
	}
	return 0, fmt.Errorf("%s: partition 0 of %s has no leader", s.name, topic)
}
