//go:build linux

package main

import (
	"context"
	"iter"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/protocol/job"
	"github.com/chronik-go/chronik/tests/bench/jobs"
)

// workQueue is a queue whose group has the name of its topic. Its clients have franz-go's default settings.
type workQueue struct{ task }

func queue(t task) (any, error) { return t.jobs.Run(workQueue{t}) }

func (q workQueue) Add(ctx context.Context, all iter.Seq[jobs.Job]) error {
	client, err := q.client(kgo.DefaultProduceTopic(q.topic))
	if err != nil {
		return err
	}
	defer client.Close()
	produced := kgo.AbortingFirstErrPromise(client)
	for one := range all {
		r := &kgo.Record{Key: one.Key, Value: one.Value}
		if !one.Due.IsZero() {
			millis := strconv.AppendInt(nil, one.Due.UnixMilli(), 10)
			r.Headers = []kgo.RecordHeader{{Key: job.DeliverAt, Value: millis}}
		}
		client.Produce(ctx, r, produced.Promise())
	}
	return produced.Err()
}

func (q workQueue) Work(ctx context.Context, do func([]byte)) error {
	client, err := q.client(kgo.ShareGroup(q.topic), kgo.ConsumeTopics(q.topic))
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for r := range fetches.RecordsAll() {
			do(r.Value)
			r.Ack(kgo.AckAccept)
		}
	}
}
