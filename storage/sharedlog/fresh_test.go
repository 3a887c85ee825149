package sharedlog

import (
	"bytes"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// withReader returns a fixture whose group 1 has one batch and a reader.
func withReader(t *testing.T) *fixture {
	f := newFixture(t)
	f.pins = 1
	f.write(1, 10)
	if !f.consume(0, 0) {
		t.Fatal("a batch was kept before its group had a reader")
	}
	return f
}

// consume checks the bytes of group 1 from an offset on, without the last few, and reports whether a file was read.
func (f *fixture) consume(from, omitted int) (hasRead bool) {
	f.t.Helper()
	f.inject = func(op vfs.Op) error {
		hasRead = hasRead || op.Kind == vfs.OpRead
		return nil
	}
	want := slices.Concat(f.batches[1][from:]...)
	want = want[:len(want)-omitted]
	p, err := f.fetched(protocol.Offset(from), len(want))
	f.must(err)
	defer p.Close()
	var sent []byte
	for part := p.Memory(0); len(part) > 0; part = p.Memory(int64(len(sent))) {
		sent = append(sent, part...)
	}
	if !hasRead && !bytes.Equal(sent, want) || !bytes.Equal(f.sendAll(p), want) {
		f.t.Fatalf("got other bytes than the %d from offset %d on", len(want), from)
	}
	return hasRead
}

func TestFreshBatchesAreSentFromMemory(t *testing.T) {
	f, sizes := withReader(t), []int{1, 300, tinyBytes, SendBytes}
	for range 200 {
		f.pins = 1 + f.rng.IntN(2)<<20
		f.write(1, sizes[f.rng.IntN(len(sizes))])
		f.write(2, 100)
		if f.consume(1+f.rng.IntN(len(f.batches[1])-1), f.rng.IntN(50)) {
			t.Fatal("a file was read")
		}
	}
	if len(f.fresh.list) != 200 || !f.consume(0, 0) {
		t.Errorf("got %d fresh batches, want neither the first one nor those of group 2", len(f.fresh.list))
	}
}

func TestAReplacedFreshBatchIsNotSent(t *testing.T) {
	f := withReader(t)
	f.write(1, 100, 100)
	f.batches[1], f.epoch, f.pins = f.batches[1][:1], 1, 0 // A new leader sends its own.
	f.write(1, 100)
	if !f.consume(1, 0) {
		t.Error("a batch that was not offered came from memory")
	}
}

func TestFreshBatchesStayWithinTheirBudgetAndExpire(t *testing.T) {
	const limit = 256 << 10
	f := withReader(t)
	f.LimitBuffers(limit)
	for range 100 {
		if f.write(1, 5000); f.buffers.used.Load() > limit/freshShare {
			t.Fatalf("got %d bytes in use", f.buffers.used.Load())
		}
	}
	if f.ExpireFresh(); f.consume(100, 0) || !f.consume(1, 0) {
		t.Error("want the newest batch from memory, and the oldest from a file")
	}
	f.ExpireFresh()
	f.ExpireFresh()
	if f.write(1, 100); f.buffers.used.Load() != 0 {
		t.Errorf("got %d bytes in use without a reader", f.buffers.used.Load())
	}
}

func TestAFreshBatchPinsNoLargeRequest(t *testing.T) {
	f := withReader(t)
	request := make([]byte, 1<<20)
	f.Offer(1, 1<<20, wal.GroupID(1), &wal.Entry{Data: request[:100], Pins: len(request)})
	if &f.fresh.list[0].data[0] == &request[0] {
		t.Error("got a part of the request, want a copy")
	}
}

func TestUnsentFreshBatchesCountTowardsTheBudget(t *testing.T) {
	const limit, size = 256 << 10, 5000
	f, held := withReader(t), 0
	f.LimitBuffers(limit)
	var unsent []*Pieces
	for i := 1; i < 200; i++ {
		f.write(1, size)
		p, err := f.fetched(protocol.Offset(i), len(f.batches[1][i]))
		f.must(err)
		unsent, held = append(unsent, p), held+len(p.Memory(0))
	}
	for _, p := range unsent {
		p.Close()
	}
	if held < limit/2 || held > limit || f.buffers.used.Load() != f.fresh.bytes {
		t.Errorf("got %d bytes held, and then %d in use", held, f.buffers.used.Load())
	}
}

func TestAFreshBatchIsRecycledAfterItsLastReader(t *testing.T) {
	f := withReader(t)
	want := batch.Build(batch.Options{BaseOffset: 1}, batch.Record{Timestamp: 1001, Value: make([]byte, SendBytes)})
	data := append(bufferpool.Take(len(want))[:0], want...)
	buffer := bufferpool.Own(data)
	f.batches[1] = append(f.batches[1], want)
	f.update(wal.Update{Group: 1, Entries: []wal.Entry{{Term: 1, Index: 2, Data: data, Pins: len(data), Buffer: buffer}}})
	buffer.Release()
	p, err := f.fetched(1, len(want))
	f.must(err)
	f.ExpireFresh()
	if f.ExpireFresh(); len(f.fresh.list) > 0 || !bytes.Equal(p.Memory(0), want) {
		t.Fatal("want the batch in memory for its reader, after it has expired")
	}
	if p.Close(); bytes.Equal(data, want) {
		t.Error("the memory was not released")
	}
}
