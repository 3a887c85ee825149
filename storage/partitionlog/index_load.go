package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// indexes returns the indexes of the segment: those in memory, else those of the files if their checksums
// match, else the result of a scan of the segment. So a damaged index file costs only time.
func (sp *span) indexes() (format.Indexes, error) {
	mark := sp.view.active.mark
	if sp.active {
		if sp.view.active.whole() {
			return sp.view.active.index, nil
		}
	} else {
		mark = sp.info.Load().Mark
	}
	x, err := sp.load(mark)
	if err != nil {
		return format.Indexes{}, err
	}
	return x.Indexes, nil
}

// summary returns the largest timestamp of the segment and the last offset of the first batch that has it.
func (sp *span) summary() (format.SealedInfo, error) {
	if sp.active {
		a := &sp.view.active
		info := format.SealedInfo{Size: a.size, MaxTimestamp: a.maxTimestamp, MaxOffset: a.maxOffset, Known: true}
		return info, nil
	}
	if info := sp.info.Load(); info.Known {
		return *info, nil
	}
	if _, err := sp.load(format.IndexMark{}); err != nil {
		return format.SealedInfo{}, err
	}
	return *sp.info.Load(), nil
}

// load returns the indexes of a segment that the view does not hold in memory.
func (sp *span) load(mark format.IndexMark) (*loadedIndex, error) {
	if x := sp.inMemory(mark); x != nil {
		return x, nil
	}
	sp.loading.Lock()
	defer sp.loading.Unlock()
	if !sp.active {
		mark = sp.info.Load().Mark // a scan may have found it meanwhile
	}
	if x := sp.inMemory(mark); x != nil {
		return x, nil
	}
	if sp.gone.Load() {
		return nil, sp.lostForGood()
	}
	x := &loadedIndex{wanted: mark, sinceEntry: -1}
	read := false
	if sp.active || sp.info.Load().Known {
		x.Indexes, read = sp.readIndexes(mark)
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
func (sp *span) inMemory(mark format.IndexMark) *loadedIndex {
	x := sp.index.Load()
	if x == nil || x.wanted.OffsetEntries < mark.OffsetEntries || x.wanted.TimeEntries < mark.TimeEntries ||
		x.wanted.AbortedEntries < mark.AbortedEntries {
		return nil
	}
	if !sp.active && !sp.info.Load().Known {
		return nil
	}
	if !x.pinned() {
		x.slot.Touch()
	}
	return x
}

// reconstruct builds x from the segment itself and makes the next flush write the files again.
func (sp *span) reconstruct(x *loadedIndex) error {
	b, err := sp.rebuildUnlessDamaged()
	if err != nil {
		return err
	}
	x.Indexes, x.sinceEntry = b.Indexes, b.SinceEntry
	sp.rewriteIndex.Store(true)
	if !sp.active {
		x.wanted = b.Current
		b.Size = sp.size
		sp.info.Store(new(b.Sealed()))
		sp.files.manifestWanted.Add(1)
	}
	return nil
}

// catchUp adds the entries that the index files of the active segment were behind when it was opened
// (checkpoint_segment.go). It returns false if it finds no intact batch to begin with.
func (sp *span) catchUp(x *loadedIndex) bool {
	interval, entries := int(sp.files.indexInterval.Load()), x.Offsets.Entries()
	b := format.NewIndexBuilder(sp.base)
	b.Indexes, b.Size = x.Indexes, x.Offsets.Reach(int32(entries))
	if sp.size-b.Size <= SegmentPosition(interval) {
		return true
	}
	if n := x.Times.Entries(); n > 0 {
		b.MaxTimestamp, b.MaxOffset = x.Times.Timestamp(n-1), sp.base+protocol.Offset(x.Times.Relative(n-1))
	}
	file, err := sp.acquire()
	if err != nil {
		return true // whoever wants to read hears of it
	}
	defer file.Release()
	r := sp.scan(file.File, format.ScanBufferSize)
	defer r.Close()
	for want := protocol.NoOffset; b.Size < sp.size; {
		var h batch.Header
		r.Unreadable = nil
		if shared, ok := sp.sharedBatchAt(b.Size); ok {
			h = batch.Header{LastOffset: shared.Next - 1, MaxTimestamp: shared.MaxTimestamp, Size: shared.Size}
		} else if want == protocol.NoOffset {
			if h, _, err = sp.entry(&r, x.Offsets, entries-1); err == nil {
				err = sp.verifyCRC(&r, b.Size, &h)
			}
		} else {
			h, err = sp.verified(&r, b.Size, want)
		}
		if isDamage(err) {
			return false
		}
		if err != nil {
			break
		}
		addScanned(&b, &r, &h, interval)
		want = h.NextOffset()
	}
	x.Indexes = b.Indexes
	x.sinceEntry = int(sp.size - b.Offsets.Reach(int32(b.Offsets.Entries())))
	return true
}

// readIndexes reads the index files and compares them with the mark.
func (s *Segment) readIndexes(mark format.IndexMark) (x format.Indexes, ok bool) {
	var contents [3][]byte
	for i, file := range mark.Files() {
		if contents[i], ok = s.readIndex(file); !ok {
			return x, false
		}
	}
	return format.Indexes{Offsets: contents[0], Times: contents[1], Aborted: contents[2]}, true
}

// readIndex reads the entries of an index file. It makes no difference here why that does not work: a
// disk that is broken shows it again when the segment is scanned instead.
func (s *Segment) readIndex(index format.IndexFile) ([]byte, bool) {
	n := index.Size
	if n == 0 {
		return nil, true
	}
	file, err := s.files.fs.Open(s.name(index.Suffix))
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
	return data, index.Begins(data)
}
