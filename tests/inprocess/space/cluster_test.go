package space

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var showLogs = flag.Bool("logs", false, "print the logs of the nodes")

// compacted is the name of a topic whose records get keys.
const compacted = "table"

const (
	fileBytes  = 1 << 20
	emptyBytes = 4*fileBytes + 256<<10 // of a node without records: its WAL, and small files
	large      = 40 << 10              // a batch that is not sorted for the sake of readers
	smallDisk  = 32 << 20
	largeDisk  = 1 << 30
	checkEvery = 20 * time.Second // log.retention_check_interval
	freeTime   = time.Minute      // the stated time in which deleted records leave the disk
)

type cluster struct {
	*testcluster.Cluster
	t      *testing.T
	ctx    context.Context
	nodes  []*node
	client *kgo.Client
	ends   map[string]int64 // by topic; each has one partition
}

type node struct {
	*cluster
	*testcluster.Node
	metrics *prometheus.Registry
}

// run runs a test on a cluster with one node for each disk size. change may be nil.
func run(t *testing.T, disks []int64, change func(*config.Storage), test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 6*time.Hour)
		defer cancel()
		c := &cluster{t: t, ctx: ctx, ends: map[string]int64{}}
		c.Cluster = testcluster.Start(t, len(disks), func(member *testcluster.Node) {
			n, s := &node{cluster: c, Node: member}, &member.Config
			s.Storage.WALFileBytes, s.Storage.CheckpointBytes = fileBytes, 4*fileBytes
			s.DataDir, s.Storage.ReserveBytes = "/data", 4*fileBytes
			s.Bind.Metrics, s.Admin.APIKey = member.Hostname+":8080", "the-key-of-these-tests"
			s.Log.SegmentBytes, s.Log.RetentionCheckInterval = fileBytes, checkEvery
			if n.Disk.SetCapacity(disks[s.NodeID-1]); change != nil {
				change(&s.Storage)
			}
			if *showLogs {
				member.Log = member.Log.Output(t.Output())
			}
			n.resetMetrics()
			c.nodes = append(c.nodes, n)
		})
		c.client = c.newClient(kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.ProducerLinger(0),
			kgo.ProducerBatchCompression(kgo.NoCompression()))
		test(t, c)
	})
}

func (n *node) resetMetrics() {
	n.metrics = prometheus.NewRegistry()
	n.Metrics = n.metrics
}

func (n *node) start() {
	n.resetMetrics()
	n.must(n.Start())
}

func (n *node) used() int64 {
	space, err := n.Disk.Free("/")
	n.must(err)
	return space.Total - space.Free
}

// takeRest plays another program that fills the disk to the last byte.
func (n *node) takeRest() { n.Disk.SetCapacity(n.used()) }

func (n *node) metric(name string) int64 {
	families, err := n.metrics.Gather()
	n.must(err)
	for _, family := range families {
		if m := family.GetMetric()[0]; family.GetName() == name {
			return int64(m.GetGauge().GetValue() + m.GetCounter().GetValue())
		}
	}
	n.t.Fatalf("no metric %s", name)
	return 0
}

// records returns the bytes that DescribeLogDirs reports.
func (n *node) records() int64 {
	dirs, err := kadm.NewClient(n.client).DescribeBrokerLogDirs(n.ctx, n.Config.NodeID, nil)
	n.must(err)
	return dirs.Size()
}

// checkBound checks that the disk holds at most 1.4 times the records, besides a fixed part.
func (n *node) checkBound(fixed int64) {
	n.t.Helper()
	if used, records := n.used(), n.records(); used > records*14/10+fixed {
		n.t.Fatalf("the disk holds %d KiB for %d KiB of records", used>>10, records>>10)
	}
}

func (c *cluster) newClient(options ...kgo.Opt) *kgo.Client {
	return c.Client(c.t, append(options, kgo.MetadataMinAge(100*time.Millisecond))...)
}

// create creates a topic on all nodes, led by the first.
func (c *cluster) create(topic string, retention time.Duration) {
	replicas := [][]int32{[]int32{1, 2, 3}[:len(c.nodes)]}
	configs := map[string]string{"retention.ms": fmt.Sprint(retention.Milliseconds())}
	c.must(topics.CreateAssigned(c.ctx, c.client, topic, replicas, configs))
	time.Sleep(time.Second)
}

func valueAt(offset int64, size int) []byte {
	return bytes.Repeat(binary.BigEndian.AppendUint64(nil, uint64(offset)), size/8)
}

// produce appends one batch to each topic, as many times as rounds says.
func (c *cluster) produce(rounds, size int, names ...string) error {
	for range rounds {
		for _, topic := range names {
			record := &kgo.Record{Topic: topic, Value: valueAt(c.ends[topic], size)}
			if topic == compacted { // No record replaces another.
				record.Key = record.Value[:8]
			}
			if err := c.client.ProduceSync(c.ctx, record).FirstErr(); err != nil {
				return err
			}
			c.ends[topic]++
			synctest.Wait()
		}
	}
	return nil
}

// fill produces until the leader's disk is full.
func (c *cluster) fill(names ...string) {
	c.t.Helper()
	if err := c.produce(smallDisk/large, large, names...); !errors.Is(err, kerr.KafkaStorageError) {
		c.t.Fatalf("got %v, want KAFKA_STORAGE_ERROR", err)
	}
}

// checkRecords reads all acknowledged records of a topic.
func (c *cluster) checkRecords(topic string, size int) {
	c.t.Helper()
	reader := c.newClient(kgo.ConsumeTopics(topic))
	defer reader.Close()
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	for next := int64(0); next < c.ends[topic]; {
		fetches := reader.PollFetches(ctx)
		c.must(fetches.Err())
		for _, r := range fetches.Records() {
			if r.Offset != next || !bytes.Equal(r.Value, valueAt(next, size)) {
				c.t.Fatalf("%s has a wrong record at offset %d", topic, next)
			}
			next++
		}
	}
}

func (c *cluster) partition(topic string) kadm.PartitionDetail {
	metadata, err := kadm.NewClient(c.client).Metadata(c.ctx, topic)
	c.must(err)
	return metadata.Topics[topic].Partitions[0]
}

func (c *cluster) inSync(topic string) int { return len(c.partition(topic).ISR) }

// deletions are the ways to delete all records of the topic "short". Each returns once it is due.
var deletions = map[string]func(*cluster){
	"DeleteTopics": func(c *cluster) { c.must(topics.Delete(c.ctx, c.client, "short")) },
	"DeleteRecords": func(c *cluster) {
		_, err := topics.DeleteRecords(c.ctx, c.client, "short", 0, c.ends["short"])
		c.must(err)
	},
	"retention": func(c *cluster) {
		c.must(topics.Configure(c.ctx, c.client, "short", "retention.ms", "1"))
		time.Sleep(checkEvery)
	},
}

func (c *cluster) within(limit time.Duration, what string, holds func() bool) {
	c.t.Helper()
	for end := time.Now().Add(limit); !holds(); time.Sleep(limit / 60) {
		if last := c.nodes[len(c.nodes)-1]; time.Now().After(end) {
			c.t.Fatalf("not within %v: %s; the last disk holds %d KiB", limit, what, last.used()>>10)
		}
	}
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}
