package integrity

import (
	"context"
	"fmt"
	"io"
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	groupcommands "github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	topiccommands "github.com/chronik-go/chronik/internal/adminclient/topics"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestSchemaIDsThatAClusterHasGivenUpAreNotUsedAgain(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		for _, n := range c.nodes {
			n.Config.Registry.Bind = n.Hostname + ":8081"
		}
		c.resume()
		n := c.nodes[0]
		registry, err := sr.NewClient(sr.URLs("http://"+n.Config.Registry.Bind), sr.HTTPClient(n.Cluster.HTTPClient()))
		c.must(err)
		register := func(name string) (id int) {
			c.await("the registry takes no schema", func() error {
				schema := sr.Schema{Schema: fmt.Sprintf(`{"type": "fixed", "name": %q, "size": 1}`, name)}
				created, err := registry.CreateSchema(c.t.Context(), name, schema)
				id = created.ID
				return err
			})
			return id
		}
		register("kept")
		lost := register("lost")
		c.seal()
		batches, err := n.fetch(image.SchemasTopic, 0)
		c.must(err)
		c.stop(c.nodes...)
		for _, n := range c.nodes {
			c.flip(n, batches[len(batches)-1])
		}
		c.giveUp(n, image.SchemasTopic)
		c.start(c.nodes...)
		if next := register("next"); next < idgaps.Size {
			c.t.Errorf("got the id %d after the loss of %d, want one beyond the gap", next, lost)
		}
		c.expectInStatus("has given up records of _schemas-0")
	})
}

// skipping is a cluster whose topic orders has one replica, which loses its last record again and again.
type skipping struct {
	*cluster
	client  *kgo.Client
	session *ops.Session
}

func (c *cluster) startSkipping() *skipping {
	c.resume()
	c.create("orders", []int32{1})
	s := &skipping{cluster: c, client: c.nodes[0].Cluster.Client(c.t, kgo.AlwaysRetryEOF())}
	s.session = &ops.Session{
		Context: c.t.Context(), Printer: show.NewPrinter(io.Discard, true, false), Notes: io.Discard,
		Client: func(more ...kgo.Opt) (*kgo.Client, error) { return c.nodes[0].Cluster.Client(c.t, more...), nil },
	}
	ask(c, "", &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "queue",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")},
		},
	}}}, func(r *kmsg.IncrementalAlterConfigsResponse) int16 { return r.Resources[0].ErrorCode })
	return s
}

func (s *skipping) send(value string) int64 {
	record := batch.Record{Timestamp: time.Now().UnixMilli(), Value: []byte(value)}
	return int64(s.produce("orders", batch.Build(batch.Options{}, record)))
}

// skip loses a new record, and returns its offset.
func (s *skipping) skip() int64 {
	s.seal()
	landmark := s.writeLandmark()
	lost := s.send("lost")
	s.kill(s.nodes[0])
	s.loseWALFrom(landmark, s.nodes[0])
	s.start(s.nodes...)
	time.Sleep(time.Minute)
	return lost
}

func (s *skipping) consumer(group kgo.Opt) *kgo.Client {
	return s.nodes[0].Cluster.Client(s.t, group, kgo.ConsumeTopics("orders"), kgo.FetchMaxWait(time.Second))
}

// take returns the values that a new member of a group gets, and commits or accepts them.
func (s *skipping) take(group kgo.Opt) (values []string) {
	consumer := s.consumer(group)
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), 15*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		for _, record := range consumer.PollFetches(ctx).Records() {
			values = append(values, string(record.Value))
		}
	}
	return values
}

func (s *skipping) expect(got any, want string) {
	s.t.Helper()
	if text := fmt.Sprint(got); text != want {
		s.t.Fatalf("got %s, want %s", text, want)
	}
}

func (s *skipping) position(group string) *groupcommands.Position {
	s.t.Helper()
	shown, err := (&groupcommands.Show{Group: []string{group}}).Result(s.session)
	s.must(err)
	if p := shown[0].Positions[0]; p.Lag == nil || p.TimeLag == nil {
		s.t.Fatalf("the lag of %s is unknown: %+v", group, p)
	}
	return shown[0].Positions[0]
}

func TestGroupsAndCountsAcrossASkipOfOffsets(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		s := c.startSkipping()
		s.send("a")
		s.send("b")
		lost := s.skip()
		for group, at := range map[string]int64{"before": 1, "inside": lost + 1} {
			var offsets kadm.Offsets
			offsets.AddOffset("orders", 0, at, -1)
			c.must(kadm.NewClient(s.client).CommitAllOffsets(c.t.Context(), group, offsets))
		}
		s.expect([]bool{s.position("before").NothingToRead, s.position("inside").NothingToRead}, "[false true]")

		end := s.send("c") + 1
		s.expect(end > lost+partition.SkippedOffsets, "true")
		time.Sleep(10 * time.Second)
		if p := s.position("inside"); *p.Lag != end-lost-1 || int(*p.TimeLag) != 10 || p.NothingToRead {
			c.t.Errorf("got the lag %d and the age %v, want the age of the record after the skip", *p.Lag, *p.TimeLag)
		}
		listed, err := (&topiccommands.List{Topics: []string{"orders"}}).Result(s.session)
		c.must(err)
		s.expect(*listed[0].Records, fmt.Sprint(end)) // It is shown as an upper bound.

		for group, want := range map[string]string{"before": "[b c]", "inside": "[c]"} {
			s.expect(s.take(kgo.ConsumerGroup(group)), want)
			s.expect(*s.position(group).Lag, "0")
		}
		s.expect(s.take(kgo.ShareGroup("queue")), "[a b c]")
		s.expect(*s.position("queue").Lag, "0")
	})
}

func TestAShareGroupKeepsAnOpenRecordAcrossSkipsOfOffsets(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		s := c.startSkipping()
		s.send("open")
		for range 2 {
			s.skip()
		}
		holder := s.consumer(kgo.ShareGroup("queue"))
		ctx, cancel := context.WithTimeout(c.t.Context(), patience)
		defer cancel()
		open := holder.PollFetches(ctx).Records()
		s.expect(len(open), "1")
		holder.PauseFetchTopics("orders")
		time.Sleep(3 * time.Second)
		end := s.send("done") + 1
		s.expect(s.take(kgo.ShareGroup("queue")), "[done]")
		s.expect(*s.position("queue").Lag, fmt.Sprint(end-math.MaxInt32)) // Kafka counts finished offsets in 31 bits.
		open[0].Ack(kgo.AckRelease)
		holder.Close()
		c.stop(c.nodes[0])
		c.start(c.nodes[0])
		s.send("new")
		s.expect(s.take(kgo.ShareGroup("queue")), "[open new]")
		s.expect(*s.position("queue").Lag, "0")

		c.stop(c.nodes...)
		c.scrubOften(c.nodes...)
		c.start(c.nodes...)
		c.reassign("orders", 1, 2, 3)
		c.expectAgreement()
	})
}
