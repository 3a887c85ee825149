package partitionlog

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// acquire returns the content of the segment for reading, with one reference for the caller. For a segment
// with shared ranges that is a mixedFile.
func (sp *span) acquire() (*filecache.Handle, error) {
	if len(sp.sharedRanges()) == 0 {
		return sp.acquireForRead()
	}
	if sp.gone.Load() {
		return nil, sp.lostForGood()
	}
	m := &mixedFile{segment: sp.Segment, pieces: sp.files.store.NewPieces()}
	return m.handle.Init(m), nil
}

// mixedFile reads a segment as if all of it were in its file. It implements only ReadAt, Fd and Close.
type mixedFile struct {
	vfs.File
	handle  filecache.Handle
	segment *Segment

	// The bytes of a Region are pinned: they stay readable whatever the sorter and retention do.
	from   SegmentPosition
	pieces sharedlog.Pieces
	own    *filecache.Handle // the segment's file, if pieces has a part of it
}

// mixedOf returns the file of a handle if it is a mixedFile. h may be nil.
func mixedOf(h *filecache.Handle) (m *mixedFile) {
	if h != nil {
		m, _ = h.File.(*mixedFile)
	}
	return m
}

// pin opens the files that have the bytes between two positions. It returns the position that it has reached,
// and the reason if that is before to. If sp is not nil, it verifies the parts in the segment's file; base is
// then the offset at from.
func (m *mixedFile) pin(from, to SegmentPosition, sp *span, base protocol.Offset) (SegmentPosition, error) {
	m.from = from
	for at := from; at < to; at, base = from+m.pieces.Len(), protocol.NoOffset {
		var err error
		if r, end := m.segment.sharedRanges().Part(at, to); r == nil {
			if err = m.pinOwn(at, end, sp, base); err == nil && from+m.pieces.Len() < end {
				return from + m.pieces.Len(), nil
			}
		} else if err = m.segment.addShared(&m.pieces, r, at, end); err != nil {
			if r, _ = m.segment.sharedRanges().Part(from+m.pieces.Len(), to); r == nil {
				continue // the sorter has copied these bytes meanwhile
			}
		}
		if err != nil {
			return from + m.pieces.Len(), m.segment.sharedError(err)
		}
	}
	return to, nil
}

func (m *mixedFile) pinOwn(from, to SegmentPosition, sp *span, base protocol.Offset) (err error) {
	if m.own == nil {
		if m.own, err = m.segment.acquireForRead(); err != nil {
			return err
		}
	}
	if sp != nil {
		if to, err = sp.verifyRange(m, from, to, base); to <= from {
			return err
		}
	}
	m.pieces.AddFile(m.own.File, from, to-from)
	return err
}

// sharedError translates an error of the shared log. A batch is gone from there only if a newer view has it
// elsewhere or has deleted it.
func (s *Segment) sharedError(err error) error {
	switch {
	case !errors.Is(err, sharedlog.ErrGone):
		return err
	case s.gone.Load():
		return s.lostForGood()
	}
	return errReplaced
}

// ReadAt implements vfs.File. It leaves deferred batches to Region.ReadAt, since these count as sent once
// they are read.
func (m *mixedFile) ReadAt(p []byte, position SegmentPosition) (done int, err error) {
	end := position + int64(len(p))
	if position >= m.from && end <= m.from+m.pieces.Len() && !m.pieces.HasDeferred() {
		return m.pieces.ReadAt(p, position-m.from)
	}
	for done < len(p) && (err == nil || err == sharedlog.ErrManyPieces) {
		part := mixedFile{segment: m.segment, pieces: m.segment.files.store.NewPieces()}
		_, err = part.pin(position+int64(done), end, nil, protocol.NoOffset)
		n, readErr := part.pieces.ReadAt(p[done:][:part.pieces.Len()], 0)
		_ = part.Close()
		if done += n; readErr != nil {
			return done, readErr
		}
	}
	return done, err
}

// Fd implements vfs.File.
func (m *mixedFile) Fd() (uintptr, bool) { return 0, false }

// Close implements vfs.File.
func (m *mixedFile) Close() error {
	m.pieces.Close()
	if m.own != nil {
		m.own.Release()
	}
	return nil
}

// locateShared returns the batch in a range that holds an offset.
func (s *Segment) locateShared(r *format.SharedRange, offset protocol.Offset) (batchPlace, error) {
	if r.Missing() {
		return batchPlace{r.From, int(r.To - r.From), r.Base}, s.missingError(r)
	}
	b, err := s.files.store.Find(r.Group, offset)
	if err == nil {
		r.Clip(&b)
	}
	return batchPlace{r.Position(b.At), b.Size, b.Base}, s.sharedError(err)
}

// sharedBatchAt returns the batch that has the byte at a position, or false if that is not in the shared log.
func (s *Segment) sharedBatchAt(position SegmentPosition) (found sharedlog.Batch, ok bool) {
	if r, _ := s.sharedRanges().Part(position, position+1); r != nil {
		return s.batchIn(r, position)
	}
	return found, false
}

func (s *Segment) batchIn(r *format.SharedRange, position SegmentPosition) (found sharedlog.Batch, ok bool) {
	at := r.Address(position)
	err := s.files.store.Each(r.Group, at, at+1, func(b sharedlog.Batch) error {
		found = b
		return nil
	})
	return found, err == nil && !found.IsGap()
}

// withoutPartialBatch moves the end of a read back to the start of a batch in the shared log that it would
// cut, if the read or the batch is large. Clients discard such a part. Verifying it takes a read of the whole
// batch, and reading a large one from its distant place disturbs the kernel's read-ahead.
func (sp *span) withoutPartialBatch(end SegmentPosition, isLargeRead bool) SegmentPosition {
	r, _ := sp.sharedRanges().Part(end, end+1)
	if r == nil || end == sp.size {
		return end
	}
	if b, ok := sp.batchIn(r, end); ok && (isLargeRead || b.Size >= sharedlog.SendBytes) {
		return r.Position(b.At)
	}
	return end
}

// writtenAt returns when the last batch of the segment was written to a file.
func (sp *span) writtenAt() (time.Time, error) {
	if b, ok := sp.sharedBatchAt(sp.size - 1); ok {
		return sp.files.store.Written(b)
	}
	file, err := sp.files.fs.Stat(sp.Name())
	return file.ModTime, err
}
