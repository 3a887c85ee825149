package sharedlog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// Replayed implements wal.Keeper. It builds the catalog from the summary files, the indexes of the other kept
// files and the replayed batches, in the order of the files.
func (s *Store) Replayed(kept []uint32) error {
	claims := s.claimsByWriter()
	if claims[UnknownClaim.Group] != nil {
		return errUnknownClaim
	}
	names, err := s.dir.fs.List(s.dir.path)
	if err != nil {
		return err
	}
	slices.Sort(names)
	lost := s.dir.lostFiles(names, claims)
	kept = slices.Concat(kept, lost)
	slices.Sort(kept)
	damaged, err := s.dir.removeStaleIndexes(names, kept)
	if err != nil {
		return err
	}
	sequences := slices.AppendSeq(kept, maps.Keys(s.replayed))
	slices.Sort(sequences)
	summaries, err := s.openSummaries(names, sequences, claims)
	if err == nil {
		err = s.loadAll(sequences, lost, summaries, claims)
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sequence := range slices.Concat(damaged, lost) {
		s.files[sequence].damaged.Store(true)
	}
	s.replayed = nil
	s.markSuspects(s.streams.lacks(claims))
	s.changes.Add(1)
	return nil
}

// loadAll loads the files. If many have no summary file, it offloads them on the way, since memory may not
// hold all their runs.
func (s *Store) loadAll(sequences, lost []uint32, summaries []usableSummary, claims claimTable) error {
	runs := 0
	for _, sequence := range sequences {
		var err error
		if len(summaries) > 0 && summaries[0].first() <= sequence {
			err, summaries = s.loadSummary(summaries[0]), summaries[1:]
		} else if s.file(sequence) == nil {
			f := &file{sequence: sequence, lost: slices.Contains(lost, sequence)}
			err = s.load(f, claims, &runs)
		}
		if err != nil {
			return fmt.Errorf("find the batches in %s: %w", wal.FilePath(s.dir.path, sequence), err)
		}
		if runs >= maxWeight {
			_, _ = s.Offload() // The sorter tries again, and reports the error.
			runs = 0
		}
	}
	return nil
}

// load adds the batches of one file, and the number of the runs in its index to count.
func (s *Store) load(f *file, claims claimTable, count *int) (err error) {
	batches, replayed := s.replayed[f.sequence]
	s.addFile(f)
	if !replayed {
		f.kept.Store(true)
		if runs, indexed := s.dir.readSummaries(f); indexed {
			f.indexed.Store(true)
			*count += len(runs)
			return s.loadRuns(runs, claims)
		}
		if batches, err = s.dir.scan(f); err != nil {
			return err
		}
	}
	for i := range batches {
		b := &batches[i]
		f.noteInherited(b.size)
		if err := s.truncateExactly(b.group, b.base); err != nil {
			return err
		}
		s.streams.addBatch(f, b)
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
		s.streams.addRun(st, r.run)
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
	var cut *summaryFile
	s.streams.read(group, func(st *stream) {
		if i := st.sectionAfter(offset); i < len(st.sections) && st.sections[i].base < offset {
			cut = st.sections[i].summary
		}
	})
	if cut != nil {
		if err := s.reload(cut); err != nil {
			return err
		}
	}
	st := s.streams.lock(group)
	defer st.mu.Unlock()
	st.sections = clipSections(st.sections, offset)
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
