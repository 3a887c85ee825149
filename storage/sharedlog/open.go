package sharedlog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// Replayed implements wal.Keeper. It builds the catalog from the indexes of the kept files and from the
// replayed batches, in the order of the files.
func (s *Store) Replayed(kept []uint32) error {
	claims := s.claimsByWriter()
	if claims[UnknownClaim.Group] != nil {
		return errUnknownClaim
	}
	lost, err := s.lostFiles(claims)
	if err != nil {
		return err
	}
	kept = slices.Concat(kept, lost)
	slices.Sort(kept)
	damaged, err := s.removeStaleIndexes(kept)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	sequences := slices.AppendSeq(slices.Clone(kept), maps.Keys(s.replayed))
	slices.Sort(sequences)
	for _, sequence := range sequences {
		if err := s.load(sequence, claims); err != nil {
			return fmt.Errorf("find the batches in %s: %w", wal.FilePath(s.dir, sequence), err)
		}
	}
	for _, sequence := range slices.Concat(damaged, lost) {
		s.files[sequence].damaged.Store(true)
	}
	for _, sequence := range lost {
		s.files[sequence].lost = true
	}
	s.replayed = nil
	s.markSuspects(s.lacks(claims))
	s.changes.Add(1)
	return nil
}

// load adds the batches of one file.
func (s *Store) load(sequence uint32, claims claimTable) (err error) {
	batches, replayed := s.replayed[sequence]
	f := &file{sequence: sequence}
	s.files[sequence] = f
	if !replayed {
		f.kept.Store(true)
		if runs, indexed := s.readSummaries(f); indexed {
			f.indexed.Store(true)
			return s.loadRuns(runs, claims)
		}
		if batches, err = s.scan(f); err != nil {
			return err
		}
	}
	for i := range batches {
		b := &batches[i]
		f.noteInherited(b.size)
		if err := s.truncateExactly(b.group, b.base); err != nil {
			return err
		}
		s.addBatch(f, b)
	}
	return nil
}

// loadRuns adds the claimed runs of an index.
func (s *Store) loadRuns(runs []groupRun, claims claimTable) error {
	for i := range runs {
		r := &runs[i]
		r.file.noteInherited(r.bytes)
		if claims[r.group].liveBytes(&r.run) == 0 {
			continue
		}
		if err := s.truncateExactly(r.group, r.base); err != nil {
			return err
		}
		st := s.streams.lock(r.group)
		s.addRun(st, r.run)
		st.mu.Unlock()
	}
	return nil
}

// noteInherited notes that a file of an earlier process may have a batch of that size. The sockets of a
// process that has ended may still be sending from the file.
func (f *file) noteInherited(size uint32) {
	if size >= SendBytes {
		f.sent.Store(true)
	}
}

// truncateExactly truncates a stream, and reads the entries of a run that is cut, so that the next batch gets
// a consecutive address.
func (s *Store) truncateExactly(group wal.GroupID, offset protocol.Offset) (err error) {
	st := s.streams.lock(group)
	defer st.mu.Unlock()
	if n := len(st.runs); n == 0 || st.runs[n-1].next <= offset {
		return nil
	}
	if r := &st.runs[st.after(offset)]; r.base < offset && r.block == nil {
		if r.block, err = s.loadBlock(group, r); err != nil {
			return err
		}
	}
	st.truncate(offset)
	return nil
}
