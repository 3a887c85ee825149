package main

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/chronik-go/chronik/tests/bench/jobs"
)

// workQueue is a work-queue stream with a pull consumer of the same name, and otherwise the default settings.
type workQueue struct{ task }

func queue(t task) (any, error) {
	q := workQueue{t}
	if err := q.create(context.Background()); err != nil {
		return nil, err
	}
	return t.jobs.Run(q)
}

// ready returns the subject from which the workers get their jobs.
func (q workQueue) ready() string { return q.topic + ".ready" }

func (q workQueue) open(options ...jetstream.JetStreamOpt) (jetstream.JetStream, error) {
	conn, _, err := q.connect(1)
	if err != nil {
		return nil, err
	}
	js, err := jetstream.New(conn, options...)
	if err != nil {
		conn.Close()
	}
	return js, err
}

func (q workQueue) create(ctx context.Context) error {
	js, err := q.open()
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	stream, err := js.CreateStream(ctx, jetstream.StreamConfig{
		Name: q.topic, Subjects: []string{q.topic + ".>"}, Retention: jetstream.WorkQueuePolicy,
		AllowMsgSchedules: q.jobs.Waiting > 0,
	})
	if err != nil {
		return err
	}
	_, err = stream.CreateConsumer(ctx, jetstream.ConsumerConfig{
		Durable: q.topic, FilterSubject: q.ready(), AckPolicy: jetstream.AckExplicitPolicy,
	})
	return err
}

func (q workQueue) Add(ctx context.Context, all iter.Seq[jobs.Job]) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	js, err := q.open(jetstream.WithPublishAsyncTimeout(patience),
		jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { fail(err) }))
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	sent := 0
	for job := range all {
		m := &nats.Msg{Subject: q.ready(), Data: job.Value}
		if sent++; !job.Due.IsZero() {
			// A subject holds only one schedule. WithScheduleAt would round the time down to a second.
			m.Subject, m.Header = q.topic+".waiting."+strconv.Itoa(sent), nats.Header{
				jetstream.ScheduleHeader:       {"@at " + job.Due.UTC().Format(time.RFC3339Nano)},
				jetstream.ScheduleTargetHeader: {q.ready()},
			}
		}
		if _, err := js.PublishMsgAsync(m, jetstream.WithStallWait(patience)); err != nil {
			return fmt.Errorf("publish: %w", err)
		}
	}
	select {
	case <-js.PublishAsyncComplete():
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

func (q workQueue) Work(ctx context.Context, do func([]byte)) error {
	js, err := q.open()
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	consumer, err := js.Consumer(ctx, q.topic, q.topic)
	if err != nil {
		return err
	}
	messages, err := consumer.Messages()
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, messages.Stop)()
	for {
		m, err := messages.Next()
		if err != nil {
			return err
		}
		do(m.Data())
		if err := m.Ack(); err != nil {
			return err
		}
	}
}
