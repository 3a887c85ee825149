package records_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/show"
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

func TestAWriteShowsTheReasonOfTheBroker(t *testing.T) {
	for config, want := range map[string][]string{
		"cleanup.policy=compact":             {"INVALID_RECORD", "without a key", "record 1 of the batch"},
		"message.timestamp.before.max.ms=10": {"INVALID_TIMESTAMP", "partition 0 answers: "},
		"value.schema.validation=id":         {"INVALID_RECORD", "registry is off"},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := chroniktest.Start(t)
			name, value, _ := strings.Cut(config, "=")
			_, err := kadm.NewClient(b.Client(t)).CreateTopic(t.Context(), 1, 1, map[string]*string{name: &value}, "orders")
			if err != nil {
				t.Fatal(err)
			}
			connect := func(options ...kgo.Opt) *kgo.Client {
				return b.Client(t, append(options, kgo.ProducerLinger(time.Minute))...)
			}
			left := 2
			_, _, err = records.WriteAll(t.Context(), connect, "orders", func() (*kgo.Record, error) {
				if left--; left < 0 {
					time.Sleep(time.Second) // A flush before the metadata has come could send two batches.
					return nil, io.EOF
				}
				return &kgo.Record{Value: []byte("a"), Timestamp: time.Now().Add(-time.Hour)}, nil
			})
			for _, text := range want {
				if err == nil || !strings.Contains(err.Error(), text) {
					t.Errorf("%s: got %v, want %q", config, err, text)
				}
			}
		})
	}
}

func TestAWriteSaysAtOnceThatTheStorageIsUsedUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reason = "the tenant teama has used up its storage"
		b := chroniktest.Start(t, chroniktest.Topics(1, "a-orders"))
		var notes strings.Builder
		write := func(within time.Duration) error {
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			notes.Reset()
			s := &ops.Session{
				Context: ctx, Printer: show.NewPrinter(io.Discard, false, false), Notes: &notes,
				Client: func(options ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, options...), nil },
			}
			if err := (&access.SetTenant{Name: "teama", Prefix: new("a-"), Storage: new("1"), Yes: true}).Run(s); err != nil {
				t.Fatal(err)
			}
			return (&records.Write{Topic: "a-orders", Input: strings.NewReader("a\n"), Compression: "none"}).Run(s)
		}
		if err := write(time.Hour); err != nil {
			t.Fatal(err)
		}
		if err := write(time.Second); err == nil || strings.Count(notes.String(), reason) != 1 {
			t.Errorf("after a second: got %v and the notes %q", err, &notes)
		}
		if err := write(time.Hour); !errors.Is(err, kgo.ErrRecordTimeout) || !strings.Contains(err.Error(), reason) {
			t.Errorf("in the end: got %v", err)
		}
	})
}
