//go:build linux

package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/bench"
)

// shares creates share groups that nobody uses, one after the other.
func shares(t task) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	client, err := t.client()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	for i := range t.groups {
		err := createShareGroup(ctx, client, fmt.Sprintf("%s-%d", t.topic, i), t.topic, t.partitions)
		if err != nil {
			return nil, fmt.Errorf("share group %d: %w", i, err)
		}
	}
	return bench.IdleCount{}, nil
}

// createShareGroup creates a share group at the start of a topic. It retries while the coordinator loads.
func createShareGroup(ctx context.Context, client *kgo.Client, group, topic string, partitions int) error {
	r := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	r.GroupID = group
	asked := kmsg.NewAlterShareGroupOffsetsRequestTopic()
	asked.Topic = topic
	for p := range partitions {
		partition := kmsg.NewAlterShareGroupOffsetsRequestTopicPartition()
		partition.Partition = int32(p)
		asked.Partitions = append(asked.Partitions, partition)
	}
	r.Topics = append(r.Topics, asked)
	look := time.NewTicker(pollInterval)
	defer look.Stop()
	for {
		err := altered(ctx, client, r)
		if err == nil || !kerr.IsRetriable(err) {
			return err
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			return err
		}
	}
}

func altered(ctx context.Context, client *kgo.Client, r *kmsg.AlterShareGroupOffsetsRequest) error {
	altered, err := r.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	code := altered.ErrorCode
	for _, one := range altered.Topics {
		for _, partition := range one.Partitions {
			code = max(code, partition.ErrorCode)
		}
	}
	return kerr.ErrorForCode(code)
}
