package partitionlog

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Damage is a part of a segment that cannot be served. It is immutable.
type Damage struct {
	Origin
	Group wal.GroupID
	// Base and Next enclose the offsets. For a segment file they are those of the index entries around the
	// damage, so each of them may lie inside a batch.
	Base, Next protocol.Offset
	Err        error

	segment  *Segment
	from, to SegmentPosition
	inFile   bool // the bytes are in the segment file, and not in the shared log
	last     bool // no index entry follows them
}

type damageKey struct {
	segment *Segment
	from    SegmentPosition
}

// maxDamage bounds the list of a node. Further damage enters it when it is found again and there is room.
const maxDamage = 1 << 14

// OnDamage sets a function that is called when Damage has a new element. It must not block.
func (s *Shared) OnDamage(wake func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onDamage = wake
}

// Damage returns what was found damaged in the open logs and is neither repaired nor deleted, by group and
// offset. The same damage is the same pointer in each call.
func (s *Shared) Damage() []*Damage {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.damage, func(_ damageKey, d *Damage) bool { return !d.affects(s.logs[d.Group]) })
	return slices.SortedFunc(maps.Values(s.damage), func(a, b *Damage) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Base, b.Base))
	})
}

// affects reports whether a log, which may be nil, still has the damaged bytes.
func (d *Damage) affects(l *Log) bool {
	if l == nil {
		return false
	}
	v := l.View()
	if i := v.find(d.Base); i < 0 || v.segments[i] != d.segment || d.Next <= v.start {
		return false
	}
	if d.inFile {
		return d.segment.checked.hasDamage(d.from, d.to)
	}
	return d.segment.sharedRanges().holding(d.Base) != nil
}

// report completes d and adds it to the list of the node.
func (s *Segment) report(d *Damage) {
	shared := s.files.shared
	if shared == nil {
		return
	}
	d.Origin, d.Group, d.segment = s.files.origin, s.files.group, s
	key := damageKey{s, d.from}
	shared.mu.Lock()
	fresh, wake := shared.damage[key] == nil && len(shared.damage) < maxDamage, shared.onDamage
	if fresh {
		shared.damage[key] = d
	}
	shared.mu.Unlock()
	if fresh && wake != nil {
		wake()
	}
}

// addShared is Pieces.Add for the bytes of a range between two positions. It reports damage.
func (s *Segment) addShared(
	p *sharedlog.Pieces, r *sharedRange, from, to SegmentPosition, recheck bool,
) error {
	if r.missing() {
		return s.missingError(r)
	}
	err := p.Add(r.group, r.address(from), r.address(to), recheck)
	if damaged, is := errors.AsType[*sharedlog.DamagedError](err); is {
		b := &damaged.Batch
		at := r.position(b.At)
		s.report(&Damage{Base: b.Base, Next: b.Next, Err: err, from: at, to: at + int64(b.Size)})
	}
	return err
}

// reportCorrupt reports the index interval of the segment file in which a batch has failed. Without an index
// that is the whole segment.
func (sp *span) reportCorrupt(err *CorruptError) {
	d := &Damage{Base: sp.base, Next: sp.end, Err: err, to: sp.size, inFile: true, last: true}
	x, _ := sp.indexes()
	i := x.offsets.floorPosition(err.Position)
	if i >= 0 {
		d.Base, d.from = sp.base+protocol.Offset(x.offsets.relative(i)), x.offsets.position(i)
	}
	if i++; i < x.offsets.entries() {
		d.Next, d.to, d.last = sp.base+protocol.Offset(x.offsets.relative(i)), x.offsets.position(i), false
	}
	sp.report(d)
}
