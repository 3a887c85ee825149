package records

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func TestAGroupIsToldOfALossOnceAndReadsOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		ctx, cluster := bounded(t), testcluster.Start(t, 1)
		client := cluster.Client(t, kgo.DefaultProduceTopic("orders"))
		must(topics.Create(ctx, client, "orders", 1, nil))
		must(client.ProduceSync(ctx, kgo.StringRecord("old")).FirstErr())
		admin := kadm.NewClient(client)
		ends, err := admin.ListEndOffsets(ctx, "orders")
		must(err)
		// The group has read one more record of that leader than the partition has.
		position := kadm.Offset{Topic: "orders", At: 2, LeaderEpoch: ends["orders"][0].LeaderEpoch}
		must(admin.CommitAllOffsets(ctx, "readers", kadm.Offsets{"orders": {0: position}}))
		must(errors.Join(cluster.Stop(), cluster.Start()))
		must(client.ProduceSync(ctx, kgo.StringRecord("a"), kgo.StringRecord("b")).FirstErr())

		for _, want := range []string{"ab", ""} {
			var out, notes bytes.Buffer
			read := Read{From: "start", Group: "readers"}
			read.Topics, read.Format = []string{"orders"}, new("%s")
			connect := func(options ...kgo.Opt) (*kgo.Client, error) { return cluster.Client(t, options...), nil }
			s := session.New(session.World{Context: ctx, Stdout: &out, Stderr: &notes, Connect: connect}, &read.Flags)
			err := read.Run(s)
			s.Close()
			isTold := strings.Contains(notes.String(), "orders-0 has lost the records from offset 1 to 1")
			if out.String() != want || isTold != (want != "") || isTold != (err != nil) {
				t.Errorf("got %q, %q and %v, want %q", out.String(), notes.String(), err, want)
			}
		}
	})
}
