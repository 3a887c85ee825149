package sharedlog

import (
	"cmp"
	"container/heap"
	"errors"
	"hash/crc32"
	"slices"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Sequence returns the number of the batch's file.
func (b *Batch) Sequence() uint32 { return b.file.sequence }

// Place identifies the bytes of the batch in the store. It ascends with the file and the position in it.
func (b *Batch) Place() uint64 { return uint64(b.file.sequence)<<32 | uint64(b.position) }

// FileScrub verifies the batches of one file in the order of their positions. It holds no file between steps.
type FileScrub struct {
	// Verified gets each intact batch with its CRC. It may be nil.
	Verified func(group wal.GroupID, b Batch, crc uint32)

	store *Store
	file  *file
	runs  runHeap
}

// runCursor is a run with the number of its next batch.
type runCursor struct {
	groupRun
	entries []entry
	number  int
}

func (c *runCursor) place() int64 { return int64(c.entries[c.number].position) }

// runHeap implements heap.Interface. It merges runs by the position of their next batch.
type runHeap []*runCursor

func (h runHeap) Len() int           { return len(h) }
func (h runHeap) Less(i, j int) bool { return h[i].place() < h[j].place() }
func (h runHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *runHeap) Push(cursor any)   { *h = append(*h, cursor.(*runCursor)) }
func (h *runHeap) Pop() (cursor any) {
	cursor, *h = (*h)[len(*h)-1], (*h)[:len(*h)-1]
	return cursor
}

// BeginScrub checks the header and the index of a file, and prepares the check of the batches from a
// position on.
func (s *Store) BeginScrub(disk *scrubio.Disk, sequence uint32, from int64) *FileScrub {
	f := s.file(sequence)
	scrub := &FileScrub{store: s, file: f}
	if f == nil {
		return scrub
	}
	_, err := wal.ReplayFile{Sequence: sequence}.Verify(disk, s.dir.path, 0, 0)
	if disk.IsDamage(err) { // Without the header, no scan could replace the index.
		s.evacuate(f)
	}
	runs, indexed, err := s.cursorsIn(f)
	if err != nil {
		disk.Unread = cmp.Or(disk.Unread, err)
		return scrub
	}
	if indexed {
		disk.Ensure(func() error { return s.checkIndex(disk, f, runs) },
			func() error { return s.rewriteIndex(disk, f, runs) })
	}
	for _, r := range runs {
		if r.entries == nil {
			b, err := s.loadBlock(r.group, &r.run)
			if err != nil {
				disk.Unread = cmp.Or(disk.Unread, err)
				continue
			}
			r.entries = b.entries
		}
		r.number = slices.IndexFunc(r.entries, func(e entry) bool { return int64(e.position) >= from })
		if r.number >= 0 {
			heap.Push(&scrub.runs, r)
		}
	}
	return scrub
}

// evacuate has the sorter copy the live batches out of a file, and delete it.
func (s *Store) evacuate(f *file) {
	if !f.gone.Load() {
		s.dir.markDamaged(f)
		s.changes.Add(1)
	}
}

// cursorsIn returns the runs of a file, with the entries that are not in its index.
func (s *Store) cursorsIn(f *file) (runs []*runCursor, indexed bool, err error) {
	s.summaryMu.Lock()
	defer s.summaryMu.Unlock()
	indexed = f.indexed.Load() // If so, all runs refer to the index already.
	offloaded, _, err := s.offloadedRuns(f)
	for _, r := range offloaded {
		runs = append(runs, &runCursor{groupRun: r})
	}
	for group, st := range s.streams.all() {
		for _, r := range st.in(f.sequence) {
			cursor := &runCursor{groupRun: groupRun{group, r}}
			if runs = append(runs, cursor); r.block != nil {
				cursor.entries = r.block.entries
			}
		}
	}
	return runs, indexed, err
}

// checkIndex verifies the index of a file, and gives the runs their entries.
func (s *Store) checkIndex(disk *scrubio.Disk, f *file, runs []*runCursor) error {
	err := disk.Verify(s.dir.indexPath(f), func(index []byte) bool {
		_, usable := directory{disk, s.dir.path}.readSummaries(f)
		return takeEntries(index, runs) && usable
	})
	if f.gone.Load() {
		return nil
	}
	return err
}

// takeEntries gives the runs their entries from an index, and reports whether it has all of them.
func takeEntries(index []byte, runs []*runCursor) (complete bool) {
	complete = true
	for _, r := range runs {
		switch end := int(r.position) + int(r.count)*entrySize; {
		case r.block != nil:
		case end > len(index) || crc32.Checksum(index[r.position:end], castagnoli) != r.crc:
			complete = false
		default:
			r.entries = decodeEntries(index[r.position:end])
		}
	}
	return complete
}

// rewriteIndex derives the index of a file again. Readers know the places of their entries, so these must
// stay the same. They differ if batches are damaged, or were replaced by those of a later file.
func (s *Store) rewriteIndex(disk *scrubio.Disk, f *file, runs []*runCursor) error {
	scanned, err := directory{disk, s.dir.path}.scanRuns(f)
	index := encodeIndex(f, scanned)
	if !takeEntries(index, runs) || err != nil {
		s.evacuate(f)
		return cmp.Or(err, errors.New("its batches have to be copied to their segments"))
	}
	err = vfs.WriteFileSync(s.dir.fs, s.dir.indexPath(f), index)
	if f.gone.Load() {
		_ = s.dir.fs.Remove(s.dir.indexPath(f)) // The next start removes an index without a file.
	}
	s.handles.closeIdle(func(h *handle) bool { return h.handleKey == handleKey{f, true} })
	return err
}

// Next returns the position of the next batch, or false at the end.
func (c *FileScrub) Next() (position int64, more bool) {
	if len(c.runs) == 0 || c.file.gone.Load() {
		return 0, false
	}
	return c.runs[0].place(), true
}

// Step verifies the batches that begin in the next limit bytes. It passes the damaged ones to report, which
// returns whether a log needs the batch.
func (c *FileScrub) Step(disk *scrubio.Disk, limit int64, report func(*DamagedError) bool) {
	from, more := c.Next()
	if !more {
		return
	}
	name := c.store.dir.logPath(c.file)
	w := window{buffer: spanBuffers.Get().(*[spanBytes]byte)}
	defer spanBuffers.Put(w.buffer)
	file, openErr := disk.Open(name)
	if openErr == nil {
		defer file.Close()
		size, _ := file.Size() // Without it, nothing is read ahead.
		w.file, w.ahead = file, min(from+limit, size)
	}
	for len(c.runs) > 0 {
		r := c.runs[0]
		b, err := r.batch(r.entries, r.number), openErr
		if b.position > from && b.position+int64(b.Size) > from+limit {
			return
		}
		if err == nil {
			err = w.verify(&b)
		}
		if err != nil { // A failed read may have overwritten the window.
			w.from, w.to, w.ahead = 0, 0, 0
		} else if c.Verified != nil {
			c.Verified(r.group, b, w.crc)
		}
		if disk.IsDamage(err) && c.store.serves(r.group, &b) &&
			report(&DamagedError{File: name, Group: r.group, Batch: b, Err: err}) {
			c.store.evacuate(c.file)
		}
		if r.number++; r.number < len(r.entries) {
			heap.Fix(&c.runs, 0)
		} else {
			heap.Pop(&c.runs)
		}
	}
}

// ReadChecksum returns the CRC in the header of a batch, or false if that cannot be read.
func (s *Store) ReadChecksum(disk *scrubio.Disk, b *Batch) (crc uint32, ok bool) {
	file, err := disk.Open(s.dir.logPath(b.file))
	if err != nil {
		return 0, false
	}
	defer file.Close()
	var data [batch.HeaderSize]byte
	err = readFull(file, data[:], b.position)
	h, ok := b.header(data[:])
	return h.CRC, ok && err == nil
}

// serves reports whether a batch is neither replaced nor dropped.
func (s *Store) serves(group wal.GroupID, b *Batch) bool {
	finder := runFinder{store: s, group: group}
	defer finder.close()
	r, _, err := finder.find(locator{offset: b.Base})
	if err != nil {
		return !errors.Is(err, ErrGone) && !b.file.gone.Load()
	}
	return r.file == b.file && r.epoch == b.Epoch && !b.file.gone.Load()
}
