package sharedlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// Unkept returns the bytes of the batches in the files that the WAL has not handed over, and how many of them
// are deleted: their group is removed, or they lie below its offset in starts.
func (s *Store) Unkept(starts map[wal.GroupID]protocol.Offset) (bytes, deleted int64) {
	claims := s.claimsByOwner()
	for group, st := range s.streams.all() {
		var live claimList
		if _, exists := claims[group]; exists {
			live = claimList{{Base: starts[group], Next: lastOffset}}
		}
		for _, r := range slices.Backward(st.runs) {
			if r.file.kept.Load() {
				break
			}
			bytes, deleted = bytes+int64(r.bytes), deleted+int64(r.bytes)-live.liveBytes(&r)
		}
	}
	return bytes, deleted
}

// Delete is Drop for a file that the WAL has no use for.
func (s *Store) Delete(sequence uint32) error {
	s.file(sequence).sent.Store(true)
	_, err := s.Drop(sequence)
	return err
}
