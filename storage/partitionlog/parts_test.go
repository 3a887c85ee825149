package partitionlog

import (
	"errors"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/vfs"
)

// newLocal returns a localLog of segments with one batch each, and an empty active one.
func newLocal(t *testing.T, closed int) *localLog {
	l := &localLog{files: &files{fs: newMem(t), dir: testDir, handles: NewHandleCache(0, 0)}}
	l.beginAt(0)
	for base := range protocol.Offset(closed) {
		l.add(batchOf(base, 1, 10), 100)
		must(t, l.seal(base+1))
	}
	return l
}

func basesOf(segments []*Segment) (bases []protocol.Offset) {
	for _, s := range segments {
		bases = append(bases, s.base)
	}
	return bases
}

func TestLocalLogRetiresOnlyWholeClosedSegments(t *testing.T) {
	l, size := newLocal(t, 3), int64(len(batchOf(0, 1, 10)))
	l.retire(2)
	if !slices.Equal(basesOf(l.retired), []protocol.Offset{0, 1}) || l.sealed != size || len(l.unsynced) != 1 {
		t.Errorf("got retired %v, %d closed bytes, unsynced %v", basesOf(l.retired), l.sealed, basesOf(l.unsynced))
	}
	if l.retire(100); len(l.segments) != 1 || l.sealed != 0 {
		t.Errorf("got segments %v with %d closed bytes, want the active one", basesOf(l.segments), l.sealed)
	}
}

func TestLocalLogReplacesSegmentsWithoutChangingAView(t *testing.T) {
	l := newLocal(t, 3)
	shown := l.segments
	if l.holdsClosed(shown[2:]) || !l.holdsClosed(shown[1:3]) {
		t.Error("only segments before the active one are closed")
	}
	l.replace(shown[1:3], newCompacted(l.files, 1, format.SealedInfo{Size: 7}))
	if !slices.Equal(basesOf(l.segments), []protocol.Offset{0, 1, 3}) || l.sealed != shown[0].info.Load().Size+7 {
		t.Errorf("got segments %v with %d closed bytes", basesOf(l.segments), l.sealed)
	}
	if !slices.Equal(basesOf(shown), []protocol.Offset{0, 1, 2, 3}) || l.holdsClosed(shown[1:3]) {
		t.Errorf("got %v in the older view", basesOf(shown))
	}
}

func TestReplayOverridesTheSegmentSize(t *testing.T) {
	l, config := newLocal(t, 0), WithDefaults(Config{SegmentBytes: 1})
	l.add(batchOf(0, 1, 10), 100)
	if !l.shouldRoll(batchOf(1, 1, 10), &config) {
		t.Error("a full segment goes on")
	}
	l.replay.bases = []protocol.Offset{2}
	if l.shouldRoll(batchOf(1, 1, 10), &config) || !l.shouldRoll(batchOf(2, 1, 10), &config) {
		t.Error("the log does not roll where its files did")
	}
}

func TestActiveSegmentWritesItsBuffersOnce(t *testing.T) {
	fs := newMem(t)
	must(t, fs.MkdirAll(testDir))
	s := newSegment(&files{fs: fs, dir: testDir, handles: NewHandleCache(0, 0)}, 0)
	a := activeSegment{buffers: [][]byte{[]byte("ab"), []byte("c")}}
	must(t, errors.Join(a.write(s, 0), a.write(s, 3)))
	if data, err := vfs.ReadFile(fs, s.Name(), 100); string(data) != "abc" {
		t.Errorf("got %q, %v", data, err)
	}
}

func TestOnlyTheLargeIndexesExceedTheBudgetOfAShard(t *testing.T) {
	shared := NewShared(nil)
	shared.LimitIndexes(100)
	shared.open.Store(2)
	large, small := attachment{shared: shared}, attachment{shared: shared}
	large.countIndex(90)
	if small.countIndex(20); !large.indexOverBudget() || small.indexOverBudget() {
		t.Errorf("got %v for the large one and %v for the small one", large.indexOverBudget(), small.indexOverBudget())
	}
	if small.countIndex(0); large.indexOverBudget() {
		t.Errorf("got %d bytes in the shard, want 90", shared.indexBytes.Load())
	}
}

func TestProducerTrackerTakesEachBatchOnceAndInOrder(t *testing.T) {
	p := producerTracker{table: producers.New(10)}
	p.update(sent(5, 1, 0, 0, 1))
	p.update(sent(0, 2, 0, 0, 2))
	p.update(sent(0, 3, 0, 0, 2))
	if p.install(producers.New(10), 1); p.end != 2 || p.table.Len() != 1 {
		t.Errorf("got %d producers up to %d, want 1 up to 2", p.table.Len(), p.end)
	}
	p.open = p.open.With(7, 1)
	if p.settle(3) || !p.settle(2) || len(p.open) != 0 {
		t.Errorf("got %v, want the open transactions of the table once it is at the end", p.open)
	}
}

func TestDeadlineAsksForOnePassInAPeriod(t *testing.T) {
	d, dirty := compactionDeadline{period: 100, seenEnd: 10}, dirtyRange{from: 4, to: 10}
	d.resume(1000, 1000, false)
	if d.advance(1099, dirty.from) || d.isOverdue(dirty) {
		t.Error("the records are overdue before their period has passed")
	}
	if !d.advance(1100, dirty.from) || d.overdueBelow(1100, dirty) != 10 || d.advance(1101, dirty.from) {
		t.Errorf("got %+v, want one pass up to 10", d)
	}
	if dirty.from = 10; d.isOverdue(dirty) {
		t.Error("compacted records are overdue")
	}
}

func TestTheLowestCompactionLimitCounts(t *testing.T) {
	var limits compactionLimits
	limits.hold.Store(new(func() protocol.Offset { return 20 }))
	limits.lease.Store(&leasedLimit{offset: 10, until: 100})
	if during, after := limits.at(99), limits.at(100); during != 10 || after != 20 {
		t.Errorf("got %d during the lease and %d after it", during, after)
	}
}

func TestReceiverReturnsOnlyTheMissingBatches(t *testing.T) {
	r := restore{header: header{end: 3, epochs: format.Epochs{{Epoch: 0, Start: 0}}}}
	end := logEnd{offset: 1, epochs: r.header.epochs}
	if _, err := r.missing(batchOf(1, 1, 10), end); !errors.Is(err, ErrBadSnapshot) {
		t.Errorf("got %v for a gap", err)
	}
	missing, err := r.missing(slices.Concat(batchOf(0, 1, 10), batchOf(1, 1, 10)), end)
	if err != nil || len(missing) != 1 || missing[0].BaseOffset() != 1 {
		t.Errorf("got %d batches, %v", len(missing), err)
	}
	if err := r.takeProducers([]byte{1}, 10); !errors.Is(err, ErrBadSnapshot) {
		t.Errorf("got %v for producers before the last batch", err)
	}
}

func TestAFutureLogNeverGetsTheDirectoryThatTheLastStateMayName(t *testing.T) {
	for last, want := range []format.FutureID{1, 2, 1} {
		f, r := &files{fs: newMem(t), dir: testDir}, futureLog{last: format.FutureID(last)}
		for range 2 { // A transfer that begins again has written no State.
			must(t, r.start(f, smallConfig(), &View{}, 10))
			if r.number != want || r.log.files.dir != want.Dir(testDir) {
				t.Errorf("after id %d: got id %d in %s, want id %d", last, r.number, r.log.files.dir, want)
			}
		}
		r.abort()
	}
}

func TestAFutureLogIsDeletedOnceTheCurrentLogHasOvertakenIt(t *testing.T) {
	const sendersEnd = 10
	for _, test := range []struct {
		name               string
		before, start, end protocol.Offset // the end when the transfer began, and the bounds at the checkpoint
		isWhole, isDeleted bool
	}{
		{name: "behind", before: 5, end: 9},
		{name: "unchanged", before: 10, end: 10},
		{name: "caught up", before: 5, end: 10, isDeleted: true},
		{name: "trimmed", before: 10, start: 1, end: 10, isDeleted: true},
		{name: "caught up with a whole copy", before: 5, end: 10, isWhole: true},
		{name: "ahead of a whole copy", before: 5, end: 11, isWhole: true, isDeleted: true},
	} {
		var r futureLog
		f := &files{fs: newMem(t), dir: testDir}
		must(t, r.start(f, smallConfig(), &View{end: test.before}, sendersEnd))
		must(t, f.fs.MkdirAll(r.number.Dir(testDir))) // An empty log has no directory yet.
		if test.isWhole {
			r.whole = r.number.Bit()
		}
		must(t, r.dropStale(&format.State{Start: test.start, End: test.end}, f))
		_, err := f.fs.Stat(r.number.Dir(testDir))
		if (r.log == nil) != test.isDeleted || vfs.IsNotExist(err) != test.isDeleted {
			t.Errorf("%s: the log is open: %t, and its directory gives %v", test.name, r.log != nil, err)
		}
		if mayBePromoted := r.whole != 0; mayBePromoted != (test.isWhole && !test.isDeleted) {
			t.Errorf("%s: the log may be promoted: %t", test.name, mayBePromoted)
		}
		r.abort()
	}
}
