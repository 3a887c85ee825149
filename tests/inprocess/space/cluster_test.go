package space

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var showLogs = flag.Bool("logs", false, "print the logs of the nodes")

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
	t       *testing.T
	ctx     context.Context
	network *memnet.Network
	nodes   []*node
	client  *kgo.Client
	ends    map[string]int64 // by topic; each has one partition
}

type node struct {
	*cluster
	settings config.Config
	disk     *vfs.Mem
	running  *broker.Running
	metrics  *prometheus.Registry
	killed   *atomic.Bool
}

// run runs a test on a cluster with one node for each disk size. change may be nil.
func run(t *testing.T, disks []int64, change func(*config.Storage), test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 6*time.Hour)
		defer cancel()
		c := &cluster{t: t, ctx: ctx, network: memnet.New(), ends: map[string]int64{}}
		var started sync.WaitGroup
		for i, size := range disks {
			n := &node{cluster: c, settings: settingsOf(i, len(disks)), disk: vfs.NewMem()}
			if n.disk.SetCapacity(size); change != nil {
				change(&n.settings.Storage)
			}
			c.nodes = append(c.nodes, n)
			started.Go(n.start)
			defer n.kill()
		}
		started.Wait()
		c.client = c.newClient(kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.ProducerLinger(0),
			kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer c.client.Close()
		test(t, c)
	})
}

func settingsOf(index, nodes int) config.Config {
	c := config.Default()
	for id := int32(1); id <= int32(nodes); id++ {
		c.Peers = append(c.Peers, config.Peer{
			ID: id, Kafka: fmt.Sprintf("node-%d:9092", id), Raft: fmt.Sprintf("node-%d:5001", id),
		})
	}
	self := c.Peers[index]
	c.NodeID, c.DataDir = self.ID, "/data"
	c.Bind.Kafka, c.Advertise.Kafka, c.Bind.Metrics = self.Kafka, self.Kafka, config.Off
	if nodes == 1 {
		c.Peers = nil
	} else {
		c.Bind.Raft, c.PeerSecret = self.Raft, "all-nodes-are-in-one-process"
	}
	c.Storage.WALFileBytes, c.Storage.CheckpointBytes = fileBytes, 4*fileBytes
	c.Storage.ReserveBytes = 4 * fileBytes
	c.Log.SegmentBytes, c.Log.RetentionCheckInterval = fileBytes, checkEvery
	return c
}

func (n *node) start() {
	killed, log := new(atomic.Bool), zerolog.Nop()
	if *showLogs {
		log = zerolog.New(n.t.Output()).Level(zerolog.InfoLevel).With().Timestamp().Logger()
	}
	n.killed, n.metrics = killed, prometheus.NewRegistry()
	ctx, cancel := context.WithTimeout(n.ctx, time.Minute)
	defer cancel()
	var err error
	n.running, err = broker.Start(ctx, broker.Options{
		Config: n.settings, Log: log, Metrics: n.metrics,
		Network: n.network.Host(fmt.Sprint("node-", n.settings.NodeID)),
		FS: vfs.NewFaulty(n.disk, func(vfs.Op) error {
			if killed.Load() {
				return errors.New("the process was killed")
			}
			return nil
		}),
	})
	n.must(err)
}

func (n *node) kill() {
	if n.killed.Store(true); n.running != nil {
		n.running.System().Shutdown()
	}
	n.running = nil
}

func (n *node) used() int64 {
	space, err := n.disk.Free("/")
	n.must(err)
	return space.Total - space.Free
}

// takeRest plays another program that fills the disk to the last byte.
func (n *node) takeRest() { n.disk.SetCapacity(n.used()) }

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
	dirs, err := kadm.NewClient(n.client).DescribeBrokerLogDirs(n.ctx, n.settings.NodeID, nil)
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
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers("node-1:9092"),
		kgo.Dialer(c.network.DialContext), kgo.MetadataMinAge(100*time.Millisecond))...)
	c.must(err)
	return client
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

func (c *cluster) inSync(topic string) int {
	metadata, err := kadm.NewClient(c.client).Metadata(c.ctx, topic)
	c.must(err)
	return len(metadata.Topics[topic].Partitions[0].ISR)
}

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
