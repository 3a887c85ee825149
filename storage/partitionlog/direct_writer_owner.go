package partitionlog

import (
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The functions of this file are for the owner of the log.

// takeBegins returns and forgets the bases of the segments that the loaded WAL entries referred to. The WAL
// must no longer refer to them.
func (p *DirectWriter) takeBegins() []protocol.Offset {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.found == nil {
		return nil
	}
	begins := p.found.begins
	p.found.begins = nil
	return begins
}

// foundTo returns the end of the data in a segment that the loaded WAL entries refer to, or 0.
func (p *DirectWriter) foundTo(segment protocol.Offset) SegmentPosition {
	if p.found == nil {
		return 0
	}
	return p.found.places[segment]
}

// forgetLoaded drops the references that the write-ahead log had when it was loaded.
func (p *DirectWriter) forgetLoaded() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found = nil
}

// attach starts to follow l. It sets p.files last, so that no direct write happens before the segment is
// known.
func (p *DirectWriter) attach(l *Log) {
	p.mu.Lock()
	p.files, p.segment = nil, nil
	p.mu.Unlock()
	p.follow(l)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.files = l.files
}

// detach stops direct writes to l.
func (p *DirectWriter) detach(l *Log) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.files == l.files {
		p.files, p.segment = nil, nil
	}
}

// follow takes over the current end of the log.
func (p *DirectWriter) follow(l *Log) {
	a, c := &l.active, &l.config
	next := layout{
		end: l.end, base: a.base, size: a.size, limit: min(c.SegmentBytes, maxSegmentBytes),
		youngest: math.MaxInt64,
		indexCapacity: min(c.MaxIndexBytes/offsetEntrySize-int(a.current.offsetEntries),
			c.MaxIndexBytes/timeEntrySize-1-int(a.current.timeEntries)),
	}
	if after := c.rollAfterMs(a.base); a.firstTimestamp >= 0 && after < math.MaxInt64-a.firstTimestamp {
		next.youngest = a.firstTimestamp + after + 1
	}
	if l.replay.pending(l) {
		next.limit = 0 // readers of older views may use the old bytes
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if next.base != p.place.base || p.segment == nil {
		p.segment, p.place = l.last(), next
		p.hold()
		if f := p.found; f != nil {
			for len(f.begins) > 0 && f.begins[0] <= next.base {
				f.begins = f.begins[1:]
			}
		}
	}
	p.place = next
	p.trim()
}

// trim forgets the batches that the owner has appended.
func (p *DirectWriter) trim() {
	n := 0
	for n < len(p.pending) && p.pending[n].base < p.place.end {
		p.bytes -= int64(p.pending[n].size)
		n++
	}
	if n == len(p.pending) {
		p.pending = p.pending[:0]
		if cap(p.pending) > smallPending {
			p.pending = nil
		}
		return
	}
	p.pending = p.pending[n:] // push makes space at the front when it runs out of it at the end
}

// smallPending is the capacity of pending that an idle log keeps.
const smallPending = 4

// Loaded reports whether any loaded WAL entry referred to a segment.
func (p *DirectWriter) Loaded() bool { return p.found != nil }

// hasDirectWrites reports whether the WAL refers to a batch that is not appended yet, or did so until a round
// that may not be durable.
func (p *DirectWriter) hasDirectWrites() bool {
	return p.held > p.place.end ||
		slices.ContainsFunc(p.pending, func(b pendingBatch) bool { return b.segment != noOffset })
}

// decide reports whether b rolls the segment; wants reports what the log would do without direct writes. If b
// rolls, direct writes are blocked until it is appended.
func (p *DirectWriter) decide(b batch.Batch, wants func() bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	base := b.BaseOffset()
	p.release(base)
	switch {
	case p.found != nil && len(p.found.begins) > 0 && p.found.begins[0] == base:
		return true
	case base < p.held:
		return false
	case wants():
		p.blocked = max(p.blocked, b.NextOffset())
		return true
	}
	return false
}

// release stops holding the segment for replaced batches, once the owner appends one of their replacements or
// a later one: it is applied, so the round that replaced them is durable.
func (p *DirectWriter) release(base protocol.Offset) {
	if p.dropped == 0 {
		return
	}
	i := p.at(base)
	if i < len(p.pending) && p.pending[i].base == base && p.pending[i].index >= p.dropped {
		p.hold()
	}
}

// at returns the number of the first pending batch from a base on.
func (p *DirectWriter) at(base protocol.Offset) int {
	return sort.Search(len(p.pending), func(i int) bool { return p.pending[i].base >= base })
}

// inPlace reports whether a batch that is appended at a position of a segment is there already. One that is
// not must not be written over one that is.
func (p *DirectWriter) inPlace(b batch.Batch, segment protocol.Offset, at SegmentPosition) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	base := b.BaseOffset()
	i := p.at(base)
	if i < len(p.pending) && p.pending[i].base == base {
		one := &p.pending[i]
		same := one.size == len(b) && one.epoch == b.LeaderEpoch() && one.crc == b.CRC()
		if one.segment == segment {
			if !same || one.position != at {
				panic(fmt.Sprintf("BUG: got a batch of %d bytes with offset %d at %d, want that of %d bytes at %d",
					len(b), base, at, one.size, one.position))
			}
			return true
		}
		i++
	}
	if i < len(p.pending) {
		if one := &p.pending[i]; one.segment == segment && one.position < at+SegmentPosition(len(b)) {
			panic(fmt.Sprintf("BUG: got a batch of %d bytes with offset %d at %d, want none over that at %d",
				len(b), base, at, one.position))
		}
	}
	return false
}

// suspend stops direct writes until resume is called. It does nothing and returns false if a direct write is
// pending.
func (p *DirectWriter) suspend() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasDirectWrites() {
		return false
	}
	p.suspended++
	return true
}

func (p *DirectWriter) resume() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspended--
}
