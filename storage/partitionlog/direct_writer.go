package partitionlog

import (
	"math"
	"path"
	"sort"
	"sync"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/wal"
)

// DirectWriter writes large batches directly to their final position in the segment, before they are
// committed, bypassing the WAL. So they are written once: the WAL only refers to them, and Log.Append finds
// their bytes already there. The package comment lists the consequences.
//
// It gets every batch that enters the write-ahead log, in order (Follow), so it knows which batches will be
// appended between the end of the log and the current batch:
//
//	segment   | appended ............ | pending, inline in the WAL | pending, direct | next
//	          0                       size                                           size + bytes
//
// The position is right only if no pending batch rolls the segment. So no direct write follows a batch that
// might roll (blocked), and no batch before a direct write may roll (held). Only the owner of the log rolls a
// segment, and only at a committed batch, so no file is created for a batch that may still be truncated.
//
// A batch is not overwritten while the WAL refers to it. When a new leader replaces pending batches, their
// replacements in the same round (one WAL frame) are stored inline, because a crash before that round is
// durable recovers the old batches. Later rounds overwrite them.
//
// The write-ahead log calls Follow, Begin, Write, Abandon and Forget, one after the other; the owner of the
// log calls everything else.
type DirectWriter struct {
	foreign   func(data []byte) bool // reports entries that are not applied to the log; may be nil
	mu        sync.Mutex
	files     *files   // nil: no log is open
	segment   *Segment // the active one
	place     layout
	pending   []pendingBatch  // ascending; those below place.end are gone
	bytes     int64           // of pending
	held      protocol.Offset // no batch before it begins a segment; lowered only when that is durable
	dropped   uint64          // index from which on held may be of batches that were replaced; 0: it is not
	blocked   protocol.Offset // no direct writes until the log ends at or after this offset
	other     bool            // something that is no batch was seen last: the next batch blocks
	inline    uint64          // the round whose batches must all be stored inline
	suspended int             // direct writes are suspended while this is not 0

	found *found // nil if the loaded WAL entries had no references

	// The work of Write, and its file: only one, since no segment ends while it has places that are not
	// durable. Belongs to the caller of Follow and Write, without mu.
	assigned []assignment
	target   *Segment
	file     *handle // of target, from the first write until the sync
	begun    bool    // it counts in HandleCache.begun
}

// found describes the references of the WAL entries that were loaded at the start.
type found struct {
	begins []protocol.Offset // bases of the referenced segments, which must roll at the same offsets again
	// places maps each of these segments to the end of its referenced data.
	places map[protocol.Offset]SegmentPosition
}

// layout has the current end of the log, as its owner knows it, and of the active segment.
type layout struct {
	end           protocol.Offset
	base          protocol.Offset
	size          SegmentPosition
	limit         SegmentPosition // of the segment
	youngest      int64           // timestamp from which on a batch begins a segment
	indexCapacity int             // batches that the indexes have space for
}

// pendingBatch is a batch in the write-ahead log that the owner has not appended yet.
type pendingBatch struct {
	index      uint64 // of its entry
	base, next protocol.Offset
	size       int
	epoch      protocol.LeaderEpoch
	crc        uint32
	segment    protocol.Offset // base of the segment that it was written to directly, or noOffset
	position   SegmentPosition
}

// NewDirectWriter returns the DirectWriter of a log that is about to be opened. loaded holds the WAL entries
// after the checkpoint; no direct write happens before they are applied. foreign, which may be nil, reports
// the entries that the owner does not apply to the log.
func NewDirectWriter(loaded []wal.Entry, foreign func(data []byte) bool) *DirectWriter {
	p := &DirectWriter{foreign: foreign}
	for i := range loaded {
		one, ok := p.pendingOf(&loaded[i])
		if !ok {
			continue
		}
		p.blocked, p.other = one.next, false
		if at := loaded[i].At; at != nil && one.locate(at) {
			p.load(one)
		}
	}
	return p
}

// load records a batch that a loaded WAL entry refers to. Inline batches need no record, because no direct
// write happens before all of them are appended.
func (p *DirectWriter) load(one pendingBatch) {
	p.pending = append(p.pending, one)
	p.bytes += int64(one.size)
	if p.found == nil {
		p.found = &found{places: map[protocol.Offset]SegmentPosition{}}
	}
	f := p.found
	if n := len(f.begins); n == 0 || f.begins[n-1] != one.segment {
		f.begins = append(f.begins, one.segment)
	}
	f.places[one.segment] = max(f.places[one.segment], one.end())
}

// locate records the place of a batch, and reports whether that is in a segment.
func (b *pendingBatch) locate(at *wal.Location) bool {
	base, suffix, ok := parseName(path.Base(at.File))
	if !ok || suffix != suffixLog {
		return false
	}
	b.segment, b.position = base, at.Position
	return true
}

func (b *pendingBatch) end() SegmentPosition { return b.position + SegmentPosition(b.size) }

// pendingOf returns the description of an entry that is a batch. Any other entry, except Raft's own and
// foreign ones, may change the next steps of the log, so it is recorded.
func (p *DirectWriter) pendingOf(e *wal.Entry) (pendingBatch, bool) {
	if e.Type != 0 || len(e.Data) == 0 || p.foreign != nil && p.foreign(e.Data) {
		return pendingBatch{}, false
	}
	h, ok := batch.PeekHeader(e.Data)
	if !ok || h.Size != len(e.Data) {
		p.other = true
		return pendingBatch{}, false
	}
	return pendingBatch{
		index: e.Index, base: h.BaseOffset, next: h.NextOffset(), size: h.Size,
		epoch: h.LeaderEpoch, crc: h.CRC, segment: noOffset,
	}, true
}

func (p *DirectWriter) push(one pendingBatch) {
	if p.other {
		p.other, p.blocked = false, max(p.blocked, one.next)
	}
	if n := len(p.pending); n > 0 && p.pending[n-1].next != one.base {
		p.blocked = max(p.blocked, one.base)
	}
	p.pending = append(p.pending, one)
	p.bytes += int64(one.size)
}

// Follow implements walactor.DirectWriter. It records an update and assigns segment positions to its large
// batches.
func (p *DirectWriter) Follow(u *wal.Update, round uint64, atLeast int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if u.Remove || u.Checkpoint != nil && !u.Compaction {
		p.forgetAll()
	}
	if len(u.Entries) > 0 {
		p.drop(u.Entries[0].Index, round)
	}
	found := false
	for i := range u.Entries {
		e := &u.Entries[i]
		one, ok := p.pendingOf(e)
		if !ok {
			continue
		}
		at := p.place.size + p.bytes
		open := p.open(round, one.base) && !p.other
		switch {
		case open && p.place.ends(at, &one, timestampOf(e), len(p.pending)):
			p.blocked = max(p.blocked, one.next)
		case open && atLeast > 0 && one.size >= atLeast:
			one.segment, one.position = p.place.base, at
			p.held = max(p.held, one.next)
			p.assigned, p.target = append(p.assigned, assignment{e, at}), p.segment
			found = true
		case planted.TrustPlaces && p.inline == round:
			one.segment, one.position = p.place.base, at
		}
		p.push(one)
	}
	return found
}

func timestampOf(e *wal.Entry) int64 { return batch.Batch(e.Data).MaxTimestamp() }

// open reports whether direct writes are allowed in this round and the position of a batch with this base
// offset is known.
func (p *DirectWriter) open(round uint64, base protocol.Offset) bool {
	if p.files == nil || p.suspended > 0 || p.inline == round || p.place.end < p.blocked || p.place.size == 0 {
		return false
	}
	if len(p.pending) > 0 && (p.pending[0].base != p.place.end || p.pending[len(p.pending)-1].next != base) ||
		len(p.pending) == 0 && p.place.end != base {
		return false
	}
	return p.files.failure() == nil
}

// ends reports whether the active segment may end before a batch.
func (y *layout) ends(at SegmentPosition, b *pendingBatch, timestamp int64, pending int) bool {
	return at+SegmentPosition(b.size) > y.limit || b.next-1-y.base > math.MaxInt32 ||
		timestamp >= y.youngest || pending >= y.indexCapacity
}

// drop forgets the pending batches from an index on, which the current update replaces.
func (p *DirectWriter) drop(index uint64, round uint64) {
	keep := sort.Search(len(p.pending), func(i int) bool { return p.pending[i].index >= index })
	if keep == len(p.pending) {
		return
	}
	p.blocked = min(p.blocked, p.pending[keep].base)
	for _, one := range p.pending[keep:] {
		p.bytes -= int64(one.size)
		if one.segment != noOffset {
			p.inline, p.dropped = round, max(p.dropped, index)
		}
	}
	p.pending = p.pending[:keep]
}

// hold determines which batches cannot begin a segment, when another segment has begun or replaced batches no
// longer count.
func (p *DirectWriter) hold() {
	p.held, p.dropped = 0, 0
	for i := range p.pending {
		if one := &p.pending[i]; one.segment == p.place.base {
			p.held = one.next
		}
	}
}

func (p *DirectWriter) forgetAll() {
	p.pending, p.bytes, p.blocked, p.other = nil, 0, 0, false
	if p.found != nil {
		p.found.begins = nil
	}
}

// find returns the number of the pending batch of an entry, -1 if there is none.
func (p *DirectWriter) find(index uint64) int {
	i := sort.Search(len(p.pending), func(i int) bool { return p.pending[i].index >= index })
	if i < len(p.pending) && p.pending[i].index == index {
		return i
	}
	return -1
}

// Forget implements walactor.DirectWriter.
func (p *DirectWriter) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.pending {
		p.pending[i].segment = noOffset
	}
	p.held = 0
}
