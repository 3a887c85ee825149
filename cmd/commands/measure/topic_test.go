package measure

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// bounded returns a context that ends with the test, or after three minutes: the deadline against hangs.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// Whenever a measurement is ended, also while its topic is being made, the topic does not stay.
func TestNoTopicStaysBehind(t *testing.T) {
	b := chroniktest.Start(t, chroniktest.TCP())
	begin := func(ctx context.Context) *session.Session {
		return session.New(session.World{
			Context: ctx, Environ: []string{"CHRONIK_SERVER=" + b.Addrs()[0]}, Stdout: io.Discard, Stderr: io.Discard,
		}, new(session.Flags))
	}
	for i := range 40 {
		ctx, cancel := context.WithCancel(bounded(t))
		s := begin(ctx)
		if _, err := s.Admin(); err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Duration(i)*200*time.Microsecond, cancel)
		if made, err := open(s, "", 1, -1); err == nil {
			err = made.remove()
			if err != nil {
				t.Error(err)
			}
		}
		s.Close()
		cancel()
	}
	s := begin(bounded(t))
	defer s.Close()
	admin, err := s.Admin()
	if err != nil {
		t.Fatal(err)
	}
	topics, err := admin.ListTopics(bounded(t))
	if err != nil {
		t.Fatal(err)
	}
	if left := topics.Names(); strings.Contains(strings.Join(left, " "), "chronik-measure-") {
		t.Errorf("got %q left behind", left)
	}
}

// A ping goes on when the leader of its topic moves.
func TestPingFollowsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "pings"),
			chroniktest.Configure(func(c *config.Config) { c.ReplicationFactor = 1 }))
		target, err := find(ctx, b.Client(t), "pings")
		if err != nil {
			t.Fatal(err)
		}
		offset, err := target.write(ctx)
		if err != nil {
			t.Fatal(err)
		}
		topics, err := kadm.NewClient(target.client).ListTopics(ctx, "pings")
		if err != nil {
			t.Fatal(err)
		}
		target.reader.Leader = target.client.Broker(int(topics["pings"].Partitions[0].Leader%3 + 1)) // where it was before
		if err := target.read(ctx, offset); err != nil {
			t.Error(err)
		}
	})
}
