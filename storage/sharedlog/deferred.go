package sharedlog

import (
	"bytes"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The buffers of a large response have left the cache of the CPU before they are sent, which costs a quarter
// of the time of a consumer that catches up. So such a read verifies only its first batch. The others are
// deferred: ReadAt verifies them in the one buffer that the writer of the connection sends next.
//
// The size of the response is fixed by then. If a deferred batch is damaged, ReadAt returns the beginning of
// a batch that is longer than all the rest in its place. Clients discard that, as they do the batch that the
// limit of any fetch cuts. The file is marked as damaged, so the next read defers nothing and reports the
// batch.
//
// Deferred reads run outside the slots of consumers that catch up. So they have a budget, and a consumer's
// read is deferred only if its first and last batch are cached. A snapshot transfer defers its batches too,
// which saves it one copy.

// deferredShare is the budget of deferred batches, as a fraction of that of the buffers.
const deferredShare = 4

var errChanged = errors.New("a batch has changed while it was read")

// expected is what the index says about a deferred batch. It is zero for any other piece.
type expected struct {
	base  protocol.Offset
	size  int32
	epoch protocol.LeaderEpoch
}

// substitute replaces all bytes from an offset on.
type substitute struct {
	offset int64
	data   []byte
}

// maybeDefer defers all batches but the first if that pays, and returns how many it has not deferred. list
// has their pieces.
func (p *Pieces) maybeDefer(batches []Batch, list []piece) int {
	if len(list) < 2 {
		return len(list)
	}
	size, budget := p.Len()-list[1].offset, &p.store.buffers
	isUnfit := func(b Batch) bool { return b.Size >= SendBytes || b.file.damaged.Load() }
	if size < spanBytes || slices.ContainsFunc(batches, isUnfit) {
		return len(list)
	}
	if budget.deferred.Add(size) > budget.limit/deferredShare {
		budget.deferred.Add(-size)
		return len(list)
	}
	p.deferred += size
	for i := 1; i < len(list); i++ {
		list[i].expected = expected{batches[i].Base, int32(batches[i].Size), batches[i].Epoch}
	}
	return 1
}

// HasDeferred reports whether some batches are verified only by ReadAt.
func (p *Pieces) HasDeferred() bool { return p.deferred > 0 }

// Align shortens a read of size bytes at an offset so that it cuts no deferred batch, unless nothing would be
// left. ReadAt has to read a batch whole for each of its parts.
func (p *Pieces) Align(offset, size int64) int64 {
	if list := p.from(offset + size); len(list) > 0 && list[0].expected.size > 0 && list[0].offset > offset {
		return list[0].offset - offset
	}
	return size
}

// isReplaced reports whether the byte at an offset is one of the substitute.
func (p *Pieces) isReplaced(offset int64) bool {
	s := p.substitute.Load()
	return s != nil && offset >= s.offset
}

// readDeferred is ReadAt for a sequence with deferred batches.
func (p *Pieces) readDeferred(data []byte, offset int64) (done int, err error) {
	if !p.isReplaced(offset) {
		done, err = p.readStored(data, offset)
		if failed := p.firstFailed(data, done, offset); failed != nil && !p.isReplaced(failed.offset) {
			p.store.dir.markDamaged(failed.handle.of)
			if failed.offset < max(offset, p.returned.Load()) { // The batch may be sent already.
				return 0, errChanged
			}
			options := batch.Options{BaseOffset: failed.expected.base, LeaderEpoch: failed.expected.epoch}
			rest := p.Len() - failed.offset
			longer := batch.Build(options, batch.Record{Key: make([]byte, rest)})
			p.substitute.Store(&substitute{failed.offset, longer[:rest]})
		}
	}
	if s := p.substitute.Load(); s != nil && s.offset <= offset+int64(done) && len(data) > 0 {
		done, err = s.readAt(data, offset)
	}
	p.returned.Store(max(p.returned.Load(), offset+int64(done)))
	return done, err
}

// firstFailed verifies the deferred batches that a read at an offset touches. It has filled so many bytes of
// data. The result is the first batch that is damaged or unreadable, or nil.
func (p *Pieces) firstFailed(data []byte, filled int, offset int64) *piece {
	list := p.from(offset)
	for i := 0; i < len(list) && list[i].offset <= offset+int64(min(filled, len(data)-1)); i++ {
		if next := &list[i]; next.expected.size > 0 {
			from, to := max(next.offset-offset, 0), min(next.offset+next.size-offset, int64(len(data)))
			if to > int64(filled) || !next.verifyPart(data[from:to], max(offset-next.offset, 0)) {
				return next
			}
		}
	}
	return nil
}

// verifyPart reports whether a deferred batch is intact. part has its bytes from skip on. If those are not
// all, it is filled again from the bytes that are verified.
func (p *piece) verifyPart(part []byte, skip int64) bool {
	want := []Batch{{Base: p.expected.base, Size: int(p.expected.size), Epoch: p.expected.epoch}}
	if len(part) == want[0].Size {
		return countIntact(want, part) == 1
	}
	buffer := spanBuffers.Get().(*[spanBytes]byte)
	defer spanBuffers.Put(buffer)
	whole := buffer[:want[0].Size]
	if readFull(p.file, whole, p.position) != nil || countIntact(want, whole) == 0 {
		return false
	}
	copy(part, whole[skip:])
	return true
}

// readAt overwrites the part of data that the substitute replaces. data is for the bytes from an offset on.
func (s *substitute) readAt(data []byte, offset int64) (int, error) {
	kept := max(s.offset-offset, 0)
	n, err := bytes.NewReader(s.data).ReadAt(data[kept:], max(offset-s.offset, 0))
	return int(kept) + n, err
}
