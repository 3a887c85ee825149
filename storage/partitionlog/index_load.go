package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// indexes returns the indexes of the segment: those in memory, else those of the files if their checksums
// match, else the result of a scan of the segment. So a damaged index file costs only time.
func (sp *span) indexes() (indexes, error) {
	mark := sp.view.active.mark
	if sp.active {
		if sp.view.active.whole() {
			return sp.view.active.index, nil
		}
	} else {
		mark = sp.info.Load().mark
	}
	x, err := sp.load(mark)
	if err != nil {
		return indexes{}, err
	}
	return x.indexes, nil
}

// summary returns the largest timestamp of the segment and the last offset of the first batch that has it.
func (sp *span) summary() (sealedInfo, error) {
	if sp.active {
		a := &sp.view.active
		return sealedInfo{size: a.size, maxTimestamp: a.maxTimestamp, maxOffset: a.maxOffset, known: true}, nil
	}
	if info := sp.info.Load(); info.known {
		return *info, nil
	}
	if _, err := sp.load(indexMark{}); err != nil {
		return sealedInfo{}, err
	}
	return *sp.info.Load(), nil
}

// load returns the indexes of a segment that the view does not hold in memory.
func (sp *span) load(mark indexMark) (*loadedIndex, error) {
	if x := sp.inMemory(mark); x != nil {
		return x, nil
	}
	sp.loading.Lock()
	defer sp.loading.Unlock()
	if !sp.active {
		mark = sp.info.Load().mark // a scan may have found it meanwhile
	}
	if x := sp.inMemory(mark); x != nil {
		return x, nil
	}
	if sp.gone.Load() {
		return nil, sp.lostForGood()
	}
	x := &loadedIndex{wanted: mark, sinceEntry: -1}
	read := false
	if sp.active || sp.info.Load().known {
		x.indexes, read = sp.readIndexes(mark)
	}
	if read && sp.active {
		read = sp.catchUp(x)
	}
	if !read {
		if err := sp.reconstruct(x); err != nil {
			return nil, err
		}
	}
	sp.keepIndex(x)
	return x, nil
}

// inMemory returns the loaded index if it is long enough for the mark.
func (sp *span) inMemory(mark indexMark) *loadedIndex {
	x := sp.index.Load()
	if x == nil || x.wanted.offsetEntries < mark.offsetEntries || x.wanted.timeEntries < mark.timeEntries ||
		x.wanted.abortedEntries < mark.abortedEntries {
		return nil
	}
	if !sp.active && !sp.info.Load().known {
		return nil
	}
	if !x.pinned() {
		x.slot.touch()
	}
	return x
}

// reconstruct builds x from the segment itself and makes the next flush write the files again.
func (sp *span) reconstruct(x *loadedIndex) error {
	b, err := sp.rebuildUnlessDamaged()
	if err != nil {
		return err
	}
	x.indexes, x.sinceEntry = b.indexes, b.sinceEntry
	sp.rewriteIndex.Store(true)
	if !sp.active {
		x.wanted = b.current
		b.size = sp.size
		sp.info.Store(new(b.sealed()))
		sp.files.manifestWanted.Add(1)
	}
	return nil
}

// catchUp adds the entries that the index files of the active segment were behind when it was opened
// (checkpoint_segment.go). It returns false if it finds no intact batch to begin with.
func (sp *span) catchUp(x *loadedIndex) bool {
	interval, entries := int(sp.files.indexInterval.Load()), x.offsets.entries()
	b := newIndexBuilder(sp.base)
	b.indexes, b.size = x.indexes, x.offsets.reach(int32(entries))
	if sp.size-b.size <= SegmentPosition(interval) {
		return true
	}
	if n := x.times.entries(); n > 0 {
		b.maxTimestamp, b.maxOffset = x.times.timestamp(n-1), sp.base+protocol.Offset(x.times.relative(n-1))
	}
	file, err := sp.acquire()
	if err != nil {
		return true // whoever wants to read hears of it
	}
	defer file.release()
	r := sp.scan(file.file, scanBufferSize)
	defer r.close()
	for want := protocol.NoOffset; b.size < sp.size; {
		var h batch.Header
		r.unreadable = nil
		if shared, ok := sp.sharedBatchAt(b.size); ok {
			h = batch.Header{LastOffset: shared.Next - 1, MaxTimestamp: shared.MaxTimestamp, Size: shared.Size}
		} else if want == protocol.NoOffset {
			if h, _, err = sp.entry(&r, x.offsets, entries-1); err == nil {
				err = sp.verifyCRC(&r, b.size, &h)
			}
		} else {
			h, err = sp.verified(&r, b.size, want)
		}
		if isDamage(err) {
			return false
		}
		if err != nil {
			break
		}
		b.addScanned(&r, &h, interval)
		want = h.NextOffset()
	}
	x.indexes = b.indexes
	x.sinceEntry = int(sp.size - b.offsets.reach(int32(b.offsets.entries())))
	return true
}

// readIndexes reads the index files and compares them with the mark.
func (s *Segment) readIndexes(mark indexMark) (x indexes, ok bool) {
	var contents [3][]byte
	for i, file := range mark.files() {
		if contents[i], ok = s.readIndex(file); !ok {
			return x, false
		}
	}
	return indexes{contents[0], contents[1], contents[2]}, true
}

// readIndex reads the entries of an index file. It makes no difference here why that does not work: a
// disk that is broken shows it again when the segment is scanned instead.
func (s *Segment) readIndex(index indexFile) ([]byte, bool) {
	n := index.size
	if n == 0 {
		return nil, true
	}
	file, err := s.files.fs.Open(s.name(index.suffix))
	if err != nil {
		return nil, false
	}
	defer file.Close()
	if size, err := file.Size(); err != nil || size < int64(n) {
		return nil, false
	}
	data := make([]byte, n)
	if got, err := file.ReadAt(data, 0); got < n && err != nil {
		return nil, false
	}
	return data, index.begins(data)
}
