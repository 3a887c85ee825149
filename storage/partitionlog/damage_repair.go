package partitionlog

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

var (
	// ErrUnpatchable is wrapped by a Repair if an intact copy does not fit, or the file does not take it.
	ErrUnpatchable = errors.New("the batches cannot be replaced in place")
	// ErrNeedsCheckpoint postpones a Repair until a checkpoint has made the positions of the batches final.
	ErrNeedsCheckpoint = errors.New("the batches wait for a checkpoint")

	errOtherBatches = fmt.Errorf("%w: the copy has other offsets or sizes", ErrUnpatchable)
	errOtherRecords = fmt.Errorf("%w: the copy may have other records, as after compaction", ErrUnpatchable)
)

// Repair replaces damaged bytes with copies of their batches, at their position in the segment file. The
// copies may come from several sources. They must have valid checksums and the leader epochs of this log, and
// fill exactly the same offsets and bytes. Batches below the log start need no copy.
//
//	step                                   after a power failure
//	1. Take collects all batches           nothing has changed
//	2. Write puts them over the damage     each batch is repaired or still damaged
//	3. a checkpoint, as after a Sort       the batches of a shared range are read from the segment file
type Repair struct {
	damage   *Damage
	log      *Log
	extent   format.SharedRange // offsets and positions of the damage, also in a segment file
	start    protocol.Offset    // the first offset of the extent that is not deleted
	sortable protocol.Offset
	diverged bool // Segment.diverged at the beginning
	// compaction is that of this log, or nil if it neither is nor was compacted here.
	compaction *CompactionState

	spool      spool
	base, next protocol.Offset // of the batches in the spool; base is above extent.base after deleted ones
	lastSize   int

	file    vfs.File        // the segment's, from the first Write on
	written SegmentPosition // how far
	padded  protocol.Offset // how far the deleted offsets have got their empty batches
	pending []byte          // the next bytes to write
}

// BeginRepair returns a Repair, which the caller must close. ErrClosed says that the damage is gone.
func (s *Shared) BeginRepair(d *Damage) (*Repair, error) {
	l := s.log(d.Group)
	if !d.affects(l) {
		return nil, ErrClosed
	}
	compaction := l.CompactionState()
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.segment.longer.Load() || !d.inFile && d.Next > l.local.sortable {
		return nil, ErrNeedsCheckpoint
	}
	r := &Repair{
		damage: d, log: l, extent: format.SharedRange{Base: d.Base, Next: d.Next, From: d.from, To: d.to},
		start: max(d.Base, l.start), sortable: l.local.sortable, diverged: d.segment.diverged,
		spool: spool{files: l.files}, base: d.Base, next: d.Base, written: d.from, padded: d.Base,
	}
	if l.config.Compact || compaction.Mapped > d.Base {
		r.compaction = &compaction
	}
	return r, nil
}

// Widen extends a new Repair over the following batches of the shared log that seem damaged too. Readers find
// those one at a time. It reads a number of batches that is logarithmic in the size of the damage.
func (r *Repair) Widen() {
	s, e := r.damage.segment, &r.extent
	shared := s.sharedRanges().Holding(e.Base)
	if shared == nil || shared.Missing() {
		return
	}
	for step, growing := int64(1), true; step > 0 && e.To < shared.To; {
		b, found := s.batchIn(shared, min(e.To+step, shared.To)-1)
		pieces := s.files.store.NewPieces()
		damaged := found && b.Next <= r.sortable && pieces.Add(shared.Group, b.At, b.At+1) != nil
		pieces.Close()
		if damaged {
			e.Next, e.To = b.Next, shared.Position(b.At)+int64(b.Size)
		}
		if step, growing = step/2, growing && damaged; growing {
			step = e.To - e.From
		}
	}
}

// Wanted returns the offset from which Take needs batches next, and their size at most.
func (r *Repair) Wanted() (from protocol.Offset, bytes int64) {
	return max(r.next, r.start), r.extent.To - r.extent.From - r.spool.size
}

// Compacted reports whether Copy.Compaction makes a difference.
func (r *Repair) Compacted() bool { return r.compaction != nil }

// Complete reports whether all batches are collected, so that Write is next.
func (r *Repair) Complete() bool { return r.next == r.extent.Next }

// Take collects the batches at the beginning of a copy that fit. It returns an error if there is none, and
// the Repair may then go on with another source.
func (r *Repair) Take(c Copy) error {
	defer r.noteProgress()
	for data, first := c.Batches, true; !r.Complete(); first = false {
		h, ok := batch.PeekHeader(data)
		err := errNoCopy
		if ok && h.Size <= len(data) {
			err = r.take(&c, &h, data[:h.Size])
		}
		if err != nil && first {
			return fmt.Errorf("offset %d: %w", max(r.next, r.start), err)
		}
		if err != nil {
			break
		}
		data = data[h.Size:]
	}
	return nil
}

func (r *Repair) noteProgress() {
	r.log.files.shared.noteProgress(r.spool.size+r.written-r.extent.From, &r.damage.furthest)
}

var errNoCopy = errors.New("there is no intact copy")

func (r *Repair) take(c *Copy, h *batch.Header, b batch.Batch) error {
	if !b.VerifyCRC() {
		return errNoCopy
	}
	if !c.own && r.next < h.BaseOffset && h.BaseOffset <= r.start {
		r.spool.close()
		r.base, r.next = h.BaseOffset, h.BaseOffset
	}
	v := r.log.View()
	fits := r.fits(h) && (h.LastOffset < v.start || h.LeaderEpoch == v.epochs.At(max(h.BaseOffset, v.start)))
	switch {
	case !fits && c.own:
		return errNoCopy // The checksum does not cover these fields.
	case !fits:
		return errOtherBatches
	case !c.own && !r.keepsKeys(h, c.Compaction) && !r.matchesDamaged(h):
		return errOtherRecords
	}
	if err := r.spool.add(b); err != nil {
		return err
	}
	r.next, r.lastSize = h.NextOffset(), h.Size
	return nil
}

// fits reports whether a batch is the next one, and leaves room for the others and for nothing else.
func (r *Repair) fits(h *batch.Header) bool {
	_, room := r.Wanted()
	switch room -= int64(h.Size); {
	case h.BaseOffset != r.next || h.LastOffset >= r.extent.Next:
		return false
	case h.NextOffset() < r.extent.Next || r.skipsDeleted():
		return room >= batch.HeaderSize
	}
	return room == 0
}

// skipsDeleted reports whether the copies begin after the extent does. They are then aligned with its end.
func (r *Repair) skipsDeleted() bool { return r.base > r.extent.Base }

// keepsKeys reports whether a batch from a log with that compaction can neither resurrect nor lose a key.
//
//   - It must have no record that this log has removed, since the tombstone may be gone or go unnoticed.
//   - It must lack no tombstone or marker, unless this log has removed the records that they refer to.
//
// Any other record that it lacks has a later one of its key, which every replica gets.
func (r *Repair) keepsKeys(h *batch.Header, source *CompactionState) bool {
	own := r.compaction
	switch {
	case h.IsFiller() && r.skipsDeleted() && (source == nil || source.Mapped <= h.BaseOffset):
		return false // The source may have been salvaged, and no total size would show that.
	case own == nil:
		return true
	case source == nil:
		return !r.damage.inFile && !r.skipsDeleted() // The shared log has originals, which their size confirms.
	}
	return (own.Mapped <= h.BaseOffset || source.Compacted >= own.Mapped) &&
		(source.Purged <= h.BaseOffset || own.Compacted >= min(source.Purged, h.NextOffset()))
}

// Close releases the files of the Repair.
func (r *Repair) Close() {
	r.spool.close()
	if r.file != nil {
		_ = r.file.Close() // A finished repair has synced it.
		r.file = nil
	}
}

// repairStepBytes is about how much a Repair holds in memory, and writes in one step.
const repairStepBytes = 4 << 20

// spool holds the batches of a Repair until all are known to fit. Those before the last repairStepBytes are
// in a file without a name, so nothing is left of them when it is closed.
type spool struct {
	files  *files
	file   vfs.File
	recent []byte
	size   int64
}

func (s *spool) filed() int64 { return s.size - int64(len(s.recent)) }

func (s *spool) add(data []byte) error {
	if len(s.recent) >= repairStepBytes {
		err := s.files.ensureDirectory()
		if err == nil && s.file == nil {
			s.file, err = s.files.createUnlinked(format.NameSpool)
		}
		if err != nil {
			return err
		}
		if _, err := s.file.WriteAt(s.recent, s.filed()); err != nil {
			return err
		}
		s.recent = s.recent[:0]
	}
	s.recent, s.size = append(s.recent, data...), s.size+int64(len(data))
	return nil
}

// read returns some of the bytes from a position on.
func (s *spool) read(at int64) ([]byte, error) {
	if at >= s.filed() {
		return s.recent[at-s.filed():], nil
	}
	data := make([]byte, min(repairStepBytes, s.filed()-at))
	if n, err := s.file.ReadAt(data, at); n < len(data) {
		return nil, err
	}
	return data, nil
}

// close leaves an empty spool.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close() // Its content is not needed any more.
	}
	*s = spool{files: s.files}
}
