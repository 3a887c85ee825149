package erasure

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const (
	rounds        = 2
	stepsPerRound = 30
	// settleTime lets all replicas apply and compact what the leader has.
	settleTime = 10 * time.Second
)

// kinds has the configs of the topics. The first one is never deleted from.
var kinds = []map[string]string{
	{"retention.ms": "-1"},
	{"retention.ms": "-1", "segment.ms": "3000"},
	{"retention.ms": "-1"},
	{"retention.ms": "4000", "segment.ms": "1000"},
	{"retention.ms": "-1", "segment.ms": "1000", "remote.storage.enable": "true", "local.retention.ms": "1000"},
	{
		"cleanup.policy": "compact", "segment.ms": "1000", "max.compaction.lag.ms": "1000",
		"delete.retention.ms": "1000", "min.cleanable.dirty.ratio": "0.0",
	},
}

const archive, expiring, compacted = 0, 3, 5

// topic is the model of a topic with one partition.
type topic struct {
	name    string
	records []*kgo.Record // by offset
	start   int64         // of the last DeleteRecords
}

type history struct {
	*testcluster.Cluster
	t          *testing.T
	ctx        context.Context
	random     *rand.Rand
	eraseAfter time.Duration
	bucket     *vfs.Mem
	client     *kgo.Client
	topics     []*topic // by kind
	serial     int      // of the last name or mark
	produced   atomic.Int64
	observers  map[int32]*sharedlogtest.Observer
}

func newHistory(t *testing.T, seed uint64) *history {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	t.Cleanup(cancel)
	h := &history{
		t: t, ctx: ctx, random: rand.New(rand.NewPCG(seed, 0xe7a5e)), bucket: vfs.NewMem(),
		topics: make([]*topic, len(kinds)), observers: map[int32]*sharedlogtest.Observer{},
	}
	h.eraseAfter = time.Duration(20+h.random.IntN(40)) * time.Second
	h.Cluster = testcluster.Start(t, []int{3, 1, 1}[seed%3], func(n *testcluster.Node) {
		s := &n.Config
		s.DataDir, s.Remote.URL, s.Remote.BackupInterval = "/data", "/bucket", config.Unlimited
		s.Storage.WALFileBytes, s.Storage.CheckpointBytes, s.Storage.EraseAfter = 1<<20, 2<<20, h.eraseAfter
		s.Storage.SortAfter, s.Storage.SortRate = sharedlogtest.Settings(seed<<8 | uint64(s.NodeID))
		s.Storage.SortRate = max(s.Storage.SortRate, 1<<20) // Compaction waits for sorting.
		s.Log.RetentionCheckInterval, s.Log.CompactionCheckInterval = time.Second, time.Second
		s.Log.CompactionMemory = 1 << 20
		switch seed % 4 {
		case 1:
			s.DataDirs = "/disk2"
		case 3:
			s.Storage.Shards = 2
		}
		h.prepare(n)
	})
	h.client = h.Client(t, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.WithHooks(h),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ManualFlushing())
	for kind := range kinds {
		h.create(kind)
	}
	return h
}

// OnProduceBatchWritten implements kgo.HookProduceBatchWritten.
func (h *history) OnProduceBatchWritten(_ kgo.BrokerMetadata, _ string, _ int32, m kgo.ProduceBatchMetrics) {
	const batchHeaderBytes = 61
	h.produced.Add(int64(m.UncompressedBytes) + batchHeaderBytes)
}

func (h *history) prepare(n *testcluster.Node) {
	observer := sharedlogtest.NewObserver()
	h.observers[n.Config.NodeID] = observer
	n.FS, n.Metrics = vfs.Mount(n.Disk, "/bucket", h.bucket), observer.Metrics
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) run() (leaks []string) {
	for round := 0; round < rounds && len(leaks) == 0; round++ {
		for range stepsPerRound {
			h.step()
			time.Sleep(time.Duration(h.random.IntN(600)) * time.Millisecond)
		}
		if h.random.IntN(3) == 0 {
			h.burst()
		}
		leaks = h.awaitErasure()
	}
	return leaks
}

// burst fills whole WAL files with values that expire, for so long that the WAL reuses these files.
func (h *history) burst() {
	h.t.Log("burst")
	for range 400 {
		h.produce(expiring, 3, 10<<10)
		time.Sleep(30 * time.Millisecond)
	}
}

func (h *history) step() {
	kind := 1 + h.random.IntN(len(kinds)-1)
	switch topic, choice := h.topics[kind], h.random.IntN(20); {
	case choice == 0:
		h.restart()
		time.Sleep(settleTime)
	case choice == 1:
		h.t.Log("delete", topic.name)
		h.must(topics.Delete(h.ctx, h.client, topic.name))
		h.client.PurgeTopicsFromClient(topic.name)
		h.create(kind)
	case choice < 7 && kind != compacted && kind != expiring:
		h.read(kind) // This fills the cache of a tiered topic.
		topic.start += h.random.Int64N(int64(len(topic.records)) - topic.start + 1)
		h.t.Log("trim", topic.name, topic.start)
		_, err := topics.DeleteRecords(h.ctx, h.client, topic.name, 0, topic.start)
		h.must(err)
	default:
		h.produce(archive, 1, h.random.IntN(200<<10))
		h.produce(kind, 1+h.random.IntN(5), []int{0, 500, 20 << 10}[h.random.IntN(3)])
	}
}

func (h *history) create(kind int) {
	h.serial++
	h.topics[kind] = &topic{name: fmt.Sprintf("kind%d.%d", kind, h.serial)}
	h.must(topics.CreateReplicated(h.ctx, h.client, h.topics[kind].name, 1, int16(len(h.Nodes)), kinds[kind]))
	time.Sleep(time.Second)
}

// produce writes one batch. Its values have their mark at both ends, and its last record is no tombstone.
func (h *history) produce(kind, count, padding int) {
	topic := h.topics[kind]
	result := kgo.AbortingFirstErrPromise(h.client)
	for i := range count {
		h.serial++
		record := &kgo.Record{Topic: topic.name, Key: fmt.Append(nil, "key-", h.random.IntN(4))}
		if i == count-1 || h.random.IntN(4) > 0 {
			record.Value = fmt.Appendf(nil, "<mark %d>%s<mark %[1]d>", h.serial, bytes.Repeat([]byte("."), padding))
		}
		topic.records = append(topic.records, record)
		h.client.Produce(h.ctx, record, result.Promise())
	}
	h.must(h.client.Flush(h.ctx))
	h.must(result.Err())
}

// restart stops a node, or cuts its power, and starts it again.
func (h *history) restart() {
	n := h.Nodes[h.random.IntN(len(h.Nodes))]
	h.checkCopied(n)
	if h.random.IntN(3) == 0 {
		h.t.Log("stop node", n.Config.NodeID)
		h.must(n.Stop())
	} else {
		h.t.Log("cut the power of node", n.Config.NodeID)
		h.must(n.Kill())
		n.Disk = n.Disk.CrashClone(rand.New(rand.NewPCG(h.random.Uint64(), 0)))
	}
	h.prepare(n)
	h.must(n.Start())
}
