package tier_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

const (
	topic = "events"
	grace = 20 * time.Second
	lag   = time.Minute
)

// world is a node with a bucket in a folder, all in memory and in virtual time.
type world struct {
	*testcluster.Node
	t       *testing.T
	trouble atomic.Pointer[func(vfs.Op) error] // of the bucket
	client  *kgo.Client
	admin   *kadm.Client
	began   time.Time // the time of record 0; each one is a second later
	written int64
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newWorld starts the node and makes a topic that keeps about two of its small segments on the disk.
func newWorld(t *testing.T) *world {
	w := &world{t: t, began: time.Now().Add(-24 * time.Hour)}
	w.Node = testcluster.Start(t, 1, w.configure).StopAtEnd(t).Nodes[0]
	w.client = w.newClient(kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	w.admin = kadm.NewClient(w.client)
	_, err := w.admin.CreateTopic(t.Context(), 1, 1, map[string]*string{
		"remote.storage.enable": new("true"), "internal.segment.bytes": new("10000"),
		"local.retention.bytes": new("20000"),
	}, topic)
	must(t, err)
	return w
}

func (w *world) configure(n *testcluster.Node) {
	must(w.t, vfs.MkdirAllSync(n.Disk, "/bucket"))
	c := &n.Config
	c.DataDir, c.Bind.Metrics, n.Faults = "/data", "node-1:10001", new(kit.Faults)
	c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 1<<20, 4<<20
	c.Groups.OffsetsPartitions, c.Log.RetentionCheckInterval = 1, 5*time.Second
	c.Remote.URL, c.Remote.Grace, c.Remote.Lag, c.Remote.BackupInterval = "/bucket", grace, lag, config.Unlimited
	c.Remote.AgeKeyFile = encrypted.KeyFile()
	n.Inject = func(op vfs.Op) error {
		if trouble := w.trouble.Load(); trouble != nil && strings.HasPrefix(op.Name, "/bucket") {
			return (*trouble)(op)
		}
		return nil
	}
}

func (w *world) newClient(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.ProducerLinger(0), kgo.MetadataMinAge(100*time.Millisecond))
	return w.Cluster.Client(w.t, options...)
}

func valueAt(offset int64) []byte { return bytes.Repeat(fmt.Appendf(nil, "%09d ", offset), 100) }

func (w *world) timeAt(offset int64) time.Time {
	return w.began.Add(time.Duration(offset) * time.Second)
}

// write appends records of 1,000 bytes, each in a batch of its own.
func (w *world) write(count int) {
	w.t.Helper()
	for range count {
		record := &kgo.Record{Value: valueAt(w.written), Timestamp: w.timeAt(w.written)}
		must(w.t, w.client.ProduceSync(w.t.Context(), record).FirstErr())
		w.written++
	}
}

// read checks that a consumer gets all records from an offset on.
func (w *world) read(from int64) {
	w.t.Helper()
	client := w.newClient(kgo.FetchMaxPartitionBytes(3000), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}))
	defer client.Close()
	ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Minute)
	defer cancel()
	for from < w.written {
		fetches := client.PollFetches(ctx)
		must(w.t, fetches.Err())
		for record := range fetches.RecordsAll() {
			if record.Offset != from || !bytes.Equal(record.Value, valueAt(from)) {
				w.t.Fatalf("got offset %d with %.20q, want %d", record.Offset, record.Value, from)
			}
			from++
		}
	}
}

// fetch asks once, without waiting, and returns how many bytes of records came.
func (w *world) fetch(offset int64) (int, error) {
	topics, err := w.admin.ListTopics(w.t.Context(), topic)
	must(w.t, err)
	req := kmsg.NewPtrFetchRequest()
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 1<<20
	req.Topics = []kmsg.FetchRequestTopic{{
		Topic: topic, TopicID: topics[topic].ID, Partitions: []kmsg.FetchRequestTopicPartition{p},
	}}
	answer, err := req.RequestWith(w.t.Context(), w.client.Broker(1))
	must(w.t, err)
	one := answer.Topics[0].Partitions[0]
	return len(one.RecordBatches), kerr.ErrorForCode(one.ErrorCode)
}

// The times of ListOffsets that stand for something else.
const (
	earliest, largest, earliestLocal, latestTiered, earliestPending = -2, -3, -4, -5, -6
)

// list asks ListOffsets once.
func (w *world) list(timestamp int64) (int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	p := kmsg.NewListOffsetsRequestTopicPartition()
	req.TimeoutMillis, p.Timestamp = 2000, timestamp
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	answer, err := req.RequestWith(w.t.Context(), w.client.Broker(1))
	must(w.t, err)
	one := answer.Topics[0].Partitions[0]
	return one.Offset, kerr.ErrorForCode(one.ErrorCode)
}

func (w *world) offset(timestamp int64) int64 {
	w.t.Helper()
	offset, err := w.list(timestamp)
	must(w.t, err)
	return offset
}

// alter sets configs of the topic, names and values in turn.
func (w *world) alter(pairs ...string) error {
	var changes []kadm.AlterConfig
	for i := 0; i < len(pairs); i += 2 {
		changes = append(changes, kadm.AlterConfig{Name: pairs[i], Value: &pairs[i+1]})
	}
	answers, err := w.admin.AlterTopicConfigs(w.t.Context(), changes, topic)
	must(w.t, err)
	if answers[0].Err != nil {
		return fmt.Errorf("%w: %s", answers[0].Err, answers[0].ErrMessage)
	}
	return nil
}

// objects returns the names of all that the bucket has of topics.
func (w *world) objects() (names []string) {
	all, err := w.bucket().List(w.t.Context(), "")
	must(w.t, err)
	for _, object := range all {
		if strings.Contains(object.Name, "/topics/") {
			names = append(names, object.Name)
		}
	}
	return names
}

func (w *world) bucket() bucket.Bucket {
	b, err := bucket.Open(bucket.Options{URL: "/bucket", FS: w.Disk})
	must(w.t, err)
	return encrypted.View(b)
}

// pass lets virtual time go by.
func pass(d time.Duration) { <-time.After(d) }
