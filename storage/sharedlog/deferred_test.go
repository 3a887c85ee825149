package sharedlog

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const deferredBatches, deferredBatchSize = 60, 9000

func newDeferredFixture(t *testing.T) (f *fixture, all []byte) {
	f = newFixture(t)
	for range deferredBatches {
		f.write(1, deferredBatchSize)
		f.write(2, 1+f.rng.IntN(2*nearBytes))
	}
	f.keepAll()
	return f, slices.Concat(f.batches[1]...)
}

// fetched returns the bytes of group 1 from an offset on, as the fetch of a consumer reads them.
func (f *fixture) fetched(from protocol.Offset, size int) (*Pieces, error) {
	first, err := f.Find(1, from)
	f.must(err)
	p := f.NewPieces()
	p.IsSent, p.IsConsumer = true, true
	return &p, p.Add(1, first.At, first.At+int64(size))
}

// send reads all bytes in order, in parts of random sizes.
func (f *fixture) send(p *Pieces, isAligned bool) (sent []byte) {
	for at := int64(0); at < p.Len(); at = int64(len(sent)) {
		size := min(1+f.rng.Int64N(8*deferredBatchSize), p.Len()-at)
		if isAligned {
			size = p.Align(at, size)
		}
		part := make([]byte, size)
		_, err := p.ReadAt(part, at)
		f.must(err)
		sent = append(sent, part...)
	}
	return sent
}

func (f *fixture) flip(offset protocol.Offset, at int64) {
	b, err := f.Find(1, offset)
	f.must(err)
	f.must(f.disk.FlipBit(f.dir.logPath(b.file), b.position+at, 0))
}

func TestDeferredBatchesAreSentAsStored(t *testing.T) {
	f, all := newDeferredFixture(t)
	for i := range 50 {
		want := all[:len(all)-f.rng.IntN(3*deferredBatchSize)]
		p, err := f.fetched(0, len(want))
		f.must(err)
		if !p.HasDeferred() || !bytes.Equal(f.send(p, i%2 == 0), want) {
			t.Fatalf("of %d bytes: deferred %t, or they differ", len(want), p.HasDeferred())
		}
		p.Close()
	}
	if left := f.buffers.deferred.Load(); left != 0 {
		t.Errorf("%d bytes of the budget are not returned", left)
	}
}

func TestADamagedDeferredBatchLooksCutAndIsReportedNext(t *testing.T) {
	for damaged := protocol.Offset(1); damaged < deferredBatches; damaged += 2 {
		f, all := newDeferredFixture(t)
		intact := len(slices.Concat(f.batches[1][:damaged]...))
		f.flip(damaged, []int64{7, 11, 15, 16, 100, deferredBatchSize}[f.rng.IntN(6)])
		p, err := f.fetched(0, len(all)-1)
		f.must(err)
		sent := f.send(p, damaged%4 == 1)
		cut, ok := batch.PeekHeader(sent[intact:])
		if !bytes.Equal(sent[:intact], all[:intact]) || !ok || cut.BaseOffset != damaged || cut.Size <= len(sent)-intact {
			t.Fatalf("batch %d: got %+v after the intact batches, or these differ", damaged, cut)
		}
		if rest := bytes.Trim(sent[intact+2*batch.HeaderSize:], "\x00"); len(rest) > 0 {
			t.Fatalf("batch %d: %d stored bytes follow it", damaged, len(rest))
		}
		p.Close()
		p, err = f.fetched(damaged, len(all)-intact)
		if got, is := errors.AsType[*DamagedError](err); !is || got.Batch.Base != damaged || p.Len() > 0 {
			t.Fatalf("batch %d: the next read got %d bytes and %v", damaged, p.Len(), err)
		}
		p.Close()
	}
}

func TestADeferredBatchThatChangesAfterItWasSentFailsTheRead(t *testing.T) {
	f, all := newDeferredFixture(t)
	p, err := f.fetched(0, len(all))
	f.must(err)
	defer p.Close()
	half := make([]byte, len(all)/2)
	_, err = p.ReadAt(half, 0)
	f.must(err)
	f.flip(3, 100)
	if n, err := p.ReadAt(half, 0); n > 0 || !errors.Is(err, errChanged) {
		t.Errorf("got %d bytes and %v", n, err)
	}
}

func TestBatchesBeyondTheBudgetAreNotDeferred(t *testing.T) {
	f, all := newDeferredFixture(t)
	f.LimitBuffers(int64(deferredShare * len(all)))
	for _, want := range []bool{true, false} {
		p, err := f.fetched(0, len(all))
		f.must(errors.Join(err, comparePieces(p, all)))
		defer p.Close()
		if p.HasDeferred() != want {
			t.Errorf("got deferred %t, want %t", p.HasDeferred(), want)
		}
	}
}
