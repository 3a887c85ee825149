//go:build unix

package main

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

const topic = "orders"

func startNode(dir string) (root *actor.RootContext, kafka *actor.PID, address string) {
	settings := config.Default()
	settings.DataDir, settings.Bind.Kafka, settings.Bind.Metrics = dir, "127.0.0.1:0", config.Off
	settings.Groups.InitialRebalanceDelay = 0
	root = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	})).Root
	kafka = root.Spawn(broker.Props(settings, broker.WithTopic(topic, partitions)))
	return root, kafka, await(root, kafka).Kafka.String()
}

func await(root *actor.RootContext, who *actor.PID) broker.Ready {
	reply, err := root.RequestFuture(who, broker.Await{}, time.Minute).Result()
	check(err)
	check(reply.(broker.Ready).Err)
	return reply.(broker.Ready)
}

func startActors(dir string, l *load) {
	root, kafka, _ := startNode(dir)
	child := actor.PropsFromFunc(func(c actor.Context) {
		if batch, is := c.Message().(broker.Batch); is {
			for i := range batch.Records {
				l.consume(batch.Records[i].Value)
			}
			l.received.Add(int64(len(batch.Records)))
			c.Respond(batch.Done())
		}
	})
	await(root, root.Spawn(broker.Group(kafka, broker.GroupOptions{
		Name: "bench", Topics: []string{topic}, Child: func(broker.Partition) *actor.Props { return child },
	})))
	send := func(c actor.Context, slot int) {
		key, value := l.record(slot)
		c.Request(kafka, broker.Send{Topic: topic, Key: key, Value: value, Token: uint64(slot)})
	}
	root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *actor.Started:
			for slot := range l.values {
				send(c, slot)
			}
		case broker.Sent:
			check(m.Err)
			send(c, int(m.Token))
		}
	}))
}

func startFranz(dir string, l *load) { startFranzWith(dir, l) }

// startTunedFranz turns off the linger and the compression, as the actors have them.
func startTunedFranz(dir string, l *load) {
	startFranzWith(dir, l, kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
}

// startFranzWith uses plain goroutines, so franz-go does not pay for messages between actors.
func startFranzWith(dir string, l *load, options ...kgo.Opt) {
	_, _, address := startNode(dir)
	ctx, assigned := context.Background(), make(chan struct{})
	once := sync.OnceFunc(func() { close(assigned) })
	consumer, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumerGroup("bench"), kgo.ConsumeTopics(topic),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { once() }))
	check(err)
	go func() {
		for {
			fetches := consumer.PollFetches(ctx)
			check(fetches.Err())
			fetches.EachRecord(func(r *kgo.Record) { l.consume(r.Value) })
			l.received.Add(int64(fetches.NumRecords()))
		}
	}()
	<-assigned
	producer, err := kgo.NewClient(append(options, kgo.SeedBrokers(address))...)
	check(err)
	free := make(chan int, len(l.values))
	promises := make([]func(*kgo.Record, error), len(l.values))
	for slot := range l.values {
		free <- slot
		promises[slot] = func(_ *kgo.Record, err error) {
			check(err)
			free <- slot
		}
	}
	go func() {
		for slot := range free {
			key, value := l.record(slot)
			producer.Produce(ctx, &kgo.Record{Topic: topic, Key: key, Value: value}, promises[slot])
		}
	}()
}
