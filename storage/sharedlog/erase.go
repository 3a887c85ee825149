package sharedlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// ErrInUse says that a reader or a socket may still refer to dead batches of a file, or that they share a run
// with live ones, whose index entries could not be rebuilt without them, or that the file has no index yet.
var ErrInUse = errors.New("the dead batches cannot be overwritten in place")

// Blank overwrites all but the claimed batches of a kept file, and returns about how many bytes it has read
// and written. After an error the caller has the file sorted instead.
func (s *Store) Blank(sequence uint32) (int64, error) {
	f := s.file(sequence)
	keep, wholeRuns, err := s.claimedSpans(f)
	if err != nil {
		return 0, err
	}
	if !wholeRuns || !f.indexed.Load() { // Only the index finds the live batches beside a torn blank record.
		return 0, ErrInUse
	}
	blanks, largest, err := s.findBlanks(f, keep)
	if err != nil {
		return 0, err
	}
	if blanks.Damaged || largest >= SendBytes || largest > 0 && s.handles.inUse(f) {
		return 0, ErrInUse
	}
	handle, err := s.dir.fs.OpenReadWrite(s.dir.logPath(f))
	if err != nil {
		return 0, err
	}
	defer handle.Close()
	return blanks.Work, blanks.Write(handle)
}

// Replace is Blank for a file that cannot be sorted, because its batches are damaged or their replica is
// offline. It renames a blanked copy over the file, so readers and sockets keep the old content.
func (s *Store) Replace(sequence uint32) error {
	f := s.file(sequence)
	keep, _, err := s.claimedSpans(f)
	if err != nil {
		return err
	}
	original, err := s.dir.fs.Open(s.dir.logPath(f))
	if vfs.IsNotExist(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer original.Close()
	blanks, _, err := s.findBlanks(f, keep)
	if err != nil {
		return err
	}
	name := s.dir.logPath(f) + ".tmp" // A start removes it.
	if err = s.dir.writeCopy(original, name, blanks); err == nil {
		err = s.dir.fs.Rename(name, s.dir.logPath(f))
	}
	if err != nil {
		_ = s.dir.fs.Remove(name) // the error worth telling is err
		return fmt.Errorf("copy %s: %w", s.dir.logPath(f), err)
	}
	s.handles.closeIdle(func(h *handle) bool { return h.of == f })
	return s.dir.fs.SyncDir(s.dir.path)
}

func (d directory) writeCopy(original vfs.File, name string, blanks *wal.Blanks) error {
	target, err := d.fs.Create(name)
	if err != nil {
		return err
	}
	defer target.Close()
	if _, err := io.Copy(io.NewOffsetWriter(target, 0), io.NewSectionReader(original, 0, 1<<32)); err != nil {
		return err
	}
	return blanks.Write(target)
}

// claimedSpans returns the places of the claimed batches in a file, ascending, and whether these make up
// whole runs. It drops the dead runs, so that a reader with an old view does not take blanks for damage.
func (s *Store) claimedSpans(f *file) (spans []wal.Span, wholeRuns bool, err error) {
	claims, wholeRuns := s.claimsByWriter(), true
	if claims[UnknownClaim.Group] != nil {
		return nil, false, errUnknownClaim
	}
	runs, err := s.runsAfterRecount(f, claims)
	if err != nil {
		return nil, false, err
	}
	for _, r := range runs {
		if claims[r.group].offsets(r.base, r.next) == 0 {
			s.streams.read(r.group, func(st *stream) { st.dropDead(f, claims[r.group]) })
			continue
		}
		if r.block == nil {
			if r.block, err = s.loadBlock(r.group, &r.run); err != nil {
				return nil, false, err
			}
		}
		for i := range r.block.entries {
			switch b := r.batch(r.block.entries, i); {
			case b.Base >= r.next || claims[r.group].offsets(b.Base, b.Next) == 0:
				wholeRuns = false
			case b.IsGap():
				return nil, false, fmt.Errorf("%s and its index are damaged, so live and dead bytes cannot be told apart",
					s.dir.logPath(f))
			default:
				spans = append(spans, wal.Span{From: b.position, To: b.position + int64(b.Size)})
			}
		}
	}
	slices.SortFunc(spans, func(a, b wal.Span) int { return cmp.Compare(a.From, b.From) })
	return spans, wholeRuns, nil
}

// runsAfterRecount returns the runs of a file, and drops the dead ones from its summary file's sections.
func (s *Store) runsAfterRecount(f *file, claims claimTable) ([]groupRun, error) {
	s.summaryMu.Lock()
	defer s.summaryMu.Unlock()
	runs, _, err := s.offloadedRuns(f)
	if slices.ContainsFunc(runs, func(r groupRun) bool { return claims[r.group].offsets(r.base, r.next) == 0 }) {
		err = s.recount(f.summary, claims)
	}
	if f.summary == nil {
		runs = s.streams.runsIn(f)
	}
	return runs, err
}

// findBlanks also returns the size of the largest batch among the blanks. It fails for a batch that the
// catalog lacks although it is claimed, since that may be the only copy.
func (s *Store) findBlanks(f *file, keep []wal.Span) (*wal.Blanks, int, error) {
	claims, largest := s.claimsByWriter(), 0
	var needed error
	onEntry := func(group wal.GroupID, size int, b []byte) {
		h, ok := batch.PeekHeader(b)
		if !ok || h.Size != size {
			return
		}
		largest = max(largest, size)
		first := Claim{group, h.BaseOffset, h.BaseOffset + 1}
		if claims[group].offsets(first.Base, first.Next) > 0 && len(s.Stretches(first)) == 0 {
			needed = fmt.Errorf("%s may hold the missing offset %d of raft group %d",
				s.dir.logPath(f), first.Base, group)
		}
	}
	blanks, err := wal.FindBlanks(s.dir.fs, s.dir.path, f.sequence, keep, onEntry)
	return blanks, largest, cmp.Or(err, needed)
}

func (c *handles) inUse(f *file) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.open[handleKey{of: f}]
	return h != nil && h.users > 0
}

// RemoveUnreused removes the files that Drop has left for reuse and that the WAL has not taken. No request
// for a reuse may be under way.
func (s *Store) RemoveUnreused() error {
	for ; len(s.dropped) > 0; s.dropped = s.dropped[1:] {
		if err := s.dir.fs.Remove(wal.FilePath(s.dir.path, s.dropped[0])); err != nil && !vfs.IsNotExist(err) {
			return err
		}
	}
	return nil
}

// CheckSuspects returns an error if Collect leaves out a kept file.
func (s *Store) CheckSuspects() error {
	for _, f := range s.keptFiles() {
		if f.suspect {
			return fmt.Errorf("%s stays as it is, because it may hold batches that are missing", s.dir.logPath(f))
		}
	}
	return nil
}
