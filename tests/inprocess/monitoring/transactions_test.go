package monitoring

import (
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

func TestAHangingTransactionHasAnAgeAndBecomesAProblem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		c := start(t, func(n *testcluster.Node) {
			n.Config.Transactions.MaxTime, n.Config.Transactions.StatePartitions = 10*time.Second, 1
		})
		c.fill(ctx, "ledger", 1)
		age := func() (sum float64) {
			for _, n := range c.Nodes {
				series, err := c.scrape(ctx, n, "/metrics")
				seconds, err2 := strconv.ParseFloat(series["chronik_oldest_open_transaction_age_seconds"], 64)
				if err := errors.Join(err, err2); err != nil {
					t.Fatal(err)
				}
				sum += seconds
			}
			return sum
		}
		alarms := func() []admin.Alarm {
			var status admin.Status
			text, err := c.get(ctx, c.Nodes[0], "/admin/status")
			if err := errors.Join(err, json.Unmarshal([]byte(text), &status)); err != nil {
				t.Fatal(err)
			}
			return status.Alarms
		}
		if got := age(); got != 0 {
			t.Errorf("got the age %v without a transaction", got)
		}
		producer := c.Client(t, kgo.TransactionalID("job-7"), kgo.TransactionTimeout(10*time.Second))
		record := &kgo.Record{Topic: "ledger", Timestamp: time.Now().Add(time.Hour)} // Its time does not count.
		if err := errors.Join(producer.BeginTransaction(), producer.ProduceSync(ctx, record).FirstErr()); err != nil {
			t.Fatal(err)
		}
		key := kmsg.TxnMetadataKey{TransactionalID: "job-7"} // The next coordinator will not know it.
		tombstone := &kgo.Record{Topic: image.TransactionsTopic, Key: key.AppendTo(nil)}
		err := c.Client(t, kgo.ClientID("__admin_client")).ProduceSync(ctx, tombstone).FirstErr()
		if err := errors.Join(err, testcluster.Each(c.Nodes, (*testcluster.Node).Kill), c.Start()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		if got := age(); got < 18 || got > 30 || len(alarms()) > 0 {
			t.Errorf("got the age %v and %v, want 20 s from one node and no problem", got, alarms())
		}
		time.Sleep(time.Minute)
		if got := alarms(); len(got) != 1 || !strings.Contains(got[0].Text, "open in ledger-0") {
			t.Errorf("got %v, want the transaction as a problem", got)
		}
		for _, n := range c.Nodes {
			if _, err := c.get(ctx, n, "/readyz?include=cluster"); err != nil {
				t.Errorf("a rolling restart would wait: %v", err)
			}
		}
	})
}
