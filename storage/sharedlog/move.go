package sharedlog

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

var _ wal.Mover = (*Store)(nil)

// move has the batches that the WAL is writing a second time, in one frame.
type move struct {
	file    *file
	batches []placed
}

// BeginMove implements wal.Mover.
func (s *Store) BeginMove() { s.move = new(move) }

// EndMove implements wal.Mover. The batches of a group change their place all at once and keep their
// addresses, which an open log may have stored.
func (s *Store) EndMove() {
	moved, byGroup := s.move, map[wal.GroupID][]placed{}
	s.move = nil
	for _, b := range moved.batches {
		byGroup[b.group] = append(byGroup[b.group], b)
	}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		s.streams.moveBatches(group, moved.file, byGroup[group])
	}
}

func (t *streamTable) moveBatches(group wal.GroupID, to *file, batches []placed) {
	st := t.lock(group)
	defer st.mu.Unlock()
	addresses := make([]Address, len(batches))
	for i := range batches {
		addresses[i] = st.addressOf(&batches[i])
	}
	for i := range batches {
		t.addTo(st, to, &batches[i])
		if last := &st.runs[len(st.runs)-1]; last.count == 1 && addresses[i] != 0 {
			last.at = addresses[i]
		}
	}
}

// addressOf returns the address of a batch whose file has no index yet, or 0.
func (st *stream) addressOf(b *placed) Address {
	i := st.after(b.base)
	if i == len(st.runs) || st.runs[i].block == nil {
		return 0
	}
	r := &st.runs[i]
	found := r.batch(r.block.entries, r.holding(r.block.entries, b.base))
	if found.Base != b.base || found.Epoch != b.epoch {
		return 0
	}
	return found.At
}
