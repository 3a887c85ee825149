package sharedlog

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/wal"
)

// sendAll returns the bytes as a connection sends them.
func (f *fixture) sendAll(p *Pieces) (sent []byte) {
	for at := int64(0); at < p.Len(); at = int64(len(sent)) {
		file, position, size := p.Next(at)
		var from io.ReaderAt = file
		if file == nil {
			from, position = p, at
		}
		part := make([]byte, min(size, 1+f.rng.Int64N(2*size)))
		_, err := from.ReadAt(part, position)
		f.must(err)
		sent = append(sent, part...)
	}
	return sent
}

func TestPiecesGiveAnyRangeOfAGroup(t *testing.T) {
	f := newFixture(t)
	sizes := []int{1, 10, 100, 300, 1000, nearBytes, SendBytes}
	for i := range 150 {
		if f.write(wal.GroupID(1+f.rng.IntN(2)), sizes[f.rng.IntN(len(sizes))]); i == 70 {
			f.write(1, spanBytes+1000)
			f.write(1, slices.Repeat([]int{3000}, 100)...)
		}
	}
	f.keepAll()
	f.start(f.disk)
	all := slices.Concat(f.batches[1]...)
	first, err := f.Find(1, 0)
	f.must(err)
	for range 100 {
		from := f.rng.Int64N(int64(len(all)))
		to := from + 1 + f.rng.Int64N(int64(len(all))-from)
		p := f.NewPieces()
		f.must(p.Add(1, first.At+from, first.At+to))
		f.must(comparePieces(&p, all[from:to]))
		if !bytes.Equal(f.sendAll(&p), all[from:to]) {
			t.Fatalf("the bytes from %d to %d are sent wrong", from, to)
		}
		if n, err := p.ReadAt(make([]byte, 2), p.Len()-1); n != 1 || !errors.Is(err, io.EOF) {
			t.Fatalf("got %d bytes and %v at the end", n, err)
		}
		p.Close()
	}
}

func TestNearBatchesTakeOneReadAndAnotherForEachVerification(t *testing.T) {
	f := newFixture(t)
	for range 50 {
		f.write(1, 100)
	}
	f.keepAll()
	got := []int{f.reads(firstLog, f.wantAll), f.reads(firstLog, f.wantAll)}
	if want := []int{2, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v reads, want %v", got, want)
	}
}

func TestOpenFilesAreBounded(t *testing.T) {
	f := newFixture(t)
	for range maxFiles + 1 {
		f.write(1, 10)
		f.keepAll()
	}
	p, err := f.pieces(1, 0, len(slices.Concat(f.batches[1]...)))
	if !errors.Is(err, ErrManyPieces) {
		t.Errorf("got %v, want %v", err, ErrManyPieces)
	}
	f.must(comparePieces(p, slices.Concat(f.batches[1][:maxFiles]...)))
	if p.Close(); len(f.handles.open) > maxIdleHandles {
		t.Errorf("%d files are open without a reader", len(f.handles.open))
	}
	if f.Close(); len(f.handles.open) > 0 {
		t.Errorf("%d files are open after Close", len(f.handles.open))
	}
}
