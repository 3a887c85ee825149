package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()

	settings := config.Default()
	settings.DataDir = "hello-data"
	settings.Bind.Kafka, settings.Bind.Metrics = config.Off, config.Off
	node, err := broker.Start(ctx, broker.Options{Config: settings})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Stop(ctx)) }()

	client, err := node.Client(kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("greetings"))
	if err != nil {
		return err
	}
	defer client.Close()

	written := &kgo.Record{Topic: "greetings", Value: []byte("hello")}
	if err := client.ProduceSync(ctx, written).FirstErr(); err != nil {
		return err
	}
	for next := int64(0); next <= written.Offset; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, record := range fetches.Records() {
			fmt.Printf("%d %s\n", record.Offset, record.Value)
			next = record.Offset + 1
		}
	}
	return nil
}
