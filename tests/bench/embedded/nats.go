//go:build unix

package main

import (
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// ackEvery makes the JetStream consumer acknowledge in bulk, as a consumer group commits.
const ackEvery = 500

// startNATS runs JetStream with sync_interval=always, one stream, and in-process connections.
func startNATS(dir string, l *load) {
	node, err := server.NewServer(&server.Options{
		DontListen: true, NoSigs: true, JetStream: true, StoreDir: dir, SyncAlways: true,
	})
	check(err)
	if node.Start(); !node.ReadyForConnections(time.Minute) {
		check(errors.New("NATS did not start"))
	}
	connect := func() jetstream.JetStream {
		connection, err := nats.Connect("", nats.InProcessServer(node))
		check(err)
		client, err := jetstream.New(connection, jetstream.WithPublishAsyncMaxPending(len(l.values)+1))
		check(err)
		return client
	}
	ctx := context.Background()
	stream, err := connect().CreateStream(ctx, jetstream.StreamConfig{Name: topic})
	check(err)
	consumer, err := stream.CreateConsumer(ctx, jetstream.ConsumerConfig{
		Durable: "bench", AckPolicy: jetstream.AckAllPolicy, MaxAckPending: -1,
	})
	check(err)
	_, err = consumer.Consume(func(m jetstream.Msg) {
		if l.consume(m.Data()); l.received.Add(1)%ackEvery == 0 {
			check(m.Ack())
		}
	})
	check(err)
	go publish(connect(), l)
}

func publish(client jetstream.JetStream, l *load) {
	pending := make([]jetstream.PubAckFuture, len(l.values))
	for slot := 0; ; slot = (slot + 1) % len(pending) {
		if pending[slot] != nil {
			select {
			case <-pending[slot].Ok():
			case err := <-pending[slot].Err():
				check(err)
			}
		}
		_, value := l.record(slot)
		var err error
		pending[slot], err = client.PublishAsync(topic, value)
		check(err)
	}
}
