package records

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

func TestAConsumerUnpacksAFetchInPartsAndSkipsNoRecord(t *testing.T) {
	const batches, valueBytes = 20, 16 << 20
	for name, consume := range map[string]kgo.Opt{"follow": kgo.ClientID("any"), "group": kgo.ConsumerGroup("g")} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, b := bounded(t), chroniktest.Start(t, chroniktest.Topics(1, "orders"))
				producer := b.Client(t, kgo.ProducerBatchCompression(kgo.ZstdCompression()),
					kgo.ProducerBatchMaxBytes(2*valueBytes))
				value := bytes.Repeat([]byte("x"), valueBytes)
				for range batches {
					if err := producer.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: value}).FirstErr(); err != nil {
						t.Fatal(err)
					}
				}
				connect := func(options ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, options...), nil }
				world := session.World{Context: ctx, Stdout: io.Discard, Stderr: io.Discard, Connect: connect}
				consumer, err := newPoller(session.New(world, new(session.Flags)), new(source), consume,
					kgo.ConsumeTopics("orders"))
				for next := int64(0); next < batches && err == nil; {
					var records []*kgo.Record
					if records, err = consumer.poll(ctx, pollTimeout); len(records) > maxUnpolledBytes/valueBytes+1 {
						t.Fatalf("got %d records of %d bytes at once", len(records), valueBytes)
					}
					for _, record := range records {
						if next++; record.Offset != next-1 || !bytes.Equal(record.Value, value) {
							err = fmt.Errorf("got offset %d with %d bytes, want %d", record.Offset, len(record.Value), next-1)
						}
					}
				}
				if err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}
