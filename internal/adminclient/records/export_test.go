package records

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// WriteAll runs a producer for the tests that start a broker. They are outside this package, which the broker
// imports through its console.
func WriteAll(ctx context.Context, connect func(...kgo.Opt) *kgo.Client, topic string, next func() (*kgo.Record, error),
) (count int64, throttledUntil time.Time, err error) {
	throttle, refusals := new(throttle), new(refusals)
	alive, giveUp := context.WithCancel(ctx)
	p := &producer{
		client: connect(kgo.DefaultProduceTopic(topic), kgo.WithHooks(throttle), refusals.watch(connect()), kgo.RecordDeliveryTimeout(0),
			kgo.ProducerBatchCompression(kgo.NoCompression())),
		alive: alive, giveUp: giveUp, throttle: throttle, refusals: refusals, to: &target{topic: topic, maxMessageBytes: maxRecordBytes, retention: -1}, failed: make(chan struct{}), written: map[int32]*span{},
	}
	err = p.writeAll(ctx, next)
	return p.count, throttle.until(), err
}
