package partitionlog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Erasure turns the deleted batches of the first segment into a hole. The other batches keep their positions,
// so neither they nor the indexes are written again, however often the log start moves.
//
//	step                                          after a power failure
//	1. a checkpoint records the log start, in     no replay goes below that start, and no version that would
//	   a State of version 8                       take the hole for damage opens the log
//	2. <base>.erased describes the hole           the old file or the new one; the batches are intact
//	3. the shared ranges in the hole are dropped  the State may still name them, and the step is repeated
//	4. the bytes become zeros, once no reader     nobody reads them, and the step is repeated
//	   and no socket has them
//	5. a checkpoint gives up the claims
//	6. <base>.erased is marked as complete        steps 3 to 6 are repeated if the mark is lost
//
// Copying the rest of the segment would need no new format. But it needs free space, and a topic that is
// trimmed every hour would be written again every hour.

// ErrErasureWaits is wrapped by Erase while something else has to end first. The caller tries again later.
var ErrErasureWaits = errors.New("erasure waits")

// DeadRange encloses offsets that are deleted and not yet erased.
type DeadRange struct{ Base, Next protocol.Offset }

// DeadBytes returns the open logs that still hold deleted records, in their own files or in their claims on
// the shared log, with the offsets of these records. It reads no file. An Erase raises Base, and a deletion
// raises Next.
func (s *Shared) DeadBytes() map[wal.GroupID]DeadRange {
	s.mu.Lock()
	logs := maps.Clone(s.logs)
	s.mu.Unlock()
	dead := map[wal.GroupID]DeadRange{}
	for group, l := range logs {
		v := l.View()
		if base := cmp.Or(v.retired, v.segments[0]).wiped().Offset; base < v.start {
			dead[group] = DeadRange{base, v.start}
		}
	}
	return dead
}

// Erase does one step of about limit bytes towards erasing the DeadRange of a log, and returns the bytes that
// it has written. It reports whether the log needs a checkpoint, before the next step or to drop its claims.
// Only the sorter calls it, again and again until the range is gone, and never during a step of a Sort.
func (s *Shared) Erase(group wal.GroupID, limit int64) (bytes int64, checkpoint bool, err error) {
	l := s.log(group)
	if l == nil {
		return 0, false, nil
	}
	if !l.erasing.TryLock() {
		return 0, false, fmt.Errorf("%w for a step that hangs", ErrErasureWaits)
	}
	defer l.erasing.Unlock()
	step := eraser{log: l, segment: l.View().segments[0]}
	switch err = step.run(max(limit, 1)); {
	case err == nil, errors.Is(err, errReplaced), errors.Is(err, ErrOffsetOutOfRange):
		return step.bytes, step.checkpoint, nil
	case errors.Is(err, errNeedsCheckpoint):
		return step.bytes, true, nil
	}
	return step.bytes, step.checkpoint, fmt.Errorf("erase deleted records in %s: %w", l.files.dir, err)
}

var errNeedsCheckpoint = errors.New("the next step needs a checkpoint")

// eraseProgress is how far the erasure of a segment has come in this Log. The lock of the log guards it.
type eraseProgress struct {
	below     protocol.Offset // the log start in the last such State that is durable
	unclaimed protocol.Offset // that State has no shared range below this offset
	zeroed    SegmentPosition // how far step 4 has come
	of        *format.Erasure // which zeroed refers to
}

// noteErasable tells the first segment of a durable State.
func (s *Segment) noteErasable(durable *format.State) {
	if durable.Shared.Erased && durable.First == s.base && s.erasureAnnounced {
		s.erase.below, s.erase.unclaimed = durable.Start, durable.End
		if len(durable.Shared.Ranges) > 0 {
			s.erase.unclaimed = durable.Shared.Ranges[0].Base
		}
	}
}

// eraser is one call of Erase.
type eraser struct {
	log        *Log
	segment    *Segment
	bytes      int64
	checkpoint bool
}

func (e *eraser) run(limit int64) error {
	below, err := e.announce()
	if err != nil {
		return err
	}
	hole := e.segment.erased.Load()
	if hole == nil || !hole.Pending {
		if below <= e.segment.wiped().Offset {
			return nil
		}
		if hole, err = e.begin(below); err != nil {
			return err
		}
	}
	if err := e.log.files.syncNames(); err != nil {
		return err
	}
	if done, err := e.wipe(hole, limit); !done || err != nil {
		return err
	}
	return e.complete(hole)
}

// locked calls do under the lock of the log, if the segment is still the first and may be written.
func (e *eraser) locked(do func() error) error {
	l := e.log
	l.mu.Lock()
	defer l.mu.Unlock()
	switch err := l.sortError(); {
	case err != nil:
		return err
	case l.local.segments[0] != e.segment:
		return errReplaced
	case e.segment.longer.Load():
		return errNeedsCheckpoint
	}
	return do()
}

// announce is step 1. It returns the offset below which records may be erased now.
func (e *eraser) announce() (below protocol.Offset, err error) {
	l, s := e.log, e.segment
	err = e.locked(func() error {
		e.checkpoint = len(l.local.retired) > 0
		switch wiped := s.wiped().Offset; {
		case l.start <= wiped:
		case s.erase.below <= wiped:
			s.erasureAnnounced = true
			return errNeedsCheckpoint
		}
		below = s.erase.below
		return nil
	})
	return below, err
}

// begin is step 2.
func (e *eraser) begin(below protocol.Offset) (*format.Erasure, error) {
	f, s, first := e.log.files, e.segment, e.log.View().span(0)
	if first.Segment != s {
		return nil, errReplaced
	}
	if err := f.awaitSwap(); err != nil {
		return nil, err
	}
	hole, rest, err := first.planErasure(below)
	if err != nil {
		return nil, err
	}
	data := hole.Encode(rest)
	temporary, err := f.stage(format.FileName(s.base, format.SuffixErased), data, true)
	if err != nil {
		return nil, err
	}
	e.bytes += int64(len(data))
	err = e.locked(func() error {
		s.opening.Lock()
		defer s.opening.Unlock()
		err := f.whileOwner(func() error { return f.fs.Rename(temporary, s.name(format.SuffixErased)) })
		if err == nil {
			f.named.Add(1)
			s.setErased(hole)
		}
		return err
	})
	if err != nil {
		_ = f.unlessSuperseded(func() error { return f.fs.Remove(temporary) }) // Open removes what stays.
	}
	return hole, err
}

// awaitSwap fails while chronik-compaction names a swap. Open would repeat that, and remove <base>.erased.
func (f *files) awaitSwap() error {
	flushing := f.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	if err := f.forgetSwap(); err != nil {
		return err
	}
	f.noting.Lock()
	defer f.noting.Unlock()
	if f.noted != nil && f.noted.Swap != nil {
		return fmt.Errorf("%w for a compaction", ErrErasureWaits)
	}
	return nil
}

// planErasure returns the erasure of the records below an offset, and the rest of the batch that it cuts, if
// any. If that batch is unreadable, the erasure ends before it.
func (sp *span) planErasure(below protocol.Offset) (*format.Erasure, batch.Batch, error) {
	before, cut, err := sp.loadErased()
	if err != nil {
		return nil, nil, err
	}
	hole := &format.Erasure{Start: below, Wiped: sp.wiped(), Pending: true}
	if before != nil && below < before.End.Offset {
		hole.Cut, hole.End = before.Cut, before.End
		rest, err := cut.From(below)
		return hole, rest, err
	}
	if hole.Cut, cut, err = sp.batchCutBy(below); hole.Cut.Offset == protocol.NoOffset {
		return nil, nil, err
	}
	var rest batch.Batch
	if hole.End = hole.Cut; cut != nil {
		rest, err = cut.From(below)
	}
	switch {
	case err != nil && (hole.Cut.Offset <= hole.Wiped.Offset || before != nil && hole.Cut == before.End):
		return nil, nil, fmt.Errorf("the log starts inside the batch at offset %d: %w", hole.Cut.Offset, err)
	case err != nil:
		hole.Start = hole.Cut.Offset
	case cut != nil && rest.Count() < cut.Count():
		hole.End = format.Boundary{Offset: cut.NextOffset(), Position: hole.Cut.Position + int64(len(cut))}
		return hole, rest, nil
	}
	return hole, nil, nil
}

// batchCutBy returns where the batch with an offset begins, or NoOffset if that is unknown. It returns the
// batch too if it has lower offsets.
func (sp *span) batchCutBy(offset protocol.Offset) (format.Boundary, batch.Batch, error) {
	if offset >= sp.end {
		return format.Boundary{Offset: sp.end, Position: sp.size}, nil, nil
	}
	h, err := sp.acquire()
	if err != nil {
		return format.Boundary{Offset: protocol.NoOffset}, nil, err
	}
	defer h.Release()
	found, err := sp.locate(h.File, offset)
	if found.size == 0 {
		return format.Boundary{Offset: protocol.NoOffset}, nil, err
	}
	begin := format.Boundary{Offset: found.base, Position: found.at}
	if found.base == offset {
		return begin, nil, nil
	}
	if err != nil {
		return begin, nil, err
	}
	cut := make(batch.Batch, found.size)
	n, _ := h.File.ReadAt(cut, found.at) // examine reports a read error.
	header, ok := batch.PeekHeader(cut[:n])
	if !ok || header.Size != n || header.BaseOffset != found.base || !cut.VerifyCRC() ||
		header.LastOffset >= sp.view.start && header.LeaderEpoch != sp.view.epochs.At(sp.view.start) {
		return begin, nil, sp.examine(h.File, found.at, sp.corrupt(found.at, "the batch is damaged"))
	}
	return begin, cut, nil
}

// wipe is steps 3 and 4. It reports whether they are complete.
func (e *eraser) wipe(hole *format.Erasure, limit int64) (done bool, err error) {
	f, s := e.log.files, e.segment
	var file vfs.File
	var from SegmentPosition
	if err := e.dropRanges(hole); err != nil {
		return false, err
	}
	err = e.locked(func() (err error) {
		if p := &s.erase; p.of != hole || s.divergedAtZeroing != s.diverged {
			p.of, s.divergedAtZeroing, p.zeroed = hole, s.diverged, hole.Wiped.Position
		}
		if from = s.erase.zeroed; from >= hole.End.Position {
			return nil
		}
		if !f.readers.exclude(f, hole.End.Offset) {
			return fmt.Errorf("%w for a reader of the records", ErrErasureWaits)
		}
		file, err = f.fs.OpenReadWrite(s.Name()) // The cached descriptor may be read-only.
		return err
	})
	if file == nil || err != nil {
		return err == nil, err
	}
	defer file.Close()
	if err := file.Sync(); err != nil { // Dirty pages would count as in use.
		return false, f.fail(err)
	}
	reached, work, err := vfs.Zero(file, from, hole.End.Position, limit)
	if e.bytes += work; errors.Is(err, vfs.ErrPagesInUse) {
		err = fmt.Errorf("%w for a client that has not read them from its socket", ErrErasureWaits)
	}
	if err != nil {
		return false, err
	}
	if err := file.Sync(); err != nil {
		return false, f.fail(err)
	}
	return reached == hole.End.Position, e.locked(func() error {
		s.erase.zeroed = reached
		return nil
	})
}

// dropRanges is step 3. It is a Sort that copies nothing but a last zero, which gives the file its length.
func (e *eraser) dropRanges(hole *format.Erasure) error {
	s := e.segment
	if ranges := s.sharedRanges(); len(ranges) == 0 || ranges[0].From >= hole.End.Position {
		return nil
	}
	c := sortedCopy{SharedRange: format.SharedRange{Next: hole.End.Offset, To: hole.End.Position}, segment: s}
	err := e.locked(func() (err error) {
		c.diverged = s.diverged
		c.file, err = s.acquireForAppend()
		return err
	})
	if err != nil {
		return err
	}
	sort := Sort{log: e.log, copies: []sortedCopy{c}}
	defer sort.Close()
	err = s.write(c.file, func() error {
		size, err := c.file.File.Size()
		if err == nil && size < c.To {
			_, err = c.file.File.WriteAt([]byte{0}, c.To-1)
		}
		return err
	})
	if err == nil {
		e.checkpoint, err = sort.Commit()
	}
	return err
}

// complete is steps 5 and 6.
func (e *eraser) complete(hole *format.Erasure) error {
	s := e.segment
	var file vfs.File
	err := e.locked(func() (err error) {
		if s.erase.unclaimed < hole.End.Offset || s.divergedAtZeroing != s.diverged {
			return errNeedsCheckpoint
		}
		file, err = s.files.fs.OpenReadWrite(s.name(format.SuffixErased))
		return err
	})
	if err == nil {
		if _, err = file.WriteAt([]byte{1}, format.ErasedHeaderBytes+hole.RestBytes); err == nil {
			err = file.Sync()
		}
		_ = file.Close() // It was synced.
		e.bytes++
	}
	if err != nil && !vfs.IsNotExist(err) { // Readers find out whether a missing file had records.
		return err
	}
	s.opening.Lock()
	defer s.opening.Unlock()
	s.erased.CompareAndSwap(hole, hole.Completed())
	return nil
}
