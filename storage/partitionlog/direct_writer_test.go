package partitionlog

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// following is a log with a DirectWriter that is told of what the log gets.
type following struct {
	t            *testing.T
	log          *Log
	directWriter *DirectWriter
	round        uint64
	failed       error // of the last Write
}

func follow(t *testing.T, fs vfs.FS, c Config) *following {
	f := &following{t: t, directWriter: NewDirectWriter(nil, nil)}
	c.RetentionBytes, c.RetentionMs, c.TopicID, c.Placer = -1, -1, testTopic, f.directWriter
	f.log = openLog(t, fs, c, nil, Boot)
	return f
}

// batchOf returns a batch of some bytes of values in each of its records.
func batchOf(base protocol.Offset, records, bytes int) batch.Batch {
	values := make([]batch.Record, records)
	for i := range values {
		values[i] = batch.Record{Timestamp: 1, Value: make([]byte, bytes)}
	}
	return batch.Build(batch.Options{BaseOffset: base}, values...)
}

// enter is a round with one batch; it reports whether that was written directly, which may be in the file by then.
func (f *following) enter(index uint64, b batch.Batch) bool {
	f.round++
	u := wal.Update{Group: 1, Entries: []wal.Entry{{Term: 1, Index: index, Data: b}}}
	f.directWriter.Follow(&u, f.round, 100)
	f.failed = f.directWriter.Write()
	return u.Entries[0].At != nil
}

// TestForeignEntriesKeepNoBatchFromItsPlace: what is not applied to the log changes nothing in it, so the next
// large batch is written once all the same. Behind another entry it is not known where it will stand.
func TestForeignEntriesKeepNoBatchFromItsPlace(t *testing.T) {
	for mark, direct := range map[byte]bool{'f': true, 'x': false} {
		f := follow(t, newMem(t), Config{})
		f.directWriter.foreign = func(data []byte) bool { return data[0] == 'f' }
		first := batchOf(0, 1, 200)
		f.enter(1, first)
		must(t, f.log.Append([]batch.Batch{first}))
		if f.enter(2, []byte{mark, 1, 2}) {
			t.Errorf("an entry that is no batch was written directly")
		}
		if got := f.enter(3, batchOf(1, 1, 200)); got != direct {
			t.Errorf("got %v behind entry %q, want written directly: %v", got, mark, direct)
		}
	}
}

// TestReplacedBatchesHoldNoSegmentForEver: once what came in the stead of a batch is applied, the place of that
// batch is nothing that a segment must not end before.
func TestReplacedBatchesHoldNoSegmentForEver(t *testing.T) {
	f := follow(t, newMem(t), Config{SegmentBytes: 3000, IndexIntervalBytes: 1})
	first := batchOf(0, 1, 200)
	f.enter(1, first)
	must(t, f.log.Append([]batch.Batch{first}))
	if !f.enter(2, batchOf(1, 100, 10)) {
		t.Fatal("a large batch was not written directly")
	}
	next := protocol.Offset(1)
	for i := range 6 { // of the 100 records that another leader replaces
		b := batchOf(next, 1, 700)
		f.enter(uint64(2+i), b)
		must(t, f.log.Append([]batch.Batch{b}))
		next = b.NextOffset()
	}
	if n := f.log.View().Segments(); n != 2 {
		t.Errorf("got %d segments, want two for 4,800 bytes", n)
	}
	file, err := f.log.files.fs.Stat(f.log.segments[0].Name())
	must(t, err)
	if want := f.log.segments[0].info.Load().size; file.Size != want {
		t.Errorf("the first segment has %d bytes on disk, want %d: what was replaced is still there", file.Size, want)
	}
}

// TestWhatAStartCutsOffStaysAway: a start cuts off what was written directly and taken back. When the segment is closed
// before anything else is written to it, that must be durable, or the next start finds the segment longer.
func TestWhatAStartCutsOffStaysAway(t *testing.T) {
	fs := newMem(t)
	f := follow(t, fs, Config{SegmentBytes: 3000})
	first := batchOf(0, 1, 200)
	f.enter(1, first)
	must(t, f.log.Append([]batch.Batch{first}))
	s := checkpoint(t, f.log)
	if !f.enter(2, batchOf(1, 1, 200)) {
		t.Fatal("a large batch was not written directly")
	}

	fs = fs.DurableClone()
	c := Config{SegmentBytes: 3000, RetentionBytes: -1, RetentionMs: -1, TopicID: testTopic}
	l := openLog(t, fs, c, s, Boot)
	must(t, l.Append([]batch.Batch{batchOf(1, 1, 2900)}))
	s = checkpoint(t, l)

	fs = fs.DurableClone()
	l = openLog(t, fs, c, s, Boot)
	if n := l.View().Segments(); n != 2 {
		t.Fatalf("got %d segments, want 2", n)
	}
	file, err := fs.Stat(l.segments[0].Name())
	must(t, err)
	if file.Size != int64(len(first)) {
		t.Errorf("the closed segment has %d bytes on disk, want %d", file.Size, len(first))
	}
}

// TestASyncFailureSeenByAFlushReachesTheDirectWriter: a kernel tells of bytes that it could not write once for each
// open file, here to a flush. Who written directly some of them must not believe the sync that comes after that.
func TestASyncFailureSeenByAFlushReachesTheDirectWriter(t *testing.T) {
	failures := 0
	var flush func() (State, error)
	fs := vfs.NewFaulty(newMem(t), func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite && flush != nil { // while the DirectWriter writes, before it syncs
			now := flush
			flush, failures = nil, 1
			if _, err := now(); !errors.Is(err, vfs.ErrInjected) {
				t.Errorf("got %v from the flush, want the failure", err)
			}
		}
		if op.Kind == vfs.OpSync && failures > 0 {
			failures--
			return vfs.ErrInjected
		}
		return nil
	})
	f := follow(t, fs, Config{})
	first := batchOf(0, 1, 200)
	f.enter(1, first)
	must(t, f.log.Append([]batch.Batch{first}))
	var err error
	flush, err = f.log.Capture()
	must(t, err)
	if f.enter(2, batchOf(1, 1, 200)); !errors.Is(f.failed, vfs.ErrInjected) {
		t.Errorf("got %v from the direct writer, want the failure that the flush heard of", f.failed)
	}
}

// TestWhatCannotBeWrittenStaysInTheLog: a write that fails leaves its batch to the log.
func TestWhatCannotBeWrittenStaysInTheLog(t *testing.T) {
	for name, failure := range map[string]error{"full": syscall.ENOSPC, "broken": syscall.EIO} {
		failing := false
		fs := vfs.NewFaulty(newMem(t), func(op vfs.Op) error {
			if op.Kind == vfs.OpWrite && failing {
				return failure
			}
			return nil
		})
		f := follow(t, fs, Config{})
		first, second := batchOf(0, 1, 200), batchOf(1, 1, 200)
		f.enter(1, first)
		must(t, f.log.Append([]batch.Batch{first}))
		failing = true
		if f.enter(2, second) || f.failed != nil {
			t.Errorf("%s: the log refers to what is not there, or fails: %v", name, f.failed)
		}
		failing = false
		err := f.log.Append([]batch.Batch{second})
		if wantsMore := failure == syscall.ENOSPC; (err == nil) != wantsMore {
			t.Errorf("%s: got %v from the next append", name, err)
		}
	}
}

// TestWhatWasAbandonedIsWrittenWhenItIsAppended: a batch that has a place and never got there.
func TestWhatWasAbandonedIsWrittenWhenItIsAppended(t *testing.T) {
	f := follow(t, newMem(t), Config{})
	all := []batch.Batch{batchOf(0, 1, 200), batchOf(1, 1, 200), batchOf(2, 1, 200)}
	f.enter(1, all[0])
	must(t, f.log.Append(all[:1]))
	u := wal.Update{Group: 1, Entries: []wal.Entry{{Term: 1, Index: 2, Data: all[1]}}}
	if f.round++; !f.directWriter.Follow(&u, f.round, 100) {
		t.Fatal("a large batch got no place")
	}
	f.directWriter.Abandon()
	if !f.enter(3, all[2]) {
		t.Error("the next batch was not written directly")
	}
	must(t, f.log.Append(all[1:]))
	got, err := readAll(f.log.View(), 0, 1<<20)
	must(t, err)
	must(t, sameBatches(got, all))
}

// TestNoDirectWriteGoesToALogThatIsBeingReplaced: while a copy that takes the place of the log is under way nothing
// is written directly, and afterwards it is written directly in that one.
func TestNoDirectWriteGoesToALogThatIsBeingReplaced(t *testing.T) {
	leader := openLog(t, newMem(t), compactConfig(), nil, Boot)
	f := follow(t, newMem(t), compactConfig())
	index := uint64(0)
	enter := func(wantDirect bool) {
		t.Helper()
		index++
		b := batchOf(f.log.View().End(), 1, 200)
		if direct := f.enter(index, b); direct != wantDirect {
			t.Errorf("got batch %d written directly %v, want %v", index, direct, wantDirect)
		}
		must(t, f.log.Append([]batch.Batch{b}))
	}
	keyed(t, leader, batch.Options{}, "a", "1", "b", "1")
	appendRest(t, f.log, leader)
	enter(true)
	enter(true)
	must(t, leader.Append([]batch.Batch{batchOf(2, 1, 200), batchOf(3, 1, 200)}))
	keyed(t, leader, batch.Options{}, "a", "", "c", "1")
	age(t, leader)

	source, err := leader.OpenSnapshot(f.log.Have())
	must(t, err)
	defer source.Close()
	for first := true; ; first = false {
		chunk, err := source.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		must(t, f.log.Restore(chunk, first))
		enter(false)
	}
	s, err := f.log.Restored()
	must(t, err)
	enter(false)
	u := wal.Update{Group: 1, Checkpoint: &wal.Checkpoint{Index: 100}}
	f.directWriter.Follow(&u, f.round+1, 100)
	promoted, err := f.log.PromoteFuture(s)
	must(t, err)
	if promoted == f.log {
		t.Fatal("the log goes on, though it misses what was purged")
	}
	f.log, index = promoted, 100
	wantSame(t, f.log, leader)
	enter(f.log.active.size > 0)
	enter(true)
	must(t, leader.Append([]batch.Batch{
		batchOf(leader.View().End(), 1, 200), batchOf(leader.View().End()+1, 1, 200),
	}))
	wantSame(t, f.log, leader)
}
