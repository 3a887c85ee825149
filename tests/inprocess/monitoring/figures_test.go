package monitoring

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/admin"
	groupops "github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// The topic has three partitions with the offsets 2 to 4, one on each node.
func TestCommandsAndMetricsAgreeOnTheLagOfAllGroupTypes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
		defer cancel()
		c := startVirtual(t)
		c.fill(ctx, "orders", 3)
		c.commit(ctx, "one-commit", "orders", 1, records)
		c.commit(ctx, "below-start", "orders", 3, 1)
		time.Sleep(5 * time.Second) // All coordinators have loaded by then, in virtual time.
		c.until(ctx, "the start offsets of the share group", func() error {
			_, err := kadm.NewClient(c.client).AlterShareGroupOffsets(ctx, "share-moved", offsetsOf(4, 0))
			return err
		})
		_, err := kadm.NewClient(c.client).DeleteRecords(ctx, offsetsOf(2, 2, 2))
		if err != nil {
			t.Fatal(err)
		}
		c.subscribe(ctx, "orders")
		want := map[string]int{
			"one-commit": 6, "below-start": 9, "share-moved": 7, "classic": 9, "consumer": 9, "share": 9, "streams": 9,
		}
		var out strings.Builder
		s := c.session(ctx, &out)
		var listed []struct {
			Name string
			Lag  int
		}
		err = (&groupops.List{}).Run(s)
		if err := errors.Join(err, json.Unmarshal([]byte(out.String()), &listed)); err != nil || len(listed) != len(want) {
			t.Fatalf("got %s, %v", &out, err)
		}
		metrics, err := c.merged(ctx)
		for _, one := range listed {
			sum := metrics[fmt.Sprintf(`kafka_consumergroup_lag_sum{consumergroup=%q,topic="orders"}`, one.Name)]
			age := metrics[fmt.Sprintf(`kafka_consumergroup_lag_seconds{consumergroup=%q,partition="2",topic="orders"}`, one.Name)]
			if one.Lag != want[one.Name] || sum != fmt.Sprint(one.Lag) || age == "" || age == "0" {
				t.Errorf("%s: got lag %d, metric %q, age %q, %v, want %d", one.Name, one.Lag, sum, age, err, want[one.Name])
			}
		}
		consumers, err := groupops.ListConsumers(s)
		if got := fmt.Sprint(consumers); err != nil || strings.Count(got, "[orders] <nil>") != len(want) {
			t.Errorf("got %s, %v, want all groups as consumers of orders", got, err)
		}
	})
}

func TestAGroupWithoutACoordinatorIsNotCalledMissing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		c := startVirtual(t)
		c.fill(ctx, "orders", 1)
		c.commit(ctx, "readers", "orders", 1, 1)
		if err := errors.Join(c.Nodes[1].Stop(), c.Nodes[2].Stop()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second) // The last node gives up its leaderships.
		c.until(ctx, "a request that reaches the last node", func() error {
			err := (&groupops.Show{Group: []string{"readers"}}).Run(c.session(ctx, io.Discard))
			switch got := fmt.Sprint(err); {
			case strings.Contains(got, "does not list its groups"):
				return err
			case !strings.Contains(got, "cannot tell whether group readers exists"):
				t.Errorf("got %s", got)
			}
			return nil
		})
	})
}

// session returns a session for commands that writes JSON to out.
func (c *cluster) session(ctx context.Context, out io.Writer) *ops.Session {
	return &ops.Session{
		Context: ctx, Printer: show.NewPrinter(out, true, false), Notes: io.Discard,
		Client: func(...kgo.Opt) (*kgo.Client, error) { return c.client, nil },
	}
}

func offsetsOf(byPartition ...int64) (offsets kadm.Offsets) {
	for partition, at := range byPartition {
		offsets.AddOffset("orders", int32(partition), at, -1)
	}
	return offsets
}

// subscribe makes a group of each type, named after it, with a member that subscribes to a topic and reads nothing.
func (c *cluster) subscribe(ctx context.Context, topic string) {
	c.t.Helper()
	topics := []string{topic}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType, join.InstanceID = "classic", "consumer", new("a")
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 60_000, 60_000
	join.Protocols = []kmsg.JoinGroupRequestProtocol{
		{Name: "range", Metadata: (&kmsg.ConsumerMemberMetadata{Topics: topics}).AppendTo(nil)},
	}
	joined, err := join.RequestWith(ctx, c.client)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, request := range []kmsg.Request{
		&kmsg.SyncGroupRequest{
			Group: "classic", MemberID: joined.MemberID, Generation: joined.Generation,
			ProtocolType: joined.ProtocolType, Protocol: joined.Protocol,
		},
		&kmsg.ConsumerGroupHeartbeatRequest{
			Group: "consumer", MemberID: "a", RebalanceTimeoutMillis: 60_000, SubscribedTopicNames: topics,
			Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
		},
		&kmsg.ShareGroupHeartbeatRequest{GroupID: "share", MemberID: "a", SubscribedTopicNames: topics},
	} {
		if _, err := c.client.Request(ctx, request); err != nil {
			c.t.Fatal(err)
		}
	}
	beat, none := kmsg.NewPtrStreamsGroupHeartbeatRequest(), []kmsg.TaskIDs{}
	beat.Group, beat.MemberID, beat.RebalanceTimeoutMillis = "streams", "a", 60_000
	beat.ActiveTasks, beat.StandbyTasks, beat.WarmupTasks = none, none, none
	beat.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: topics}},
	}
	c.until(ctx, "the streams member", func() error {
		coordinator := kadm.NewClient(c.client).FindGroupCoordinators(ctx, "streams")["streams"].NodeID
		response, err := beat.RequestWith(ctx, c.client.Broker(int(coordinator)))
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
}

func TestTheStatusOfANewClusterAndOfAStoppedNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
		defer cancel()
		c := startVirtual(t)
		c.lag(ctx)
		status := func(index int) (s *admin.Status) {
			text, err := c.get(ctx, c.Nodes[index], "/admin/status")
			if err := errors.Join(err, json.Unmarshal([]byte(text), &s)); err != nil {
				t.Fatal(err)
			}
			return s
		}
		if s := status(0); s.UserTopics() != 1 || s.UserPartitions() != partitions || s.InternalTopics != 1 ||
			s.Elections != 0 || s.Clients != 1 || s.Connections < 2 {
			t.Errorf("got %+v, want one topic, one client with several connections, and no leader change", s)
		}
		led := status(2).Leaders
		if err := c.Nodes[2].Stop(); err != nil {
			t.Fatal(err)
		}
		c.until(ctx, "the consequences of the stop", func() error {
			s := status(0)
			alarms := status(1).Alarms
			if len(alarms) > 1 || len(s.Problems) > 1 {
				t.Fatalf("got %q and %q, want one alarm", alarms, s.Problems)
			}
			want := fmt.Sprintf("node 3 cannot be reached from nodes 1, 2: connection refused; %d partitions are", s.Partitions)
			if !strings.Contains(fmt.Sprint(alarms), want) || s.Elections != led {
				return fmt.Errorf("got %q and %d leader changes, want %q and %d", alarms, s.Elections, want, led)
			}
			return nil
		})
	})
}
