package sharedlog

import (
	"math"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/protocol"
)

// Address is a byte position in the sequence of a group's batches.
type Address = int64

// addressGap lies between batches whose offsets are not consecutive. It is larger than any segment, so a
// range of a segment cannot span missing batches.
const addressGap = 1 << 32

// maxRunBatches bounds the index entries that one lookup has to read.
const maxRunBatches = 1024

// stream has the runs of one group, ascending by offset, address and file. The runs of a file are either all
// in runs or all in sections, and both kinds of files may alternate.
type stream struct {
	mu       sync.Mutex // never held during I/O once the WAL is open
	runs     []run
	sections []section
	skipped  int  // at least the number of places before runs in its array
	removed  bool // from the streamTable

	readUntil atomic.Uint32 // the first round of freshBatches in which the group counts as having no reader
}

// run is the summary of consecutive batches of one group and leader epoch in one file.
type run struct {
	file       *file
	block      *block // nil if the entries are only in the index
	at         Address
	base, next protocol.Offset
	epoch      protocol.LeaderEpoch
	// The remaining fields describe the entries. If a later batch has replaced some of an indexed run, only
	// next is lowered.
	bytes, count uint32
	position     uint32 // of the entries in the index
	crc          uint32
	truncated    bool
}

// entry is the place of one batch. end and next count from the beginning of its run.
type entry struct {
	position     uint32 // in the file
	end, next    uint32 // bytes and offsets up to and including this batch
	maxTimestamp int64
}

// Batch describes one batch in the shared log.
type Batch struct {
	At           Address
	Size         int
	Base, Next   protocol.Offset
	Epoch        protocol.LeaderEpoch
	MaxTimestamp int64

	file     *file
	position int64
}

// batch describes batch i of a run.
func (r *run) batch(entries []entry, i int) Batch {
	var before entry
	if i > 0 {
		before = entries[i-1]
	}
	e := &entries[i]
	return Batch{
		At: r.at + Address(before.end), Size: int(e.end - before.end),
		Base: r.base + protocol.Offset(before.next), Next: r.base + protocol.Offset(e.next),
		Epoch: r.epoch, MaxTimestamp: e.maxTimestamp,
		file: r.file, position: int64(e.position),
	}
}

// holding returns the number of the first entry whose batch ends after offset.
func (r *run) holding(entries []entry, offset protocol.Offset) int {
	return sort.Search(len(entries), func(i int) bool {
		return protocol.Offset(entries[i].next) > offset-r.base
	})
}

// push adds a batch to a run whose entries are in memory.
func (r *run) push(b *placed) {
	r.next, r.bytes, r.count = b.next, r.bytes+b.size, r.count+1
	added := entry{b.position, r.bytes, uint32(b.next - r.base), b.maxTimestamp}
	r.block.entries = append(r.block.entries, added)
}

// takes reports whether a batch in a file may be pushed to r.
func (r *run) takes(f *file, b *placed) bool {
	return r.file == f && r.next == b.base && r.epoch == b.epoch && r.count < maxRunBatches &&
		b.next-r.base <= math.MaxUint32
}

// addBatch adds a batch to the stream of its group.
func (t *streamTable) addBatch(f *file, b *placed) {
	st := t.lock(b.group)
	defer st.mu.Unlock()
	t.addTo(st, f, b)
}

// addTo adds a batch to a locked stream.
func (t *streamTable) addTo(st *stream, f *file, b *placed) {
	st.truncate(b.base)
	if n := len(st.runs); n == 0 || !st.runs[n-1].takes(f, b) {
		t.addRun(st, run{file: f, block: new(block), base: b.base, epoch: b.epoch})
	}
	st.runs[len(st.runs)-1].push(b)
	t.end += Address(b.size)
	t.added.Add(int64(b.size))
	f.extent.Store(b.position + b.size)
}

// addRun gives a run its address and appends it to a stream that ends at or before its base.
func (t *streamTable) addRun(st *stream, r run) {
	r.at = t.nextAddress(st, r.base, r.bytes)
	st.runs = append(st.runs, r)
}

// nextAddress returns the address for so many bytes from an offset on, which the stream does not pass.
func (t *streamTable) nextAddress(st *stream, base protocol.Offset, bytes uint32) (at Address) {
	if n := len(st.runs); n > 0 && st.runs[n-1].next == base && !st.runs[n-1].truncated {
		at = st.runs[n-1].at + Address(st.runs[n-1].bytes)
	} else if n := len(st.sections); n > 0 && st.sections[n-1].next == base && !st.sections[n-1].truncated {
		at = st.sections[n-1].at + Address(st.sections[n-1].bytes)
	} else {
		t.end += addressGap
		at = t.end
	}
	t.end += Address(bytes)
	return at
}

// truncate drops the batches that end after an offset.
func (st *stream) truncate(offset protocol.Offset) {
	st.sections = clipSections(st.sections, offset)
	for n := len(st.runs); n > 0 && st.runs[n-1].next > offset; n-- {
		r := &st.runs[n-1]
		if r.base < offset && r.block == nil {
			r.next, r.truncated = offset, true
			return
		}
		if r.base < offset {
			if keep := r.holding(r.block.entries, offset); keep > 0 {
				last := r.block.entries[keep-1]
				r.block = &block{entries: r.block.entries[:keep:keep]} // readers may still use the old block
				r.next, r.bytes, r.count = r.base+protocol.Offset(last.next), last.end, uint32(keep)
				return
			}
		}
		st.runs = st.runs[:n-1]
	}
}

// after returns the number of the first run that ends after offset.
func (st *stream) after(offset protocol.Offset) int {
	if n := len(st.runs); n > 0 && st.runs[n-1].base <= offset && offset < st.runs[n-1].next {
		return n - 1
	}
	return sort.Search(len(st.runs), func(i int) bool { return st.runs[i].next > offset })
}

// in returns the runs that lie in a file.
func (st *stream) in(sequence uint32) []run {
	from, to := st.bounds(sequence)
	return st.runs[from:to]
}

// bounds returns the numbers of the first run in a file or a later one, and of the first in a later one.
func (st *stream) bounds(sequence uint32) (from, to int) {
	from = sort.Search(len(st.runs), func(i int) bool { return st.runs[i].file.sequence >= sequence })
	return from, st.endOf(sequence, from)
}

// between is bounds for the files from first to last.
func (st *stream) between(first, last uint32) (from, to int) {
	from, _ = st.bounds(first)
	_, to = st.bounds(last)
	return from, to
}

// endOf returns the number of the first run from i on that is not in a file.
func (st *stream) endOf(sequence uint32, i int) int {
	for i < len(st.runs) && st.runs[i].file.sequence == sequence {
		i++
	}
	return i
}
