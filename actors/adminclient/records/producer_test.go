package records_test

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/records"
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
		connect := func(options ...kgo.Opt) *kgo.Client { return b.Client(t, options...) }
		left := 3
		count, until, err := records.WriteAll(ctx, connect, "orders", func() (*kgo.Record, error) {
			if left == 0 {
				return nil, io.EOF
			}
			left--
			return &kgo.Record{Value: make([]byte, 900_000)}, nil
		})
		if err != nil || count != 3 {
			t.Errorf("got %v after %d records, want all 3", err, count)
		}
		time.Sleep(time.Until(until)) // the broker looks at the connection again, and sees it closed
	})
}

func TestAPanicWhileReadingFailsTheWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t)
		connect := func(options ...kgo.Opt) *kgo.Client { return b.Client(t, options...) }
		_, _, err := records.WriteAll(t.Context(), connect, "orders", func() (*kgo.Record, error) { panic("a bug") })
		if err == nil || !strings.Contains(err.Error(), "a bug") {
			t.Errorf("got %v, want the panic", err)
		}
	})
}
