package sharedlog

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/storage/wal"
)

// Most consumers read a batch within milliseconds of its arrival. So the leader of a partition with such
// readers keeps the buffer in which a batch has arrived and was verified, and sends it from there. That saves
// a read and a checksum for each consumer.
//
// These fresh batches are found by their place in a file, which a read takes from the index as usual. So a
// batch that is replaced, deleted or erased is never sent from here.

const (
	// freshShare is the budget of fresh batches, as a fraction of that of the buffers.
	freshShare = 4
	// freshOverhead is what a fresh batch is charged beyond its bytes. It also bounds their number.
	freshOverhead = 512
)

// freshBatches has the newest batches of the groups that have readers.
type freshBatches struct {
	round atomic.Uint32 // counts the calls of ExpireFresh

	mu      sync.RWMutex
	list    []freshBatch // ascending by place
	bytes   int64
	expires uint64 // The next ExpireFresh drops the batches up to this place.
}

type freshBatch struct {
	place  uint64
	data   []byte
	buffer *bufferpool.Buffer // of data; may be nil
	cost   int64
}

func placeOf(sequence uint32, position int64) uint64 { return uint64(sequence)<<32 | uint64(position) }

// Offer implements wal.Keeper. It copies a batch that is only a small part of its request.
func (s *Store) Offer(sequence uint32, position int64, group wal.GroupID, e *wal.Entry) {
	data, pins, buffer := e.Data, e.Pins, e.Buffer
	f, st, limit := &s.fresh, s.streams.get(group), s.buffers.limit/freshShare
	if st == nil || st.readUntil.Load() <= f.round.Load() || int64(len(data)) > limit/8 {
		return
	}
	if pins > 2*len(data)+freshOverhead {
		data = append(bufferpool.Take(len(data))[:0], data...)
		pins, buffer = cap(data), bufferpool.Own(data)
	} else {
		buffer.Retain()
	}
	added := freshBatch{placeOf(sequence, position), data, buffer, int64(max(pins, len(data)) + freshOverhead)}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list, f.bytes = append(f.list, added), f.bytes+added.cost
	s.buffers.used.Add(added.cost)
	for f.bytes > limit {
		s.dropOldestFresh()
	}
}

// dropOldestFresh needs the lock of the fresh batches.
func (s *Store) dropOldestFresh() {
	f := &s.fresh
	f.bytes -= f.list[0].cost
	f.list[0].buffer.Release()
	s.buffers.used.Add(-f.list[0].cost)
	if f.list[0], f.list = (freshBatch{}), f.list[1:]; len(f.list) == 0 {
		f.list = nil
	}
}

// ExpireFresh drops the fresh batches that were there at its last call, and forgets the readers that have not
// come since. It is called every few seconds.
func (s *Store) ExpireFresh() {
	f := &s.fresh
	f.round.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	for len(f.list) > 0 && f.list[0].place <= f.expires {
		s.dropOldestFresh()
	}
	if len(f.list) > 0 {
		f.expires = f.list[len(f.list)-1].place
	}
}

// takeFresh notes that a group has a reader. If all its batches are fresh, it gives their pieces in list
// that memory, and returns true. They count towards the budget until Close, since they may expire before.
func (p *Pieces) takeFresh(group wal.GroupID, batches []Batch, list []piece) bool {
	f := &p.store.fresh
	if st, until := p.store.streams.get(group), f.round.Load()+2; st != nil && st.readUntil.Load() != until {
		st.readUntil.Store(until)
	}
	cost := f.fill(batches, list)
	if cost == 0 || !p.store.buffers.take(cost) {
		for i := range list {
			list[i].buffer.Release()
			list[i].data, list[i].buffer = nil, nil
		}
		return false
	}
	p.charged += cost
	for len(list) > 0 {
		list = list[max(p.joinTiny(list), 1):]
	}
	return true
}

// fill sets the data and the buffers of the pieces, and returns their cost, or 0 if a batch is not fresh.
func (f *freshBatches) fill(batches []Batch, list []piece) (cost int64) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	rest := f.list
	for i := range batches {
		b := &batches[i]
		at, found := slices.BinarySearchFunc(rest, placeOf(b.file.sequence, b.position),
			func(one freshBatch, place uint64) int { return cmp.Compare(one.place, place) })
		if !found {
			return 0
		}
		list[i].data = rest[at].data[list[i].position-b.position:][:list[i].size]
		list[i].buffer = rest[at].buffer.Retain()
		cost, rest = cost+rest[at].cost, rest[at+1:]
	}
	return cost
}

// joinTiny copies the first pieces into one buffer as far as they are tiny, and returns their number.
func (p *Pieces) joinTiny(list []piece) (n int) {
	size := int64(0)
	for ; n < len(list) && list[n].size < tinyBytes && size+list[n].size <= spanBytes; n++ {
		size += list[n].size
	}
	if n < 2 {
		return n
	}
	for i, joined := 0, p.newBuffer(size); i < n && joined != nil; i++ {
		copy(joined, list[i].data)
		list[i].data, joined = joined, joined[list[i].size:]
	}
	return n
}
