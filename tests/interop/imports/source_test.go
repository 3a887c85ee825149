package imports

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// kind is what the topics of a source are like. They take turns.
type kind struct {
	name       string
	partitions int32
	configs    map[string]string
	codec      kgo.CompressionCodec
	write      func(w *writer) error
}

var kinds = []kind{
	{"plain", 3, nil, kgo.NoCompression(), (*writer).plain},
	{"small", 1, map[string]string{"retention.ms": "-1"}, kgo.SnappyCompression(), (*writer).small},
	{"payments", 2, map[string]string{"min.insync.replicas": "1"}, kgo.Lz4Compression(), (*writer).transactions},
	{"state", 2, map[string]string{
		"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0.01", "segment.bytes": "1048576",
	}, kgo.ZstdCompression(), (*writer).state},
	{"logs", 2, map[string]string{"message.timestamp.type": "LogAppendTime"}, kgo.GzipCompression(), (*writer).plain},
	{"trimmed", 2, map[string]string{"cleanup.policy": "compact,delete"}, kgo.NoCompression(), (*writer).trimmed},
	{"empty", 3, map[string]string{"flush.ms": "60000"}, kgo.NoCompression(), func(*writer) error { return nil }},
}

// writer fills one topic.
type writer struct {
	ctx     context.Context
	address string
	kind    *kind
	topic   string
	bytes   int
	random  *rand.Rand
	admin   *kadm.Client
}

// fill creates topics with so many bytes together, and returns their names.
func fill(t *testing.T, address string, topics, bytes int) []string {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	group, ctx := errgroup.WithContext(bounded(t))
	group.SetLimit(4)
	admin := kadm.NewClient(kafka.Connect(t, address))
	admin.SetTimeoutMillis(int32(node.Deadline.Milliseconds()))
	names := make([]string, topics)
	for i := range topics {
		one := &kinds[i%len(kinds)]
		names[i] = fmt.Sprintf("%s-%d", one.name, i/len(kinds))
		configs := map[string]*string{}
		for key, value := range one.configs {
			configs[key] = &value
		}
		if _, err := admin.CreateTopic(ctx, one.partitions, 1, configs, names[i]); err != nil {
			t.Fatal(errors.Join(err, group.Wait())) // A writer that fails ends the context.
		}
		group.Go(func() error {
			w := &writer{ctx, address, one, names[i], bytes / topics, rand.New(rand.NewPCG(seed, uint64(i))), admin}
			if err := one.write(w); err != nil {
				return fmt.Errorf("write %s: %w", names[i], err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	return names
}

func (w *writer) client(options ...kgo.Opt) (*kgo.Client, error) {
	return kafka.NewClient(w.address, append(options, kgo.DefaultProduceTopic(w.topic), kgo.ProducerBatchCompression(w.kind.codec))...)
}

// record returns a record whose text compresses somewhat, sometimes with headers, or without key or value.
func (w *writer) record(i, size int) *kgo.Record {
	value := make([]byte, 0, size)
	for len(value) < size {
		value = strconv.AppendUint(value, w.random.Uint64N(1_000_000), 36)
		value = append(value, " order "...)
	}
	r := &kgo.Record{Key: []byte(strconv.Itoa(i % 500)), Value: value[:size]}
	switch i % 50 {
	case 1:
		r.Headers = []kgo.RecordHeader{{Key: "trace", Value: []byte{0, 1, 0xff}}, {Key: ""}}
	case 2:
		r.Value = nil
	case 3:
		r.Timestamp = time.UnixMilli(int64(i) * 1000)
	}
	return r
}

func (w *writer) produce(client *kgo.Client, bytes, size int) error {
	var first error
	for i := range bytes / size {
		client.Produce(w.ctx, w.record(i, size), func(_ *kgo.Record, err error) {
			if first == nil {
				first = err
			}
		})
	}
	if err := client.Flush(w.ctx); err != nil {
		return err
	}
	return first
}

func (w *writer) plain() error {
	client, err := w.client()
	if err != nil {
		return err
	}
	defer client.Close()
	return w.produce(client, w.bytes, 1000)
}

// small writes batches of one record, as producers do that send at once.
func (w *writer) small() error {
	client, err := w.client(kgo.MaxBufferedRecords(1000), kgo.ProducerBatchMaxBytes(1024), kgo.DisableIdempotentWrite())
	if err != nil {
		return err
	}
	defer client.Close()
	return w.produce(client, w.bytes, 700)
}

// transactions writes some that are committed and some that are aborted, the last one too.
func (w *writer) transactions() error {
	const each = 50_000
	client, err := w.client(kgo.TransactionalID(w.topic), kgo.TransactionTimeout(node.Deadline))
	if err != nil {
		return err
	}
	defer client.Close()
	for i := range max(w.bytes/each, 6) {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		if err := w.produce(client, each, 500); err != nil {
			return err
		}
		if err := client.EndTransaction(w.ctx, kgo.TransactionEndTry(i%3 != 2)); err != nil {
			return err
		}
	}
	return nil
}

// state writes the same keys over and over, so that compaction makes holes.
func (w *writer) state() error {
	client, err := w.client()
	if err != nil {
		return err
	}
	defer client.Close()
	for range 3 {
		if err := w.produce(client, w.bytes/3, 800); err != nil {
			return err
		}
		select { // for segment.ms to pass
		case <-time.After(1100 * time.Millisecond):
		case <-w.ctx.Done():
		}
	}
	return w.produce(client, 10*800, 800)
}

// trimmed deletes the first half of one partition and all of the other.
func (w *writer) trimmed() error {
	if err := w.plain(); err != nil {
		return err
	}
	ends, err := w.admin.ListEndOffsets(w.ctx, w.topic)
	if err != nil {
		return err
	}
	starts := kadm.Offsets{}
	ends.Each(func(one kadm.ListedOffset) {
		starts.AddOffset(one.Topic, one.Partition, one.Offset/(2-int64(one.Partition)), -1)
	})
	answers, err := w.admin.DeleteRecords(w.ctx, starts)
	if err != nil {
		return err
	}
	return answers.Error()
}
