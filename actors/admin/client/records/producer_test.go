package records

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

// A user whose quota lets a batch through in minutes only is waited for.
func TestAWriteWaitsForItsQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		t.Cleanup(cancel)
		b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
		limit := kadm.AlterClientQuotaEntry{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id"}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 5000}},
		}
		answers, err := kadm.NewClient(b.Client(t)).AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{limit})
		if err != nil || len(answers) != 1 || answers[0].Err != nil {
			t.Fatal(answers, err)
		}
		throttle := new(throttle)
		alive, giveUp := context.WithCancel(ctx)
		p := &producer{
			client: b.Client(t, kgo.DefaultProduceTopic("orders"), kgo.WithHooks(throttle), kgo.RecordDeliveryTimeout(0),
				kgo.ProducerBatchCompression(kgo.NoCompression())),
			alive: alive, giveUp: giveUp, throttle: throttle, topic: "orders", failed: make(chan struct{}), written: map[int32]*span{},
		}
		left := 3
		err = p.writeAll(ctx, func() (*kgo.Record, error) {
			if left == 0 {
				return nil, io.EOF
			}
			left--
			return &kgo.Record{Value: make([]byte, 900_000)}, nil
		})
		if err != nil || p.count != 3 {
			t.Errorf("got %v after %d records, want all 3", err, p.count)
		}
		time.Sleep(time.Until(throttle.until())) // the broker looks at the connection again, and sees it closed
	})
}
