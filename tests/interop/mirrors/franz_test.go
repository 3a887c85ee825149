package mirrors

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franzVariable makes the test binary the client on franz-go. doc.go says what a client does and prints.
const franzVariable = "CHRONIK_MIRRORS_FRANZ"

// runFranz never returns.
func runFranz(bootstrap, name, rate string, topics []string) {
	go consumeWithFranz(bootstrap, name+"-classic", topics)
	go consumeWithFranz(bootstrap, name+"-consumer", topics, kgo.ServerSideBalancer())
	producer := newFranz(bootstrap, "producer", kgo.DefaultProduceTopic(name))
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // An error ends the input too.
		stop()
	}()
	perSecond, err := strconv.Atoi(rate)
	if err != nil {
		panic(err)
	}
	for i, began := 0, time.Now(); ctx.Err() == nil; i++ {
		value := fmt.Sprint(name, "-", i)
		producer.Produce(context.Background(), kgo.KeyStringRecord(value, value), func(r *kgo.Record, err error) {
			if err != nil {
				fmt.Println("failed", value, err)
				return
			}
			fmt.Println("acked producer", r.Topic, r.Partition, r.Offset, value)
		})
		if time.Since(began) < time.Duration(i)*time.Second/time.Duration(perSecond) {
			time.Sleep(20 * time.Millisecond)
		}
	}
	_ = producer.Flush(context.Background()) // fails only with its context
	fmt.Println("flushed")
	select {}
}

func consumeWithFranz(bootstrap, group string, topics []string, options ...kgo.Opt) {
	consumer := newFranz(bootstrap, group, append(options, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NoResetOffset()))...)
	for {
		fetches := consumer.PollFetches(context.Background())
		fetches.EachError(func(topic string, partition int32, err error) {
			// The client reports that it has lost its group, and joins again by itself.
			if _, rejoins := errors.AsType[*kgo.ErrGroupSession](err); !rejoins {
				fmt.Println("failed", group, topic, partition, err)
			}
		})
		fetches.EachRecord(func(r *kgo.Record) { fmt.Println("read", group, r.Topic, r.Partition, r.Offset, string(r.Value)) })
	}
}

func newFranz(bootstrap, who string, options ...kgo.Opt) *kgo.Client {
	logger := kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, func() string { return time.Now().Format("15:04:05.000 ") + who + " " })
	// A proxy whose target is down accepts connections and closes them. By default the client takes that for a missing TLS
	// setting, and fails the records that it has not sent yet.
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(bootstrap), kgo.WithLogger(logger), kgo.AlwaysRetryEOF())...)
	if err != nil {
		panic(err)
	}
	return client
}
