package mirrors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
)

// The topics that the test writes itself.
const (
	payments = "payments" // has transactions
	state    = "state"    // is compacted
	trimmed  = "trimmed"  // loses its first records, and gets more partitions
	late     = "late"     // is created while the mirror runs
)

// partitions is how many each topic has at first.
const partitions = 3

func (s side) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s side) create(topic string, configs ...string) {
	s.t.Helper()
	set := map[string]*string{}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		set[key] = &value
	}
	_, err := s.admin.CreateTopic(bounded(s.t), partitions, 1, set, topic)
	s.must(err)
}

// furnish creates topics with aborted transactions and the holes of compaction, a group and ACLs.
func (s side) furnish() {
	s.t.Helper()
	s.create(payments)
	s.create(state, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0.01")
	s.create(trimmed, "retention.ms=-1", "message.timestamp.type=LogAppendTime")
	s.write(trimmed, kgo.GzipCompression())
	s.transact()
	until(s.t, "a compaction", func(context.Context) error {
		s.write(state, kgo.ZstdCompression())
		log := s.read(state)
		for partition := range int32(partitions) {
			if _, kept := log[position{place{state, partition}, 0}]; kept {
				return errors.New("the first record is still there")
			}
		}
		return nil
	})
	s.commit("audit", 7, trimmed)
	s.allow("alice", "bob")
}

// records returns records for all partitions, with the same keys each time. Some have headers, and some of those
// for a compacted topic are tombstones.
func records(topic string) (all []*kgo.Record) {
	for i := range 300 {
		r := kgo.KeyStringRecord(fmt.Sprint("key-", i%100), fmt.Sprint(topic, "-", i, "-", time.Now().UnixNano()))
		if r.Topic = topic; i%10 == 1 {
			r.Headers = []kgo.RecordHeader{{Key: "trace", Value: []byte{0, 1, 0xff}}}
		}
		if topic == state && i%7 == 2 {
			r.Value = nil
		}
		all = append(all, r)
	}
	return all
}

func (s side) write(topic string, codec kgo.CompressionCodec) {
	s.t.Helper()
	client := kafka.Connect(s.t, s.address, kgo.ProducerBatchCompression(codec))
	defer client.Close()
	s.must(client.ProduceSync(bounded(s.t), records(topic)...).FirstErr())
}

// begin writes the records of a transaction, and returns the function that ends it.
func (s side) begin(id string) (end func(kgo.TransactionEndTry)) {
	s.t.Helper()
	client := kafka.Connect(s.t, s.address, kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute),
		kgo.ProducerBatchCompression(kgo.Lz4Compression()), kgo.AlwaysRetryEOF())
	s.must(client.BeginTransaction())
	s.must(client.ProduceSync(bounded(s.t), records(payments)...).FirstErr())
	return func(how kgo.TransactionEndTry) {
		s.t.Helper()
		defer client.Close()
		s.must(client.EndTransaction(bounded(s.t), how))
	}
}

// transact writes an aborted transaction that overlaps a committed one.
func (s side) transact() {
	s.t.Helper()
	first, second := s.begin("first"), s.begin("second")
	first(kgo.TryAbort)
	second(kgo.TryCommit)
}

// commit gives a group the same offset in the first partitions of topics.
func (s side) commit(group string, offset int64, topics ...string) {
	s.t.Helper()
	offsets := kadm.Offsets{}
	for _, topic := range topics {
		for partition := range int32(partitions) {
			offsets.AddOffset(topic, partition, offset, -1)
		}
	}
	until(s.t, "a commit of "+group, func(ctx context.Context) error { return s.admin.CommitAllOffsets(ctx, group, offsets) })
}

func readers(users ...string) *kadm.ACLBuilder {
	acls := kadm.NewACLs().Topics("pay").Groups("billing").ResourcePatternType(kadm.ACLPatternPrefixed).
		Allow(users...).AllowHosts("*").Operations(kadm.OpRead)
	acls.PrefixUser()
	return acls
}

func (s side) allow(users ...string) {
	s.t.Helper()
	results, err := s.admin.CreateACLs(bounded(s.t), readers(users...))
	for _, result := range results {
		err = cmp.Or(err, result.Err)
	}
	s.must(err)
}

// change changes one of each thing that a mirror follows besides records.
func (s side) change() {
	s.t.Helper()
	ctx := bounded(s.t)
	s.create(late, "max.message.bytes=500000")
	s.write(late, kgo.SnappyCompression())

	grown, err := s.admin.CreatePartitions(ctx, 2, trimmed)
	s.must(cmp.Or(err, grown.Error()))
	until(s.t, "the new partitions", func(context.Context) error {
		if s.write(trimmed, kgo.NoCompression()); s.ends(trimmed)[place{trimmed, partitions + 1}] == 0 {
			return errors.New("the last one has no record")
		}
		return nil
	})

	starts := kadm.Offsets{} // One is in the middle of a batch, and one at the end.
	starts.AddOffset(trimmed, 0, 5, -1)
	starts.AddOffset(trimmed, 1, s.ends(trimmed)[place{trimmed, 1}], -1)
	deleted, err := s.admin.DeleteRecords(ctx, starts)
	s.must(cmp.Or(err, deleted.Error()))

	// This request replaces all configs, so it also removes one. Kafka 2.1 has no other.
	altered, err := s.admin.AlterTopicConfigsState(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: new("999999999")}}, trimmed)
	s.must(err)
	s.must(altered[0].Err)

	s.allow("carol")
	removed, err := s.admin.DeleteACLs(ctx, readers("bob"))
	s.must(err)
	s.must(removed[0].Err)
	s.commit("audit", 9, trimmed, late)
}
