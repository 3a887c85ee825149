package disks

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// drain empties disks of a node.
func (c *cluster) drain(n *testcluster.Node, disks string) {
	c.t.Helper()
	c.setBrokerConfig(n, kafkaconfig.DrainedLogDirs, disks)
	time.Sleep(time.Second)
	c.awaitMoves(n)
	for _, dir := range c.describeDirs(n) {
		if strings.Contains(disks, dir.Dir) && (len(dir.Topics) > 0 || !dir.IsCordoned) {
			c.t.Fatalf("after the drain: got %+v", dir)
		}
	}
}

// pollValues returns the values that a client gets within a few seconds.
func (c *cluster) pollValues(client *kgo.Client) (values []string) {
	ctx, cancel := context.WithTimeout(c.ctx, 20*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
	}
	return values
}

func TestADrainKeepsGroupsTransactionsAndCompactedTopics(t *testing.T) {
	few := func(n *testcluster.Node) {
		n.Config.Groups.OffsetsPartitions, n.Config.Transactions.StatePartitions = 2, 2
	}
	run(t, 1, few, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.must(topics.Create(c.ctx, c.client, "jobs", 1, map[string]string{"cleanup.policy": "compact"}))
		committed := []kgo.Opt{kgo.ConsumeTopics("jobs"), kgo.FetchIsolationLevel(kgo.ReadCommitted())}
		member := c.Client(t, append(committed, kgo.ConsumerGroup("members"))...)
		queue := c.Client(t, kgo.ConsumeTopics("jobs"), kgo.ShareGroup("queue"))
		c.pollValues(queue) // A share group begins at the end.
		producer := c.Client(t, kgo.TransactionalID("job"), kgo.TransactionTimeout(10*time.Minute))
		write := func(value string) {
			c.must(producer.BeginTransaction())
			record := &kgo.Record{Topic: "jobs", Key: []byte(value), Value: []byte(value)}
			c.must(producer.ProduceSync(c.ctx, record).FirstErr())
		}
		expect := func(who string, client *kgo.Client, want ...string) {
			t.Helper()
			if got := c.pollValues(client); !slices.Equal(got, want) {
				t.Fatalf("%s got %q, want %q", who, got, want)
			}
		}
		write("aborted")
		c.must(producer.EndTransaction(c.ctx, kgo.TryAbort))
		write("first")
		c.must(producer.EndTransaction(c.ctx, kgo.TryCommit))
		expect("the group", member, "first")
		expect("the share group", queue, "aborted", "first")
		c.must(member.CommitUncommittedOffsets(c.ctx))
		member.Close()
		write("open")
		c.drain(n, "/disk1,/disk2")
		c.drain(n, "/disk1,/disk3") // Now every replica has moved.
		expect("a new reader", c.Client(t, committed...), "first")
		c.must(producer.EndTransaction(c.ctx, kgo.TryCommit))
		// It has acquired this record before the move, and gets it again as after any change of the leader.
		if got := slices.Compact(c.pollValues(queue)); !slices.Equal(got, []string{"open"}) {
			t.Fatalf("the share group got %q", got)
		}
		queue.Close()

		time.Sleep(5 * time.Second)
		c.must(n.Stop())
		damage.Remove(n.Disk, "/disk3")
		n.Config.DataDirs = "/disk2"
		c.must(n.Start())
		expect("the group", c.Client(t, append(committed, kgo.ConsumerGroup("members"))...), "open")
		expect("the share group", c.Client(t, kgo.ConsumeTopics("jobs"), kgo.ShareGroup("queue")))
	})
}

func TestADrainWaitsForADiskAndOutlastsARestart(t *testing.T) {
	run(t, 1, withStatus, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 8)
		c.produce("orders", 5)
		c.setBrokerConfig(n, kafkaconfig.CordonedLogDirs, "*")
		c.setBrokerConfig(n, kafkaconfig.DrainedLogDirs, "/disk2")
		c.must(n.Kill())
		c.must(n.Start())
		time.Sleep(20 * time.Second)
		if got := c.stalledMoves(n); !strings.Contains(got, "no other disk") {
			t.Errorf("got the problem %q while all disks are cordoned", got)
		}
		c.setBrokerConfig(n, kafkaconfig.CordonedLogDirs, "")
		time.Sleep(time.Second)
		c.awaitMoves(n)
		c.checkListed(n, map[string]int{"/disk2#0": 0, "/disk3#0": 4})
		c.checkRecords("orders")
	})
}

func TestSurplusShardsAreEmptiedAndRemoved(t *testing.T) {
	run(t, 1, twoShards, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 11)
		c.produce("orders", 3)
		c.must(n.Stop())
		n.Config.Storage.Shards = 1
		for range 2 {
			c.must(n.Start())
			c.produce("orders", 3)
			time.Sleep(20 * time.Second)
			c.must(n.Stop())
		}
		c.must(n.Start())
		c.checkListed(n, map[string]int{"/disk2#0": 4, "/disk3#0": 4})
		for _, file := range damage.Files(n.Disk, "/") {
			if strings.Contains(file, "shard-1") {
				t.Errorf("%s is left", file)
			}
		}
		c.checkRecords("orders")
	})
}
