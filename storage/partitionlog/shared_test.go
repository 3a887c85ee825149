package partitionlog

import (
	"bytes"
	"errors"
	flags "flag"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// attachedLogs returns the empty replicas of a node, for tests that choose the batches themselves.
func attachedLogs(t *testing.T, count int, c Config) []*modelReplica {
	n := &modelNode{t: t, rng: rand.New(rand.NewPCG(1, 1)), disk: newMem(t), seen: map[string]int{}}
	for i := range count {
		n.replicas = append(n.replicas,
			&modelReplica{modelNode: n, number: i, config: c, entries: make([]committedEntry, 1)})
	}
	must(t, n.boot())
	return n.replicas
}

// produce writes a batch to the WAL and applies it.
func (r *modelReplica) produce(b batch.Batch) {
	r.written++
	e := wal.Entry{Index: r.written, Data: b}
	r.entries, r.batches = append(r.entries, committedEntry{Entry: e}), append(r.batches, b)
	must(r.t, r.wal.Append([]wal.Update{{Group: r.group, Entries: []wal.Entry{e}}}))
	must(r.t, r.apply(r.written))
}

func TestAppendsAndCheckpointsOfAnAttachedLogTouchNoFile(t *testing.T) {
	r := attachedLogs(t, 1, smallConfig())[0]
	var touched []vfs.Op
	r.fs = vfs.NewFaulty(r.disk, func(op vfs.Op) error {
		touched = append(touched, op)
		return nil
	})
	must(t, r.rebuild())
	produce := func(batches int) {
		for i := range batches {
			r.produce(sentAt(r.log.View().End(), int64(i%5)))
			r.checkpointNow()
		}
	}
	for _, when := range []string{"before the first sort", "after a sort"} {
		touched = nil
		if produce(50); len(touched) > 0 || r.log.View().Segments() < 3 {
			t.Errorf("%s: got %d segments and the operations %+v", when, r.log.View().Segments(), touched)
		}
		r.sortAll()
		for sorted := r.log.local.last(); r.log.local.last() == sorted; { // closing a segment that has a file looks at it
			produce(1)
		}
	}
	want := producers.EncodeInline(r.log.producers.table)
	must(t, r.crash())
	must(t, r.compareBatches(r.log.View(), 0))
	if got := producers.EncodeInline(r.log.producers.table); !bytes.Equal(got, want) {
		t.Errorf("got the producers %x, want %x", got, want)
	}
}

func TestReadLeavesOutThePartOfALargeSharedBatch(t *testing.T) {
	r := attachedLogs(t, 1, Config{TopicID: testTopic})[0]
	for i := range protocol.Offset(3) {
		r.produce(batch.Build(batch.Options{BaseOffset: i}, batch.Record{Value: make([]byte, sharedlog.SendBytes)}))
	}
	size := len(r.batches[0])
	for _, c := range []struct{ limit, batches, omitted int }{
		{1, 1, 0}, {size + 1, 1, 1}, {2 * size, 2, 0}, {3*size - 1, 2, size - 1}, {4 * size, 3, 0},
	} {
		region, err := r.log.View().Read(0, c.limit, true)
		must(t, err)
		next, err := r.log.View().Next(region)
		must(t, err)
		if int(region.Length) != c.batches*size || int(region.Omitted) != c.omitted || int(next) != c.batches {
			t.Errorf("got %d bytes up to offset %d and %d omitted, want %+v", region.Length, next, region.Omitted, c)
		}
		region.Release()
	}
}

// sentAt returns a batch of an idempotent producer.
func sentAt(base protocol.Offset, id int64) batch.Batch {
	o := batch.Options{BaseOffset: base, Producer: &batch.Producer{ID: id, Sequence: int32(base)}}
	return batch.Build(o, batch.Record{Timestamp: int64(base), Value: []byte("value")})
}

func TestLargeProducerTableLeavesTheState(t *testing.T) {
	r := attachedLogs(t, 1, Config{TopicID: testTopic})[0]
	for id := range int64(maxInlineProducers + 1) {
		r.produce(sentAt(protocol.Offset(id), id))
	}
	for _, want := range []int{maxInlineProducers + 1, 10} {
		end := r.log.View().End()
		r.log.ExpireProducers(end, int64(end)-int64(want))
		r.checkpointNow()
		must(t, r.crash())
		inFile := r.log.files.snapshot.Load() != nil
		if got := r.log.producers.table.Len(); got != want || inFile != (want > maxInlineProducers) {
			t.Errorf("got %d producers, want %d; in a file: %t", got, want, inFile)
		}
	}
}

// TestLargeActiveIndexesRollOverTheBudget simulates the counters of many other logs, which leave share bytes.
func TestLargeActiveIndexesRollOverTheBudget(t *testing.T) {
	const limit, share, others = 1 << 20, 1024, 1<<20 - 1024
	logs := attachedLogs(t, 2, Config{TopicID: testTopic, IndexIntervalBytes: 1})
	busy, quiet, shared := logs[0], logs[1], logs[0].shared
	shared.LimitIndexes(limit)
	shared.open.Store(limit / share)
	shared.indexBytes.Add(others)
	for i := range protocol.Offset(300) {
		busy.produce(sentAt(i, 1))
		busy.checkpointNow()
		if busy.log.local.shard.indexOverBudget() {
			quiet.produce(sentAt(quiet.log.View().End(), 1))
			quiet.checkpointNow()
		}
		if got := len(busy.log.local.active.Offsets) + len(busy.log.local.active.Times); got > share+20 {
			t.Fatalf("the active index has %d bytes, want at most one batch more than %d", got, share)
		}
	}
	if a, b := busy.log.View().Segments(), quiet.log.View().Segments(); a != 6 || b != 1 {
		t.Errorf("got %d and %d segments, want 6 and 1", a, b)
	}
	must(t, errors.Join(busy.log.Close(), quiet.log.Delete()))
	if got := shared.indexBytes.Load() - others; got != 0 {
		t.Errorf("closed logs still count %d bytes", got)
	}
}

func TestOnlyAQuietCompactedLogLeavesItsBatchesToTheSorter(t *testing.T) {
	config := compactConfig()
	config.SegmentBytes = 1 << 20
	r := attachedLogs(t, 1, config)[0]
	shared := r.log.config.shared
	produce := func(bytes int) (sharedBytes int64) {
		for ; bytes > 0; bytes -= 32 << 10 {
			record := batch.Record{Key: []byte("a"), Value: make([]byte, 32<<10)}
			r.produce(batch.Build(batch.Options{BaseOffset: r.log.View().End()}, record))
		}
		for _, part := range r.log.local.captureShared().Ranges {
			sharedBytes += part.To - part.From
		}
		return sharedBytes
	}
	withoutRoom := produce(2 * busyBytes)
	shared.SetRoom(true)
	if got := produce(busyBytes); withoutRoom < 2*busyBytes || got != withoutRoom {
		t.Errorf("a busy log has left %d bytes in the shared log on a full disk, and %d in all", withoutRoom, got)
	}
	if r.checkpointNow(); shared.Awaited() < busyBytes {
		t.Errorf("got %d bytes that compaction waits for, want at least %d", shared.Awaited(), busyBytes)
	}
	must(t, r.crash())
	must(t, r.compareBatches(r.log.View(), 0))
	shared = r.log.config.shared
	shared.SetRoom(true)
	r.sortAll()
	if r.checkpointNow(); shared.Awaited() != 0 {
		t.Errorf("after the sort, compaction waits for %d bytes", shared.Awaited())
	}
	produce(2 * busyBytes)
	for range 3 {
		r.checkpointNow()
	}
	if before, after := produce(0), produce(1); after <= before {
		t.Errorf("a log that has become quiet has %d bytes in the shared log, and had %d", after, before)
	}
	if r.log.Close(); shared.Awaited() != 0 {
		t.Errorf("a closed log still counts %d bytes", shared.Awaited())
	}
}

// TestFutureLogReplacesALogWithoutADirectory, in a running node and after a crash before the promotion.
func TestFutureLogReplacesALogWithoutADirectory(t *testing.T) {
	for _, promote := range []bool{false, true} {
		r, leader := attachedLogs(t, 1, compactConfig())[0], openLog(t, newMem(t), compactConfig(), nil, Boot)
		r.produce(batch.Build(batch.Options{}, batch.Record{Key: []byte("a"), Value: []byte("1")}))
		r.checkpointNow()
		appendRest(t, leader, r.log)
		keyed(t, leader, batch.Options{}, "a", "", "b", "1")
		age(t, leader)
		for i, chunk := range copyOf(t, leader, r.log.Have(), 1000) {
			must(t, r.log.Restore(chunk, i == 0))
		}
		s, err := r.log.Restored()
		must(t, errors.Join(err, r.writeCheckpoint(s, r.written), r.sync()))
		if promote {
			r.log, err = r.log.PromoteFuture(s)
		} else {
			err = r.crash()
		}
		must(t, err)
		end := leader.View().End()
		r.produce(sentAt(end, 1))
		must(t, leader.Append(r.batches[1:]))
		if got := Claims(checkpoint(t, r.log)); len(got) != 1 || got[0].Base != end {
			t.Errorf("got the claims %v, want only offset %d", got, end)
		}
		r.sortAll()
		wantSame(t, r.log, leader)
	}
}

var rewriteState = flags.Bool("rewrite", false, "write the golden State of the present format version")

func TestStateOfVersion7HasItsRecordedFormat(t *testing.T) {
	const golden = "testdata/state-v7"
	table, want := producers.New(10), sampleState()
	for offset := range protocol.Offset(8) {
		table.Update(sentAt(offset, int64(offset%3)))
	}
	want.SnapshotOffset, want.ProducersEnd = noOffset, want.End
	want.Shared = format.SharedState{
		TopicID: testTopic, Name: "topic-0", Producers: producers.EncodeInline(table), Closed: sampleManifest(),
		Ranges: format.SharedRanges{
			{Group: 7, Base: 5, Next: 9, From: 100, To: 500}, {Group: 7, Base: 9, Next: 20, To: 600},
			{Group: 1 << 40, Base: 80, Next: 90, From: 3000, To: 4000},
		},
	}
	if *rewriteState {
		must(t, os.WriteFile(golden, want.Encode(), 0o644))
	}
	data, err := os.ReadFile(golden)
	must(t, err)
	got, err := format.DecodeState(data)
	if err != nil || data[0] != 7 || !bytes.Equal(want.Encode(), data) || !reflect.DeepEqual(got.Shared, want.Shared) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	claims := []sharedlog.Claim{{Group: 7, Base: 5, Next: 20}, {Group: 1 << 40, Base: 80, Next: 90}}
	if got := Claims(data); !slices.Equal(got, claims) {
		t.Errorf("got the claims %v, want %v", got, claims)
	}
	for n := range len(data) - 4 {
		if _, err := format.DecodeState(sealed(data[:n])); err == nil {
			t.Errorf("the first %d bytes pass for a State", n)
		}
	}
}
