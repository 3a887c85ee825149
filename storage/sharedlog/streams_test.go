package sharedlog

import (
	"bytes"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestOnlyRunsThatAreSlowToReadAreFragmented(t *testing.T) {
	type share struct{ batches, kib uint32 } // of a file; the zero value is a gap in the offsets
	large, small, rare := share{5, 123}, share{5, 12}, share{1, 123}
	for name, c := range map[string]struct {
		files []share // the second one is asked for
		want  bool
	}{
		"one of 100 partitions":        {[]share{large, large, large}, false},
		"one of 1,000 partitions":      {[]share{small, small, small}, true},
		"many small batches":           {[]share{large, {1000, 16}, large}, true},
		"one large batch in each file": {[]share{rare, rare, rare}, true},
		"a small share, once":          {[]share{large, rare, large}, false},
		"a small share between gaps":   {[]share{large, {}, rare, {}, large}, true},
		"large beside small":           {[]share{small, large, small}, false},
	} {
		var st stream
		var next protocol.Offset
		for i, s := range c.files {
			r := run{file: &file{sequence: uint32(i), size: 64 << 20}, base: next, count: s.batches}
			r.next, r.bytes = next+protocol.Offset(max(1, s.batches)), s.batches*s.kib<<10
			if next = r.next; s.batches > 0 {
				st.runs = append(st.runs, r)
			}
		}
		if st.fragmented(1, 2) != c.want {
			t.Errorf("%s: got fragmented %t", name, !c.want)
		}
	}
}

func TestCollectGoesThroughALongStreamInParts(t *testing.T) {
	const runsPerFile, files = 100, 3 * collectRuns / 100
	f := newFixture(t)
	for range files {
		for range runsPerFile {
			f.epoch++
			f.write(1, 1)
		}
		f.keepAll()
	}
	for _, from := range []int{0, 150, collectRuns + 150, files*runsPerFile - 1} {
		f.claim(1, from)
		usages, err := f.Collect()
		f.must(err)
		runs, want := 0, files*runsPerFile-from
		for _, u := range usages {
			runs += u.Runs
		}
		left := f.streams.get(1).runs
		if runs != want || len(left) != want || left[0].base != protocol.Offset(from) {
			t.Fatalf("from %d: got %d runs and %d in memory, want %d", from, runs, len(left), want)
		}
		batches := slices.Concat(f.batches[1][from:min(from+200, len(f.batches[1]))]...)
		p, err := f.pieces(1, from, len(batches))
		f.must(err)
		f.must(comparePieces(p, batches))
		p.Close()
	}
}

// The test would hang if any of these waited.
func TestAReaderThatWaitsForTheDiskDelaysNobody(t *testing.T) {
	f := newFixture(t)
	f.write(1, 10)
	f.keepAll()
	f.write(2, 10)
	opening, proceed, result := make(chan struct{}), make(chan struct{}), make(chan error)
	var opened atomic.Bool
	f.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpOpen && op.Name == firstLog && !opened.Swap(true) {
			close(opening)
			<-proceed
		}
		return nil
	}
	go func() {
		_, err := f.pieces(1, 0, 1)
		result <- err
	}()
	<-opening
	f.mu.RLock()
	f.streams.read(1, func(*stream) { f.write(2, 10) })
	f.mu.RUnlock()
	p, err := f.pieces(2, 0, 1)
	f.must(err)
	p.Close()
	f.claim(1, 1)
	f.free()
	close(proceed)
	if err := <-result; err != ErrGone {
		t.Errorf("the reader of a file that was dropped meanwhile got %v, want %v", err, ErrGone)
	}
}

func TestReadIntactReadsOnceAndStopsAtDamage(t *testing.T) {
	f := newFixture(t)
	f.write(1, 100, 100, 100)
	f.keepAll()
	var batches []Batch
	for offset := range protocol.Offset(3) {
		b, err := f.Find(1, offset)
		f.must(err)
		batches = append(batches, b)
	}
	want := slices.Concat(f.batches[1]...)
	got, intact := make([]byte, len(want)), 0
	if reads := f.reads(firstLog, func() { intact = f.ReadIntact(batches, got) }); reads != 1 || intact != 3 ||
		!bytes.Equal(got, want) {
		t.Fatalf("got %d batches with %d reads", intact, reads)
	}
	log, err := f.disk.OpenReadWrite(firstLog)
	f.must(err)
	for i, at := range []int64{12, 100} { // the leader epoch, which no checksum covers, and a record
		_, err = log.WriteAt([]byte{0xff}, batches[2-i].position+at)
		if f.must(err); f.ReadIntact(batches, got) != 2-i {
			t.Errorf("a change at byte %d of a batch is not found", at)
		}
	}
}
