package sharedlog

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestOnlyColdReadsOfASmallPartOfAZoneAreReported(t *testing.T) {
	const batchSize, groups = 16 << 10, 8
	stored := new(file)
	stored.extent.Store(zoneBytes)
	read := func(s *Store, group wal.GroupID, isCold bool) (isDense bool) {
		var batches []Batch
		for position := int64(group) * batchSize; position < zoneBytes; position += groups * batchSize {
			batches = append(batches, Batch{Size: batchSize, file: stored, position: position})
		}
		var slow *Claim
		if isCold {
			slow = &Claim{group, 0, protocol.Offset(len(batches))}
		}
		_, isDense = s.demand.note(batches, isCold, slow)
		return isDense
	}
	for _, c := range []struct {
		name        string
		readers     wal.GroupID
		isCold      bool
		wantDense   bool
		wantReports []wal.GroupID
	}{
		{"alone", 1, true, false, []wal.GroupID{0}},
		{"a few", 3, true, false, []wal.GroupID{0, 1, 2}},
		{"half of the groups", 4, true, true, nil},
		{"cached", groups, false, false, nil},
	} {
		s, isDense := new(Store), false
		for group := range c.readers {
			if isDense = read(s, group, c.isCold); len(s.TakeColdReads()) > 0 {
				t.Errorf("%s: a read is reported while others go on", c.name)
			}
		}
		got := slices.Sorted(maps.Keys(s.TakeColdReads()))
		if isDense != c.wantDense || !slices.Equal(got, c.wantReports) || s.demand.hasZones.Load() {
			t.Errorf("%s: got dense %t and %v", c.name, isDense, got)
		}
	}
}

func TestReadersThatMoveTogetherStayDense(t *testing.T) {
	const batchSize, groups, step = 16 << 10, 6, 6 << 20
	stored, s := new(file), new(Store)
	stored.extent.Store(20 * zoneBytes)
	for from := int64(0); from+step <= 20*zoneBytes; from += step {
		for group := range int64(groups) {
			var batches []Batch
			for position := from + group*batchSize; position < from+step; position += groups * batchSize {
				batches = append(batches, Batch{Size: batchSize, file: stored, position: position})
			}
			if _, isDense := s.demand.note(batches, true, nil); !isDense && from > 0 {
				t.Fatalf("the read of group %d at %d counts as a scattered one", group, from)
			}
		}
	}
}

func TestReadAheadGoesThroughTheNextFilesOnce(t *testing.T) {
	f := newFixture(t)
	f.fillFiles(5)
	first, err := f.Find(1, 0)
	f.must(err)
	for range 10 {
		f.readAhead(&first, minZonesAhead)
	}
	got := slices.SortedFunc(maps.Keys(f.demand.young), func(a, b zoneKey) int { return int(a.file) - int(b.file) })
	if want := []zoneKey{{1, 0}, {2, 0}, {3, 0}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLargeBatchesAreReadAheadOnlyBesideWritesAndByOneZone(t *testing.T) {
	const large = 2 * spanBytes
	f := newFixture(t)
	f.fillFiles(5)
	first, err := f.Find(1, 0)
	f.must(err)
	f.streams.added.Store(0)
	for _, step := range []struct {
		what          string
		written, mean int
		isCold        bool
		zones         int
	}{
		{"an idle disk", 0, large, true, 0},
		{"few writes", spanBytes * 3 / 4, large, true, 0},
		{"as few writes again", spanBytes * 3 / 4, large, true, 0},
		{"a cached read beside many writes", large, large, false, 0},
		{"a cold read after them", 0, large, true, 1},
		{"the same zone again", large, large, true, 1},
		{"small batches on an idle disk", 0, SendBytes, false, 2},
	} {
		for range step.written / SendBytes {
			f.write(2, SendBytes)
		}
		if f.readAheadOfDense(&first, int64(step.mean), 1, step.isCold); len(f.demand.young) != step.zones {
			t.Fatalf("%s: %d zones are read ahead, want %d", step.what, len(f.demand.young), step.zones)
		}
	}
}

func TestRepairsOfSeveralPartitionsReadTheirFilesOnce(t *testing.T) {
	const groups, rounds = 50, 20
	f := newFixture(t)
	for i := range groups * rounds {
		f.write(wal.GroupID(1+i%groups), 100)
	}
	f.keepAll()
	readInOrder := func(group wal.GroupID, isRepair bool) (files int) {
		first, err := f.Find(group, 0)
		f.must(err)
		p, want := f.NewPieces(), slices.Concat(f.batches[group]...)
		defer p.Close()
		p.IsRepair = isRepair
		f.must(errors.Join(p.Add(group, first.At, first.At+int64(len(want))), comparePieces(&p, want)))
		for _, z := range f.demand.young {
			if z.isReadAhead {
				files++
			}
		}
		return files
	}
	for group := range wal.GroupID(2 * minRepairedGroups) {
		if got := readInOrder(1+group, false) + readInOrder(1+group%(minRepairedGroups-1), true); got != 0 {
			t.Fatalf("%d files are read whole for other readers, or for repairs of a few partitions", got)
		}
	}
	last, err := f.Find(groups, rounds-1)
	f.must(err)
	if got, want := readInOrder(groups, true), int(last.file.sequence); got < want-1 || want < 4 { // A frame of another group may have a file to itself.
		t.Errorf("%d files are read whole, want all %d", got, want)
	}
}

// sent returns the first bytes of group 1 as a fetch reads them.
func (f *fixture) sent(size int) (*Pieces, error) {
	first, err := f.Find(1, 0)
	f.must(err)
	p := f.NewPieces()
	p.IsSent = true
	return &p, p.Add(1, first.At, first.At+int64(size))
}

func TestSmallBatchesAreSentFromWhereTheyWereVerified(t *testing.T) {
	f := newFixture(t)
	f.write(1, slices.Concat([]int{100, 200, SendBytes}, slices.Repeat([]int{9000}, 40))...)
	f.keepAll()
	want := slices.Concat(f.batches[1]...)
	want = want[:len(want)-10]
	p, err := f.sent(len(want))
	f.must(err)
	last, err := f.Find(1, 42)
	f.must(err)
	f.must(f.disk.FlipBit(f.dir.logPath(last.file), last.position+100, 0))
	f.must(comparePieces(p, want))
	if got := p.Memory(7); !bytes.Equal(got, want[7:len(f.batches[1][0])+len(f.batches[1][1])]) {
		t.Errorf("got %d bytes in the first buffer", len(got))
	}
	if got := p.Memory(p.Len() - 5); !bytes.Equal(got, want[len(want)-5:]) {
		t.Errorf("got %d bytes at the end", len(got))
	}
	p.Close()

	p, err = f.sent(len(want))
	if damaged, is := errors.AsType[*DamagedError](err); !is || damaged.Batch.Base != 42 {
		t.Errorf("got %v, want the damaged batch", err)
	}
	f.must(comparePieces(p, slices.Concat(f.batches[1][:42]...)))
	if p.Close(); f.buffers.used.Load() != 0 {
		t.Errorf("%d bytes of buffers are not returned", f.buffers.used.Load())
	}
}

func TestBuffersHaveAnyBeginningOfTheBatches(t *testing.T) {
	f := newFixture(t)
	sizes := []int{1, 100, 1000, tinyBytes, 15 << 10, SendBytes}
	for range 120 {
		f.write(wal.GroupID(1+f.rng.IntN(4)/3), slices.Repeat([]int{sizes[f.rng.IntN(len(sizes))]}, 1+f.rng.IntN(3))...)
	}
	all := slices.Concat(f.batches[1]...)
	for range 200 {
		want := all[:1+f.rng.IntN(len(all))]
		p, err := f.sent(len(want))
		f.must(errors.Join(err, comparePieces(p, want)))
		for at := int64(0); at < p.Len(); at += 1 + f.rng.Int64N(20_000) {
			if got := p.Memory(at); !bytes.HasPrefix(want[at:], got) {
				t.Fatalf("of %d bytes, the %d in memory at %d are wrong", len(want), len(got), at)
			}
		}
		p.Close()
	}
}

func TestBatchesBeyondTheBudgetOfTheBuffersAreVerifiedInPlace(t *testing.T) {
	f := newFixture(t)
	f.LimitBuffers(spanBytes)
	f.write(1, slices.Repeat([]int{9000}, 80)...)
	want := slices.Concat(f.batches[1]...)
	p, err := f.sent(len(want))
	f.must(errors.Join(err, comparePieces(p, want)))
	if p.Memory(0) == nil || p.Memory(p.Len()-1) != nil || f.buffers.used.Load() > spanBytes {
		t.Errorf("got %d bytes of buffers", f.buffers.used.Load())
	}
}
