package records

import (
	"bufio"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/records"
)

// bounded returns a context that ends with the test, or after an hour of virtual time: the deadline against hangs.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	t.Cleanup(cancel)
	return ctx
}

// A read goes on with the new leader when a partition has moved.
func TestReadFollowsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "orders"),
			chroniktest.Configure(func(c *config.Config) { c.ReplicationFactor = 1 }))
		client := b.Client(t)
		written := &kgo.Record{Topic: "orders", Value: []byte("first")}
		if err := client.ProduceSync(ctx, written).FirstErr(); err != nil {
			t.Fatal(err)
		}
		source := &source{client: client, admin: kadm.NewClient(client)}
		parts, err := source.find(ctx, []string{"orders"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		parts[0].leader = parts[0].leader%3 + 1 // where it was when the read began
		parts[0].until = 1
		if record, err := source.merge(ctx, parts).next(ctx); err != nil || string(record.Value) != "first" {
			t.Errorf("got %+v, %v, want the record", record, err)
		}
	})
}

// A cluster that has lost records ends the read with an error, after the records that are there.
func TestReadEndsWhereRecordsAreLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		client := chroniktest.Start(t, chroniktest.Topics(1, "orders")).Client(t)
		written := &kgo.Record{Topic: "orders", Value: []byte("first")}
		if err := client.ProduceSync(ctx, written).FirstErr(); err != nil {
			t.Fatal(err)
		}
		source := &source{client: client, admin: kadm.NewClient(client)}
		parts, err := source.find(ctx, []string{"orders"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		parts[0].until = 5 // so many there were when the read began
		records := source.merge(ctx, parts)
		if record, err := records.next(ctx); err != nil || string(record.Value) != "first" {
			t.Fatalf("got %+v, %v, want the record that is there", record, err)
		}
		if record, err := records.next(ctx); err == nil || !strings.Contains(err.Error(), "offset 4") {
			t.Errorf("got %+v, %v, want an error that names the last offset there was", record, err)
		}
	})
}

// A member without partitions leaves them to others only once the group has shared them out: until then they
// may be those of a member that has ended without a word.
func TestAMemberWaitsForItsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &member{
			session:  session.New(session.World{Stdout: io.Discard, Stderr: io.Discard}, new(session.Flags)),
			assigned: make(map[topicPartition]bool),
		}
		share := m.given(true)
		for _, begin := range []func(){func() {}, func() { m.given(false)(t.Context(), nil, nil) }} {
			begin()
			time.Sleep(2 * unassignedTimeout)
			if finished, err := m.finished(false, 2*unassignedTimeout); finished || err != nil {
				t.Errorf("while the group shares out its partitions: got %t, %v", finished, err)
			}
			share(t.Context(), nil, nil)
			if finished, err := m.finished(false, 2*unassignedTimeout); finished || err != nil {
				t.Errorf("at once after that: got %t, %v", finished, err)
			}
			time.Sleep(2 * unassignedTimeout)
			if finished, err := m.finished(false, 2*unassignedTimeout); !finished || err != nil {
				t.Errorf("later: got %t, %v, want the end", finished, err)
			}
		}
	})
}

// What was printed is committed however long the group takes to share out its partitions, and a command that
// is ended waits a little for that.
func TestACommitWaitsAsLongAsTheCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		command, end := context.WithCancel(t.Context())
		ctx, cancel := withGracePeriod(command, gracePeriod)
		defer cancel()
		time.Sleep(time.Hour)
		if ctx.Err() != nil {
			t.Error("the commit was given up while the command went on")
		}
		end()
		time.Sleep(gracePeriod / 2)
		if ctx.Err() != nil {
			t.Error("the commit was given up at once when the command was ended")
		}
		time.Sleep(gracePeriod)
		if ctx.Err() == nil {
			t.Error("the commit keeps a command that was ended")
		}
	})
}

// A reader that its group has left behind joins again by itself.
func TestAMemberComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
		client := b.Client(t, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
			kgo.InstanceID("reader"))
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		m := &member{
			session:  session.New(session.World{Context: ctx, Stdout: io.Discard, Stderr: io.Discard}, new(session.Flags)),
			position: make(map[topicPartition]int64),
		}
		out := &output{out: bufio.NewWriter(io.Discard), shape: printed{append: records.AppendDecodedLine}}
		read := func() {
			for records := []*kgo.Record(nil); len(records) == 0; {
				var err error
				if records, err = (&poller{client: client, source: new(source)}).poll(ctx, pollTimeout); err == nil {
					err = m.print(client, records, true, out)
				}
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		read()
		left, err := kadm.NewClient(b.Client(t)).LeaveGroup(ctx, kadm.LeaveGroup("readers").InstanceIDs("reader"))
		if err != nil || !left.Ok() {
			t.Fatal(left, err)
		}
		time.Sleep(time.Minute)
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		read()
	})
}

func TestFollowingATopicThatIsCreatedAgainSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, b := bounded(t), chroniktest.Start(t, chroniktest.Topics(1, "orders"))
		admin := kadm.NewClient(b.Client(t))
		if err := b.Client(t).ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		go func() {
			time.Sleep(time.Minute) // The read is waiting for records then, in virtual time.
			if _, err := admin.DeleteTopic(ctx, "orders"); err != nil {
				t.Error(err)
			}
			_, _ = admin.CreateTopic(ctx, 1, 1, nil, "orders") // A client of the test may have created it already.
		}()
		world := session.World{Connect: func(more ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, more...), nil }}
		if _, notes := readWith(t, world, nil, "--follow"); !strings.Contains(notes, "created again") || strings.Contains(notes, "UNKNOWN") {
			t.Errorf("got %q", notes)
		}
	})
}

func TestFollowingAPatternFindsNewTopics(t *testing.T) {
	for _, group := range []string{"", "readers"} {
		synctest.Test(t, func(t *testing.T) {
			ctx, b := bounded(t), chroniktest.Start(t, chroniktest.Topics(1, "orders", "orders-eu"))
			go func() {
				time.Sleep(time.Minute)
				client := b.Client(t)
				_, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, "orders-us")
				if produced := client.ProduceSync(ctx, &kgo.Record{Topic: "orders-us"}); err != nil || produced.FirstErr() != nil {
					t.Error(err, produced)
				}
			}()
			world := session.World{Connect: func(more ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, more...), nil }}
			if got, notes := readWith(t, world, nil, "orders-*", "-f", "-n1", "--format=%t", "--group="+group); got != "orders-us" || notes != "" {
				t.Errorf("group %q: got %q and %q", group, got, notes)
			}
		})
	}
}
