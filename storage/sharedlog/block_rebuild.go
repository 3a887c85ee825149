package sharedlog

import (
	"hash/crc32"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// IsGap reports whether b stands for consecutive batches that are damaged together with their index entries.
// A gap has their offsets and their total size, and fails its verification.
func (b *Batch) IsGap() bool { return b.position == 0 }

// rebuildBlock finds the entries of a run by a scan of its file. If it finds all, it writes them over the
// damaged ones.
func (s *Store) rebuildBlock(group wal.GroupID, r *run, damaged []entry) ([]entry, error) {
	batches, err := s.dir.scan(r.file)
	if r.file.gone.Load() {
		return nil, ErrGone
	}
	if err != nil {
		return nil, err
	}
	var own []placed
	for _, b := range batches {
		if b.group != group || b.epoch != r.epoch || b.base < r.base {
			continue
		}
		for len(own) > 0 && own[len(own)-1].next > b.base { // The batch was written again.
			own = own[:len(own)-1]
		}
		own = append(own, b)
	}
	whole := run{block: new(block), base: r.base}
	for i := range min(len(own), int(r.count)) {
		whole.push(&own[i])
	}
	data := appendEntries(nil, whole.block.entries)
	if whole.count < r.count || crc32.Checksum(data, castagnoli) != r.crc {
		s.dir.markDamaged(r.file)
		return r.withGaps(slices.DeleteFunc(own, func(b placed) bool { return b.next > r.next }), damaged), nil
	}
	if index, err := s.dir.fs.OpenReadWrite(s.dir.indexPath(r.file)); err == nil {
		_, _ = index.WriteAt(data, int64(r.position)) // a failure costs another scan
		_ = index.Close()
	}
	return whole.block.entries, nil
}

// withGaps returns entries for the intact batches of a run and for the gaps between them. Partitions rely on
// the addresses, so a batch whose address is not certain becomes part of a gap.
func (r *run) withGaps(intact []placed, damaged []entry) []entry {
	rebuilt := run{block: new(block), base: r.base, next: r.base}
	fillTo := func(next protocol.Offset, bytes uint32) {
		if next > rebuilt.next {
			rebuilt.push(&placed{next: next, size: bytes - rebuilt.bytes, maxTimestamp: batch.NoTimestamp})
		}
	}
	for len(intact) > 0 {
		n, size := 1, intact[0].size
		for ; n < len(intact) && intact[n].base == intact[n-1].next; n++ {
			size += intact[n].size
		}
		before, known := r.bytesBefore(intact[:n], size, damaged)
		if known && before >= rebuilt.bytes && int64(before)+int64(size) <= int64(r.bytes) {
			fillTo(intact[0].base, before)
			for i := range n {
				rebuilt.push(&intact[i])
			}
		}
		intact = intact[n:]
	}
	fillTo(r.next, r.bytes)
	return rebuilt.block.entries
}

// bytesBefore returns where consecutive batches of a total size begin within the run. That follows from
// either end of the run, or from two entries of the damaged block that agree with one of the batches.
func (r *run) bytesBefore(batches []placed, size uint32, damaged []entry) (before uint32, known bool) {
	switch {
	case batches[0].base == r.base:
		return 0, true
	case batches[len(batches)-1].next == r.next && !r.truncated:
		return r.bytes - size, true
	}
	for _, b := range batches {
		i := slices.IndexFunc(damaged, func(e entry) bool {
			return e.position == b.position && e.next == uint32(b.next-r.base)
		})
		if i > 0 && damaged[i].end-damaged[i-1].end == b.size {
			return damaged[i-1].end - before, true
		}
		before += b.size
	}
	return 0, false
}

// RetryGap makes the next reader of an offset in a gap try the index and the file again.
func (s *Store) RetryGap(group wal.GroupID, offset protocol.Offset) {
	finder := runFinder{store: s, group: group}
	defer finder.close()
	r, entries, err := finder.lookUp(locator{offset: offset})
	if err == nil && entries[r.holding(entries, offset)].position == 0 {
		s.blocks.mu.Lock()
		defer s.blocks.mu.Unlock()
		delete(s.blocks.young[r.file.sequence], r.position)
		delete(s.blocks.old[r.file.sequence], r.position)
	}
}

// scan returns the batches of a kept file that can be read. It fails only for want of descriptors.
func (d directory) scan(f *file) (batches []placed, err error) {
	err = wal.Scan(d.fs, d.path, f.sequence, func(position int64, group wal.GroupID, data []byte) {
		if b, ok := place(position, group, data); ok {
			batches = append(batches, b)
		}
	})
	if vfs.IsNoDescriptor(err) {
		return nil, err
	}
	return batches, nil
}

// scanRuns returns the runs of a kept file as its index would list them, with their entries.
func (d directory) scanRuns(f *file) ([]groupRun, error) {
	scanned, unshared := new(streamTable), &file{sequence: f.sequence}
	batches, err := d.scan(f)
	for i := range batches {
		scanned.addBatch(unshared, &batches[i])
	}
	runs := scanned.runsIn(unshared)
	for i := range runs {
		runs[i].file = f
	}
	return runs, err
}
