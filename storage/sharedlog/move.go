package sharedlog

import "github.com/chronik-go/chronik/storage/wal"

var _ wal.Mover = (*Store)(nil)

// move has the batches that the WAL is writing a second time, in one frame.
type move struct {
	file    *file
	batches []placed
}

// BeginMove implements wal.Mover.
func (s *Store) BeginMove() { s.move = new(move) }

// EndMove implements wal.Mover. The batches change their place all at once and keep their addresses, which
// an open log may have stored.
func (s *Store) EndMove() {
	s.mu.Lock()
	defer s.mu.Unlock()
	moved := s.move
	s.move = nil
	addresses := make([]Address, len(moved.batches))
	for i := range moved.batches {
		addresses[i] = s.addressOf(&moved.batches[i])
	}
	for i := range moved.batches {
		s.addBatch(moved.file, &moved.batches[i])
		runs := s.streams[moved.batches[i].group].runs
		if last := &runs[len(runs)-1]; last.count == 1 && addresses[i] != 0 {
			last.at = addresses[i]
		}
	}
}

// addressOf returns the address of a batch whose file has no index yet, or 0. The caller holds the lock.
func (s *Store) addressOf(b *placed) Address {
	st := s.streamOf(b.group)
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
