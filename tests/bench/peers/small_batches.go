//go:build linux

package main

import (
	"context"
	"errors"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	coreMessages = "messages of the Raft cores"
	// coreKind is the kind of the actor that runs a Raft core.
	coreKind = "group"

	smallBatchPartitions = 1000
	smallBatchBytes      = 4 << 10
)

// smallBatchScenario measures what replicating a batch costs apart from its bytes.
var smallBatchScenario = scenario{
	name: "small-batches-rf3", on: threeNodes, withoutKafka: true,
	about: "one acks=all batch of 4 KiB in flight for each of 1,000 partitions",
	metrics: []metric{
		{figure: coreMessages, unit: "per batch"}, {figure: "broker CPU", unit: "µs/batch"},
		{figure: "throughput", unit: "MiB/s", higherIsBetter: true},
	},
	fixture: smallBatchFixture, run: runSmallBatches,
}

// smallBatchFixture creates the topic of all rounds, and pays for the first write to each partition.
func smallBatchFixture(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
	topic, kept := b.nextTopic(), s.keptBytes(ctx)
	if err := s.createTopic(ctx, topic, smallBatchPartitions); err != nil {
		return nil, err
	}
	b.reading[s.name] = topic
	_, err := s.sendSmallBatches(ctx, topic, b.duration/3)
	remove := func(ctx context.Context) error { return b.removeTopic(ctx, s, topic, smallBatchPartitions, kept) }
	return remove, errors.Join(err, b.settle(s))
}

func runSmallBatches(ctx context.Context, b *bench, s *system) (figures, error) {
	defer b.profileCPU(ctx, s)()
	before, err := s.handledBy(ctx, coreKind)
	if err != nil {
		return nil, err
	}
	var moved stats.Throughput
	var after uint64
	used, err := usageDuring(s.nodes, func() (_ time.Duration, err error) {
		if moved, err = s.sendSmallBatches(ctx, b.reading[s.name], b.duration); err == nil {
			after, err = s.handledBy(ctx, coreKind)
		}
		return 0, err
	})
	if err == nil && after <= before {
		err = errors.New("the Raft cores handled no messages, or were restarted")
	}
	batches := float64(moved.Batches)
	return figures{
		coreMessages: float64(after-before) / batches, "broker CPU": used.cpu.Seconds() * 1e6 / batches,
		"throughput": float64(moved.Bytes) / mib / moved.Seconds,
	}, err
}

func (s *system) sendSmallBatches(
	ctx context.Context, topic string, duration time.Duration,
) (moved stats.Throughput, err error) {
	err = runClient(ctx, &moved, s.client, "batches", "-broker", s.seeds(), "-topic", topic,
		"-partitions", smallBatchPartitions, "-batch", smallBatchBytes, "-for", duration)
	return moved, err
}

// handledBy returns how many messages the live actors of a kind have handled, on all nodes.
func (s *system) handledBy(ctx context.Context, kind string) (messages uint64, err error) {
	for _, address := range s.http {
		actors, err := actorsOf(ctx, address)
		if err != nil {
			return 0, err
		}
		for _, a := range actors {
			if a.kind == kind {
				messages += a.handled
			}
		}
	}
	return messages, nil
}
