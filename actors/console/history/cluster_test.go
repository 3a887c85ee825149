package history_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// cluster runs in virtual time, and has the topic orders with three partitions. It is read through node 1.
type cluster struct {
	*testing.T
	cluster *testcluster.Cluster
	host    *console.Host
	reader  history.Reader
	client  *kgo.Client
	admin   *kadm.Client
}

type noPages struct{ http.Handler }

func (noPages) Close() {}

var (
	person  = console.Person{Principal: console.Nobody, Address: "127.0.0.1:1"}
	all     = history.Query{Scope: history.Cluster, Range: time.Hour}
	orders  = history.Query{Scope: history.Topic, Name: "orders", Range: time.Hour}
	billing = history.Query{Scope: history.Group, Name: "billing", Range: time.Hour}
)

func run(t *testing.T, nodes int, change func(*broker.Options), test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t}
		c.cluster = testcluster.Start(t, nodes, func(n *testcluster.Node) {
			s := &n.Config
			s.Peers, s.Storage.CheckpointBytes = testcluster.Peers(nodes), 16<<20
			s.Bind.Metrics, s.Groups.OffsetsPartitions = fmt.Sprint("127.0.0.1:", 10000+s.NodeID), 3
			n.Pages = func(host *console.Host) console.Pages {
				if s.NodeID == 1 {
					c.host = host
				}
				return noPages{http.NotFoundHandler()}
			}
			if change != nil {
				change(&n.Options)
			}
		})
		c.reader, c.client = c.host.History(person), c.newClient()
		c.admin = kadm.NewClient(c.client)
		c.create()
		_, _, err := c.client.ProducerID(t.Context())
		c.must(err)
		time.Sleep(time.Until(time.Now().Truncate(2 * time.Second).Add(6500 * time.Millisecond))) // between two samples
		test(c)
	})
}

func (c *cluster) must(errs ...error) {
	c.Helper()
	if err := errors.Join(errs...); err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) newClient(more ...kgo.Opt) *kgo.Client {
	return c.cluster.Client(c, append([]kgo.Opt{
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0),
	}, more...)...)
}

func (c *cluster) create() {
	_, err := c.admin.CreateTopic(c.Context(), 3, int16(len(c.cluster.Nodes)), nil, "orders")
	c.must(err)
}

// produce writes one record a second to each partition. Those of partition 1 are large.
func (c *cluster) produce(seconds int) {
	for range seconds {
		next := time.Now().Add(time.Second)
		for partition, size := range []int{10, 5000, 10} {
			record := &kgo.Record{Topic: "orders", Partition: int32(partition), Value: make([]byte, size)}
			c.must(c.client.ProduceSync(c.Context(), record).FirstErr())
		}
		time.Sleep(time.Until(next))
	}
}

func (c *cluster) commit(offset int64) {
	offsets := kadm.Offsets{}
	for partition := range int32(3) {
		offsets.AddOffset("orders", partition, offset, -1)
	}
	c.must(c.admin.CommitAllOffsets(c.Context(), "billing", offsets))
}

func (c *cluster) chart(q history.Query) history.Chart {
	c.Helper()
	chart, err := c.reader.Chart(c.Context(), q)
	c.must(err)
	return chart
}

func (c *cluster) summary() history.Summary { return c.reader.Summary(c.Context()) }

func (c *cluster) last(q history.Query, metric history.Metric) float64 {
	values := c.chart(q).Values[metric]
	return values[len(values)-1]
}

// total is the integral of a rate.
func (c *cluster) total(q history.Query, metric history.Metric) (sum float64) {
	chart := c.chart(q)
	for _, value := range chart.Values[metric] {
		if !math.IsNaN(value) {
			sum += value * chart.Step.Seconds()
		}
	}
	return sum
}

func (c *cluster) equal(what string, got, want float64) {
	c.Helper()
	if !(math.Abs(got-want) < 0.01) {
		c.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (c *cluster) once(in any, texts ...string) {
	c.Helper()
	for _, text := range texts {
		if strings.Count(fmt.Sprint(in), text) != 1 {
			c.Errorf("got %v, want %q once", in, text)
		}
	}
}

func TestTheRateOfANodeIsThatOfItsTopicsAfterABurst(t *testing.T) {
	run(t, 1, nil, func(c *cluster) {
		c.produce(10)
		for range 8 {
			time.Sleep(10 * time.Second)
			s := c.summary()
			c.equal("the rate of the node", s.Nodes[0].RecordsIn, s.Topics["orders"].RecordsIn)
		}
	})
}

func TestThroughputCountsEachRecordOnceAndNotTheConsole(t *testing.T) {
	run(t, 3, nil, func(c *cluster) {
		c.commit(0)
		c.produce(64)
		s := c.summary()
		c.equal("the current rate", s.Topics["orders"].RecordsIn, 3)
		if len(s.Skewed) != 1 || s.Skewed[0].Partition != 1 || len(s.Nodes) != 3 || len(s.Notes) > 0 {
			c.Errorf("got %+v, want a skew of partition 1, three nodes and no notes", s)
		}
		if math.IsNaN(c.last(orders, history.ProduceMean) + c.last(all, history.ProduceP99)) {
			c.Error("got no produce latency")
		}
		consume := func(options ...kgo.Opt) {
			client := c.newClient(append(options, kgo.ConsumeTopics("orders"))...)
			for count := 0; count < 192; {
				count += client.PollFetches(c.Context()).NumRecords()
			}
			client.Close()
			time.Sleep(10 * time.Second)
		}
		consume()
		requests := c.total(all, history.Requests)
		consume(kgo.SeedBrokers(console.Address(1)), kgo.Dialer(func(ctx context.Context, _, to string) (net.Conn, error) {
			return c.host.Dial(ctx, person, to)
		}))
		c.equal("requests", c.total(all, history.Requests), max(requests, 192))
		for _, q := range []history.Query{all, orders} {
			c.equal("records in", c.total(q, history.RecordsIn), 192)
			c.equal("records out", c.total(q, history.RecordsOut), 192)
			c.equal("bytes in", c.total(q, history.BytesIn), c.last(orders, history.Size))
			c.equal("lag", c.last(q, history.Lag), 192)
			c.equal("notes", float64(len(c.chart(q).Notes)), 0)
		}
	})
}

func TestAGroupThatCatchesUpHasAForecast(t *testing.T) {
	run(t, 1, nil, func(c *cluster) {
		c.produce(40)
		for offset := range int64(11) {
			next := time.Now().Add(2 * time.Second)
			c.commit(10 + 2*offset)
			time.Sleep(time.Until(next))
		}
		group := c.summary().Groups["billing"]
		c.equal("lag", group.Lag, 30)
		c.equal("lag in the chart", c.last(billing, history.Lag), 30)
		c.equal("consumed", group.Consumed, 3)
		c.equal("consumed since the first commit", c.total(billing, history.Consumed), 60)
		c.equal("trend", group.Trend, -3)
		c.equal("seconds to catch up", group.CatchUp.Seconds(), 10)
	})
}

func TestAStoppedNodeIsNamedAndCausesNoWrongSizeOrLag(t *testing.T) {
	run(t, 3, nil, func(c *cluster) {
		c.commit(0)
		c.produce(4)
		time.Sleep(30 * time.Second)
		size := c.last(orders, history.Size)
		c.must(c.cluster.Nodes[2].Kill())
		time.Sleep(20 * time.Second)
		chart := c.chart(history.Query{Scope: history.Topic, Name: "orders", Range: 40 * time.Second})
		c.once(chart.Notes, "node 3, which is unreachable")
		for metric, want := range map[history.Metric]float64{history.Size: size, history.Lag: 12, history.BytesIn: 0} {
			c.equal("the last "+string(metric), c.last(orders, metric), want)
			for _, got := range slices.DeleteFunc(chart.Values[metric], math.IsNaN) {
				c.equal(string(metric), got, want)
			}
		}
	})
}

func TestANodeWithoutHistoryIsNamed(t *testing.T) {
	run(t, 3, func(o *broker.Options) {
		if o.Config.NodeID == 2 {
			o.Pages = nil
		}
	}, func(c *cluster) {
		c.once(c.chart(all).Notes, "node 2, which is starting, runs another version or has no console")
		if topic := c.summary().Topics["orders"]; !math.IsNaN(topic.BytesIn) || !math.IsNaN(topic.Size) {
			c.Errorf("got %+v, want unknown figures", topic)
		}
	})
}

func TestACrashOfTheActorLosesItsPastAndCausesNoSpike(t *testing.T) {
	faults := new(kit.Faults)
	run(t, 3, func(o *broker.Options) { o.Faults = faults }, func(c *cluster) {
		c.produce(40)
		_, err := faults.Add(kit.Fault{Path: "broker/history", Message: "history.Read", Times: 1})
		c.must(err)
		c.once(c.chart(orders).Notes, "node 1, which did not answer")
		c.produce(10)
		chart := c.chart(orders)
		c.once(chart.Notes, "has restarted")
		c.once(c.summary().Notes, "The rates lack node 1")
		c.once(slices.Compact(chart.Partial), "[true false]")
		c.equal("the last rate", c.last(orders, history.RecordsIn), 3)
		if peak := slices.Max(chart.Values[history.RecordsIn]); peak > 3.5 {
			c.Errorf("got a peak of %v records a second, want about 3", peak)
		}
	})
}

func TestARecreatedTopicHasNoPast(t *testing.T) {
	run(t, 1, nil, func(c *cluster) {
		c.produce(4)
		c.equal("records before", c.total(orders, history.RecordsIn), 12)
		_, err := c.admin.DeleteTopic(c.Context(), "orders")
		c.must(err)
		if _, err := c.reader.Chart(c.Context(), orders); !errors.Is(err, history.ErrNotFound) {
			c.Errorf("got %v, want %v", err, history.ErrNotFound)
		}
		c.create()
		time.Sleep(4 * time.Second)
		c.equal("records", c.total(orders, history.RecordsIn), 0)
		c.equal("the current rate", c.summary().Topics["orders"].RecordsIn, 0)
	})
}

func TestSamplingGoesOnAfterJumpsOfTheClock(t *testing.T) {
	clock := kit.NewSetClock(kit.RealClock{})
	run(t, 1, func(o *broker.Options) { o.Clock = clock }, func(c *cluster) {
		for _, jump := range []time.Duration{2 * time.Minute, -6 * time.Second, 72 * time.Hour, -72*time.Hour - 30*time.Minute} {
			clock.Jump(jump)
			c.produce(14)
			chart := c.chart(history.Query{Range: 5 * time.Minute})
			c.equal("the last time", float64(slices.Max(chart.Times)), float64(clock.Now().Unix()/2*2))
			c.equal("the peak", slices.Max(slices.DeleteFunc(chart.Values[history.RecordsIn], math.IsNaN)), 3)
		}
	})
}

func TestUsersSeeOnlyWhatTheyMayDescribe(t *testing.T) {
	run(t, 1, nil, func(c *cluster) {
		c.commit(0)
		c.produce(6)
		topic, group := acl.Topic("orders"), acl.Group("billing")
		for want, allowed := range map[string][]acl.Resource{
			"0 topics, 0 skewed, 0 groups, lag 0, 0 nodes, series [0 0 0]":  nil,
			"1 topics, 1 skewed, 0 groups, lag 0, 0 nodes, series [0 5 0]":  {topic},
			"0 topics, 0 skewed, 1 groups, lag 0, 0 nodes, series [0 0 0]":  {group},
			"1 topics, 1 skewed, 1 groups, lag 18, 0 nodes, series [0 5 2]": {topic, group},
			"0 topics, 0 skewed, 0 groups, lag 0, 1 nodes, series [10 0 0]": {acl.Cluster},
		} {
			c.reader.MayDescribe = func(resource acl.Resource) bool { return slices.Contains(allowed, resource) }
			var series []int
			for _, q := range []history.Query{all, orders, billing} {
				chart, err := c.reader.Chart(c.Context(), q)
				if series = append(series, len(chart.Values)); errors.Is(err, history.ErrDenied) != (chart.Values == nil) {
					c.Errorf("got %v with %d series", err, len(chart.Values))
				}
			}
			s := c.summary()
			c.once(fmt.Sprintf("%d topics, %d skewed, %d groups, lag %v, %d nodes, series %v", len(s.Topics),
				len(s.Skewed), len(s.Groups), s.Groups["billing"].Lag, len(s.Nodes), series), want)
		}
	})
}

func TestThePastOfADeletedGroupNeedsDescribeOnTheCluster(t *testing.T) {
	run(t, 1, nil, func(c *cluster) {
		c.commit(0)
		c.produce(4)
		_, err := c.admin.DeleteGroup(c.Context(), "billing")
		c.must(err)
		time.Sleep(4 * time.Second)
		c.equal("the peak", slices.Max(slices.DeleteFunc(c.chart(billing).Values[history.Lag], math.IsNaN)), 12)
		c.reader.MayDescribe = func(resource acl.Resource) bool { return resource == acl.Group("billing") }
		if chart, err := c.reader.Chart(c.Context(), billing); !errors.Is(err, history.ErrDenied) {
			c.Errorf("got %v, %v, want %v", chart.Values, err, history.ErrDenied)
		}
	})
}
