package partitionlog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Sort copies batches of one log from the shared log to their positions in the segment files. It runs on the
// sorter's goroutine while the owner of the log goes on. Only one Sort of a log may have uncommitted copies.
//
//	step                                          after a power failure
//	1. Copy writes the batches                    the State names the ranges, so the copy is ignored
//	2. Commit fsyncs them and drops the ranges    the same
//	3. a checkpoint records the remaining ranges  the copy is durable, and so is the name of its file
//	4. the shared log drops unclaimed files       no State refers to them
//
// Only batches below the last checkpoint are sorted. Their positions are final, so a repeated copy writes the
// same bytes.
type Sort struct {
	log     *Log
	wanted  []sharedlog.Claim // offsets that are still to be copied, ascending
	copies  []sortedCopy
	batches []sharedlog.Batch // of the current Copy

	// Cold makes Commit drop the copies from the page cache, unless compaction is about to read them.
	Cold bool
	// Damaged are the batches that failed their verification. They stay in the shared log.
	Damaged []*sharedlog.DamagedError
}

// sortedCopy is a range that is written to its segment file and not yet synced.
type sortedCopy struct {
	format.SharedRange
	segment  *Segment
	file     *filecache.Handle
	diverged bool // Segment.diverged when the file was opened
}

// BeginSort begins to sort the given offsets of a group's log, and those that the log itself wants sorted. It
// returns nil if the log is not open. The caller must close the result.
func (s *Shared) BeginSort(group wal.GroupID, offsets []sharedlog.Claim) *Sort {
	l := s.log(group)
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	own, _ := l.local.wantsSorted(l.config.Compact)
	return &Sort{log: l, wanted: sharedlog.Merge(slices.Concat(offsets, own))}
}

// Done reports whether nothing is left to copy.
func (s *Sort) Done() bool { return len(s.wanted) == 0 }

// Files returns how many segment files are open for the next Commit, at most.
func (s *Sort) Files() int { return len(s.copies) }

// Copy verifies and copies the next batches, about as many as fit in buffer, and returns their size. It
// starts their write-back and does not wait for it. An error leaves the log as it is.
func (s *Sort) Copy(buffer []byte) (int64, error) {
	if s.Done() {
		return 0, nil
	}
	if err := s.log.files.ensureDirectory(); err != nil { // before next, which holds up the owner
		return 0, err
	}
	c, err := s.next()
	if c.segment == nil {
		return 0, err
	}
	if err = s.copy(&c, buffer); err != nil || c.To == c.From {
		c.file.Release()
		return 0, err
	}
	if n := len(s.copies) - 1; n >= 0 && s.copies[n].file == c.file && s.copies[n].To == c.From {
		s.copies[n].Next, s.copies[n].To = c.Next, c.To
		c.file.Release()
	} else {
		s.copies = append(s.copies, c)
	}
	return c.To - c.From, nil
}

// next opens the segment of the first range that has wanted batches. The result has no segment if there is
// none. It holds the lock of the log, so that no file is created for a partition that was deleted.
func (s *Sort) next() (sortedCopy, error) {
	l := s.log
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.sortError(); err != nil {
		return sortedCopy{}, err
	}
	s.Cold = s.Cold && !l.config.Compact
	for ; len(s.wanted) > 0; s.wanted = s.wanted[1:] {
		w := &s.wanted[0]
		w.Next = min(w.Next, l.local.sortable)
		for _, segment := range l.local.segments[max(0, l.View().find(w.Base)):] {
			for _, r := range segment.sharedRanges() {
				if max(r.Base, w.Base) >= min(r.Next, w.Next) || r.Missing() || segment.longer.Load() {
					continue
				}
				w.Base = max(r.Base, w.Base)
				file, err := segment.acquireForAppend()
				if err != nil {
					return sortedCopy{}, err
				}
				return sortedCopy{r, segment, file, segment.diverged}, nil
			}
		}
	}
	return sortedCopy{}, nil
}

// ErrRestoring postpones a Sort while the State of a snapshot transfer may still enter the WAL. That State
// names the shared ranges that the log had when it was made.
var ErrRestoring = errors.New("a snapshot is being installed")

func (l *Log) sortError() error {
	switch {
	case !l.files.owner():
		return ErrClosed
	case l.installing:
		return ErrRestoring
	}
	return l.usable()
}

// copy narrows c to the next wanted batches and writes them. It skips a damaged batch.
func (s *Sort) copy(c *sortedCopy, buffer []byte) error {
	store, w, whole := s.log.files.store, &s.wanted[0], c.SharedRange
	first, err := store.Find(c.Group, w.Base)
	if err != nil {
		return err
	}
	c.Base, c.From, s.batches = first.Base, whole.Position(first.At), s.batches[:0]
	limit := min(first.At+int64(len(buffer)), whole.Address(whole.To))
	err = store.Each(c.Group, first.At, limit, func(b sharedlog.Batch) error {
		if b.Base < w.Next && b.At+int64(b.Size) <= limit {
			s.batches = append(s.batches, b)
		}
		return nil
	})
	if err != nil {
		return err
	}
	intact := store.ReadIntact(s.batches, buffer)
	if intact == 0 {
		return s.copyOne(c, &whole, &first, buffer)
	}
	last := &s.batches[intact-1]
	c.To, c.Next, w.Base = whole.Position(last.At)+int64(last.Size), last.Next, last.Next
	return c.write(buffer[:c.To-c.From], c.From)
}

// copyOne copies a batch that is larger than buffer, or reports that it is damaged. It verifies the batch
// before it writes any of it, and again as it writes, since those bytes become the only local copy.
func (s *Sort) copyOne(c *sortedCopy, whole *format.SharedRange, b *sharedlog.Batch, buffer []byte) error {
	pieces, w := s.log.files.store.NewPieces(), &s.wanted[0]
	defer pieces.Close()
	err := c.segment.addShared(&pieces, whole, c.From, c.From+int64(b.Size))
	if damaged, is := errors.AsType[*sharedlog.DamagedError](err); is {
		s.Damaged, w.Base, c.To = append(s.Damaged, damaged), damaged.Batch.Next, c.From
		return nil
	} else if err != nil {
		return err
	}
	c.To, c.Next, w.Base = c.From+pieces.Len(), b.Next, b.Next
	stream := batchStream{next: c.Base}
	for at := c.From; at < c.To; at += int64(len(buffer)) {
		part := buffer[:min(int64(len(buffer)), c.To-at)]
		if _, err := pieces.ReadAt(part, at-c.From); err != nil {
			return err
		}
		if !stream.accepts(part) || at+int64(len(part)) == c.To && stream.next != c.Next {
			return fmt.Errorf("sort into %s: the batch at %d has changed", c.segment.Name(), stream.next)
		}
		if err := c.write(part, at); err != nil {
			return err
		}
	}
	return nil
}

// write writes verified bytes to the segment file, and starts their write-back.
func (c *sortedCopy) write(data []byte, at SegmentPosition) error {
	err := c.segment.write(c.file, func() error {
		_, err := c.file.File.WriteAt(data, at)
		return err
	})
	if err != nil {
		return fmt.Errorf("write %s at %d: %w", c.segment.Name(), at, err)
	}
	c.segment.writeBack(c.file, at, at+int64(len(data)))
	return nil
}

// Commit makes the copies durable and has readers use them. It also writes the index files that lag far
// behind, so that the next checkpoint finds nothing to write. It reports whether the log needs a checkpoint
// to release batches in the shared log. After a failed fsync the log accepts no more writes.
func (s *Sort) Commit() (checkpoint bool, err error) {
	defer s.Close()
	l := s.log
	defer func() {
		if err != nil && !l.files.owner() { // The files of a deleted partition may be gone already.
			err = errors.Join(ErrClosed, err)
		}
	}()
	for i, c := range s.copies {
		if planted.RecordUnsyncedSort {
			c.file.Unpin(filecache.AnyWrites)
		} else if i == 0 || c.file != s.copies[i-1].file {
			if err := c.segment.sync(c.file); err != nil {
				return false, l.files.fail(err)
			}
		}
		// The index is loaded here, so that the owner need not wait if it has to be rebuilt.
		if sp, found := l.View().spanOf(c.segment); found {
			_, _ = sp.indexes() // readers that need the index get the error
		}
		if s.Cold {
			vfs.EvictRange(c.file.File, c.From, c.To-c.From)
		}
	}
	rest, checkpoint, err := s.dropRanges()
	if err != nil {
		return false, err
	}
	return checkpoint, rest.flushSegments()
}

// dropRanges removes the copied ranges from their segments, and captures what remains to be written.
func (s *Sort) dropRanges() (rest *capture, checkpoint bool, err error) {
	l := s.log
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.sortError(); err != nil {
		return nil, false, err
	}
	sorted := map[*Segment]bool{}
	for _, c := range s.copies {
		if c.segment.base < l.local.segments[0].base || c.segment.diverged != c.diverged || c.file.Orphaned.Load() {
			continue // the segment is deleted, or its file is replaced by another one
		}
		c.segment.setSharedRanges(c.segment.sharedRanges().Without(c.SharedRange))
		c.segment.trimSharedDamage()
		sorted[c.segment] = true
		if c.segment != l.local.last() && len(c.segment.sharedRanges()) == 0 {
			l.files.manifestWanted.Add(1)
		}
	}
	if sorted[l.local.last()] {
		_ = l.local.load(l.View()) // so that its index files can catch up; the next append reports an error
	}
	l.publish()
	rest = &capture{files: l.files}
	for _, segment := range l.local.segments {
		if sorted[segment] || l.local.indexLags(segment) {
			captured := l.local.captureSegment(segment, l.config.indexLag)
			captured.lazy = false
			rest.segments = append(rest.segments, captured)
		}
	}
	l.local.captureManifest(rest)
	return rest, len(sorted) > 0 || len(l.local.retired) > 0, nil
}

// Close gives up the copies that are not committed. The Sort may go on with the next batches.
func (s *Sort) Close() {
	for _, c := range s.copies {
		if c.segment.gone.Load() {
			c.file.Unpin(filecache.AnyWrites)
		}
		c.file.Release()
	}
	s.copies = nil
}
