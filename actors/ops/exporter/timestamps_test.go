package exporter

import (
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestTheFirstUnreadRecordIsDated looks from every offset of a log that has records far apart in one batch, a
// marker of a transaction, records dated by the broker, what compaction leaves, times that cannot be, and a
// marker at its end.
func TestTheFirstUnreadRecordIsDated(t *testing.T) {
	fs := vfs.NewMem()
	if err := vfs.MkdirAllSync(fs, "data"); err != nil {
		t.Fatal(err)
	}
	config := partitionlog.Config{SegmentBytes: 1 << 20, IndexIntervalBytes: 4096, RetentionBytes: -1, RetentionMs: -1}
	log, err := partitionlog.Open(fs, "data/orders-0", config, nil, partitionlog.Boot)
	if err != nil {
		t.Fatal(err)
	}
	add := func(change func(batch.Batch) batch.Batch, o batch.Options, timestamps ...int64) {
		o.BaseOffset = log.View().End()
		records := make([]batch.Record, len(timestamps))
		for i, at := range timestamps {
			records[i] = batch.Record{Timestamp: at, Value: []byte("value")}
		}
		if o.Control {
			records = []batch.Record{batch.Marker(true, 0, timestamps[0])}
		}
		built := batch.Build(o, records...)
		if change != nil {
			built = change(built)
		}
		if err := log.Append([]batch.Batch{built}); err != nil {
			t.Fatal(err)
		}
	}
	marker := batch.Options{
		Control: true, Transactional: true, Producer: &batch.Producer{ID: 1, Sequence: batch.NoSequence},
	}
	add(nil, batch.Options{Codec: batch.Snappy}, 10_000, 20_000, 90_000)
	add(nil, marker, 95_000)
	dated := func(b batch.Batch) batch.Batch { b.SetLogAppendTime(200_000); return b }
	add(dated, batch.Options{}, 5, 7)
	add(nil, batch.Options{}, 300_000, 300_400)
	add(batch.Batch.Emptied, batch.Options{}, 310_000, 320_000)
	tombstones := func(b batch.Batch) batch.Batch {
		kept, err := b.Retain([]bool{true, true}, 900_000) // from when on they may go
		if err != nil {
			t.Fatal(err)
		}
		return kept
	}
	add(tombstones, batch.Options{}, 330_000, 330_400)
	add(nil, batch.Options{}, -5, -2)
	add(nil, marker, 400_000)
	want := []int64{
		10_000, 20_000, 90_000, 200_000, 200_000, 200_000, 300_000, 300_000, 330_000, 330_000, 330_000, 330_400,
		notKnown, notKnown, upToDate, upToDate,
	}
	for from := range want {
		got, _, err := timeFrom(log.View(), protocol.Offset(from))
		if err != nil || got != want[from] {
			t.Errorf("from %d on: got %d, %v, want %d", from, got, err, want[from])
		}
	}
}

// TestAbortedRecordsHaveNoAge follows a transaction that is longer than one lookup, from open to aborted.
func TestAbortedRecordsHaveNoAge(t *testing.T) {
	fs := vfs.NewMem()
	if err := vfs.MkdirAllSync(fs, "data"); err != nil {
		t.Fatal(err)
	}
	config := partitionlog.Config{SegmentBytes: 1 << 20, IndexIntervalBytes: 4096, RetentionBytes: -1, RetentionMs: -1}
	log, err := partitionlog.Open(fs, "data/orders-0", config, nil, partitionlog.Boot)
	if err != nil {
		t.Fatal(err)
	}
	add := func(control bool, sequence int32, record batch.Record) {
		options := batch.Options{
			BaseOffset: log.View().End(), Control: control, Transactional: true,
			Producer: &batch.Producer{ID: 1, Sequence: sequence},
		}
		if err := log.Append([]batch.Batch{batch.Build(options, record)}); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(from protocol.Offset, want int64) cachedTimestamp {
		t.Helper()
		since, at, err := timeFrom(log.View(), from)
		if since != want || err != nil {
			t.Fatalf("from %d on: got %d, %v, want %d", from, since, err, want)
		}
		return cachedTimestamp{since: since, at: at, unstable: at >= log.View().LastStable()}
	}
	const count = maxSkipped + 5
	for i := range int32(count) {
		add(false, i, batch.Record{Timestamp: 1000})
	}
	open := expect(0, 1000)
	if !open.holds(log.View()) {
		t.Error("the time of an open transaction is not cached")
	}
	add(true, batch.NoSequence, batch.Marker(false, 0, 2000))
	first := expect(0, skipping)
	last := expect(first.at, upToDate)
	if open.holds(log.View()) || first.holds(log.View()) || !last.holds(log.View()) {
		t.Error("after the abort, only the finished lookup may be used again")
	}
	add(false, count, batch.Record{Timestamp: 3000})
	add(true, batch.NoSequence, batch.Marker(true, 0, 4000))
	if expect(last.at, 3000); last.holds(log.View()) {
		t.Error("the cache hides a new record")
	}
}

// TestTimesAreForgottenWhenNobodyAsks keeps those that are asked for again and again.
func TestTimesAreForgottenWhenNobodyAsks(t *testing.T) {
	known := newTimestampCache()
	known.Add(recordAt{offset: 0}, cachedTimestamp{since: 7})
	for i := range 3 * maxTimestamps {
		known.Add(recordAt{group: 1, offset: protocol.Offset(i)}, cachedTimestamp{since: 8})
		if got, has := known.get(recordAt{offset: 0}, 1); !has || got.since != 7 {
			t.Fatalf("got %d, %t after %d others", got.since, has, i)
		}
	}
	if _, has := known.get(recordAt{group: 1}, 1); has || known.Len() > maxTimestamps {
		t.Errorf("got %d times, and the first one: %t", known.Len(), has)
	}
}

// TestTimestampCacheFitsAWholeQuery asks for as many times as there can be on a page, in the same order twice. Where
// compaction may remove a record, its time counts for a while only.
func TestTimestampCacheFitsAWholeQuery(t *testing.T) {
	known := newTimestampCache()
	missing := 0
	for range 2 {
		missing = 0
		for i := range maxOffsets {
			at := recordAt{offset: protocol.Offset(i)}
			if _, has := known.get(at, 5); !has {
				missing++
				known.Add(at, cachedTimestamp{since: 1})
			}
		}
	}
	if missing > 0 {
		t.Errorf("%d of %d times were forgotten", missing, maxOffsets)
	}
	known.Add(recordAt{}, cachedTimestamp{since: 1, until: 10})
	if _, has := known.get(recordAt{}, 9); !has {
		t.Error("a time is forgotten too early")
	}
	if _, has := known.get(recordAt{}, 10); has {
		t.Error("a time counts although the record may be gone")
	}
}
