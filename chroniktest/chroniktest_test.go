//test:race

package chroniktest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/chroniktest"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// bounded returns a context that ends with the test, or when patience has run out.
func bounded(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func produce(t testing.TB, client *kgo.Client, values ...string) {
	t.Helper()
	for _, value := range values {
		record := &kgo.Record{Topic: "orders", Value: []byte(value)}
		if err := client.ProduceSync(bounded(t), record).FirstErr(); err != nil {
			t.Fatalf("produce %s: %v", value, err)
		}
	}
}

func expect(t testing.TB, client *kgo.Client, values ...string) {
	t.Helper()
	for _, want := range values {
		if got := string(next(t, client).Value); got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}

// TestDozensAtOnce: brokers share nothing, so tests run in parallel, with groups and transactions.
func TestDozensAtOnce(t *testing.T) {
	for i := range 30 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			b := chroniktest.Start(t, chroniktest.Topics(2, "orders"))
			writer := b.Client(t, kgo.TransactionalID("writer"))
			if err := writer.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			produce(t, writer, fmt.Sprint("value ", i))
			if err := writer.EndTransaction(bounded(t), kgo.TryCommit); err != nil {
				t.Fatal(err)
			}
			reader := b.Client(t, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("team"),
				kgo.FetchIsolationLevel(kgo.ReadCommitted()))
			expect(t, reader, fmt.Sprint("value ", i))
			if err := reader.CommitUncommittedOffsets(bounded(t)); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestAnHourOfRetentionTakesNoTime inside testing/synctest: records are deleted when their time is over.
func TestAnHourOfRetentionTakesNoTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) { c.Log.RetentionTime = time.Hour }))
		client := b.Client(t)
		produce(t, client, "old")
		time.Sleep(2 * time.Hour)
		produce(t, client, "new")
		expect(t, b.Client(t, kgo.ConsumeTopics("orders")), "new")
	})
}

// TestASilentMemberLosesItsPartitions: its session runs out when time passes for the broker and not for it.
func TestASilentMemberLosesItsPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
		lost := make(chan struct{}, 1)
		member := b.Client(t, kgo.ConsumerGroup("team"), kgo.ConsumeTopics("orders"),
			kgo.OnPartitionsLost(func(context.Context, *kgo.Client, map[string][]int32) { lost <- struct{}{} }))
		produce(t, member, "one")
		expect(t, member, "one")
		b.Advance(time.Minute)
		receive(t, lost) // at its next heartbeat
		err := member.PollFetches(bounded(t)).Err()
		if !errors.Is(err, kerr.UnknownMemberID) {
			t.Fatalf("got %v from a poll, want the loss of the session", err)
		}
		produce(t, member, "two")
		for string(next(t, member).Value) != "two" { // it is a member again
		}
	})
}

// TestAClusterInVirtualTimeOutlivesItsNodes: each is killed, cut off and restarted while a client works.
func TestAClusterInVirtualTimeOutlivesItsNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "orders"))
		client := b.Client(t, kgo.ConsumeTopics("orders"))
		produce(t, client, "0")
		expect(t, client, "0")
		for node := int32(1); node <= 3; node++ {
			b.Kill(node)
			produce(t, client, fmt.Sprint("without ", node))
			b.Restart(node)
			leader, _, err := client.PartitionLeader("orders", 0)
			if err != nil {
				t.Fatal(err)
			}
			b.Cut(leader)
			produce(t, client, fmt.Sprint("past ", node))
			b.Heal()
			expect(t, client, fmt.Sprint("without ", node), fmt.Sprint("past ", node))
		}
		b.Restart()
		produce(t, client, "end")
		expect(t, client, "end")
	})
}

// TestEveryAcknowledgedRecordSurvivesKills of the only node, in the middle of its work.
func TestEveryAcknowledgedRecordSurvivesKills(t *testing.T) {
	b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
	client := b.Client(t)
	produce(t, client, "first") // the client has its producer id, so the kills meet records
	acked := make(chan string, 1000)
	acked <- "first"
	for round := range 5 {
		for i := range 100 {
			value := fmt.Sprint(round, " ", i)
			client.Produce(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(value)}, func(_ *kgo.Record, err error) {
				if err == nil { // a kill during the handshake of a connection can fail records
					acked <- value
				}
			})
		}
		b.Restart()
	}
	if err := client.Flush(bounded(t)); err != nil {
		t.Fatal(err)
	}
	close(acked)
	reader := b.Client(t, kgo.ConsumeTopics("orders"))
	for want := range acked {
		expect(t, reader, want)
	}
}

// TestAFullDiskHoldsBackProducersOnly, and of those none once there is room again.
func TestAFullDiskHoldsBackProducersOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
		client := b.Client(t)
		produce(t, client, "before")
		b.FillDisk()
		acked := make(chan error, 1)
		client.Produce(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("later")},
			func(_ *kgo.Record, err error) { acked <- err })
		time.Sleep(time.Minute)
		reader := b.Client(t, kgo.ConsumeTopics("orders"))
		expect(t, reader, "before")
		select {
		case err := <-acked:
			t.Fatalf("got %v from a broker with a full disk", err)
		default:
		}
		b.FreeDisk()
		if err := receive(t, acked); err != nil {
			t.Errorf("got %v with room again", err)
		}
		expect(t, reader, "later")
	})
}

// TestAFolderAndPortsOfACluster: both are real, and a restart keeps them.
func TestAFolderAndPortsOfACluster(t *testing.T) {
	dir := t.TempDir()
	options := []chroniktest.Option{
		chroniktest.Nodes(3), chroniktest.TCP(), chroniktest.Folder(dir), chroniktest.Topics(3, "orders"),
	}
	t.Run("first", func(t *testing.T) {
		b := chroniktest.Start(t, options...)
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addrs()...))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		produce(t, client, "one")
		before := fmt.Sprint(b.Addrs())
		b.Restart()
		if after := fmt.Sprint(b.Addrs()); after != before {
			t.Errorf("got the addresses %s after a restart, and %s before", after, before)
		}
		produce(t, client, "two")
	})
	t.Run("second", func(t *testing.T) {
		expect(t, chroniktest.Start(t, options...).Client(t, kgo.ConsumeTopics("orders")), "one", "two")
	})
}

// TestAForgottenClientFailsTheTest with a sentence that names it, and the log of the broker is shown then.
func TestAForgottenClientFailsTheTest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var forgotten *kgo.Client
		r := tried(func(t testing.TB) {
			b := chroniktest.Start(t)
			forgotten, _ = kgo.NewClient(kgo.SeedBrokers(b.Addrs()...), kgo.Dialer(b.Dial), kgo.ClientID("shop"))
			if err := forgotten.Ping(bounded(t)); err != nil {
				t.Fatal(err)
			}
		})
		forgotten.Close()
		all := strings.Join(r.output, "\n")
		for _, want := range []string{`id "shop" is still connected`, "the log of the broker", "data directory is open"} {
			if !r.failed || !strings.Contains(all, want) {
				t.Errorf("got %s\nwant a failure with %q", all, want)
			}
		}
	})
}

// TestNothingIsPrintedAboutATestThatPasses.
func TestNothingIsPrintedAboutATestThatPasses(t *testing.T) {
	r := tried(func(t testing.TB) {
		b := chroniktest.Start(t)
		b.Client(t)
		b.Restart()
		b.Kill()
	})
	if r.failed || len(r.output) > 0 {
		t.Errorf("got %v %s", r.failed, r.output)
	}
}

// TestMistakesAreExplained: in the options, and in the numbers of nodes.
func TestMistakesAreExplained(t *testing.T) {
	for want, option := range map[string]chroniktest.Option{
		"has 1 to 99 nodes":      chroniktest.Nodes(0),
		"at least one partition": chroniktest.Topics(0, "orders"),
		"named twice":            chroniktest.Topics(1, "orders", "orders"),
		"create the topic":       chroniktest.Topics(1, "no such name!"),
		"data_dir":               chroniktest.Configure(func(c *config.Config) { c.DataDir = "" }),
	} {
		r := tried(func(t testing.TB) { chroniktest.Start(t, option) })
		if all := strings.Join(r.output, "\n"); !r.failed || !strings.Contains(all, want) {
			t.Errorf("got %q, want %q", all, want)
		}
	}
	r := tried(func(t testing.TB) { chroniktest.Start(t).Kill(4) })
	if all := strings.Join(r.output, "\n"); !r.failed || !strings.Contains(all, "there is no node 4") {
		t.Errorf("got %q, want the nodes that there are", all)
	}
}

func BenchmarkStart(b *testing.B) {
	for b.Loop() {
		if r := tried(func(t testing.TB) { chroniktest.Start(t) }); r.failed {
			b.Fatal(r.output)
		}
	}
}
