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

func TestAConsumerUnpacksAFetchInPartsAndStarvesNoPartition(t *testing.T) {
	const batches, valueBytes = 36, 16 << 20
	for name, consume := range map[string]kgo.Opt{"follow": kgo.ClientID("any"), "group": kgo.ConsumerGroup("g")} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, b := bounded(t), chroniktest.Start(t, chroniktest.Topics(2, "orders"))
				producer := b.Client(t, kgo.ProducerBatchCompression(kgo.ZstdCompression()),
					kgo.ProducerBatchMaxBytes(2*valueBytes), kgo.RecordPartitioner(kgo.ManualPartitioner()))
				value := bytes.Repeat([]byte("x"), valueBytes)
				for i := range int32(2 * batches) {
					record := &kgo.Record{Topic: "orders", Partition: i % 2, Value: value}
					if err := producer.ProduceSync(ctx, record).FirstErr(); err != nil {
						t.Fatal(err)
					}
				}
				connect := func(options ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, options...), nil }
				world := session.World{Context: ctx, Stdout: io.Discard, Stderr: io.Discard, Connect: connect}
				consumer, err := newPoller(session.New(world, new(session.Flags)), new(source), consume,
					kgo.ConsumeTopics("orders"))
				for next := [2]int64{}; next[0]+next[1] < 2*batches && err == nil; {
					var records []*kgo.Record
					if records, err = consumer.poll(ctx, pollTimeout); len(records) > maxUnpolledBytes/valueBytes+1 {
						t.Fatalf("got %d records of %d bytes at once", len(records), valueBytes)
					}
					for _, record := range records {
						own, other := &next[record.Partition], next[1-record.Partition]
						if *own++; record.Offset != *own-1 || !bytes.Equal(record.Value, value) {
							err = fmt.Errorf("got offset %d with %d bytes, want %d", record.Offset, len(record.Value), *own-1)
						} else if *own == batches && other == 0 {
							err = fmt.Errorf("partition %d is read to its end before the other gets a turn", record.Partition)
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
