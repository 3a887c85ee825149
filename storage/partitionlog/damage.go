package partitionlog

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Damage is a part of a segment that cannot be served. Its exported fields never change.
type Damage struct {
	Origin
	Group wal.GroupID
	// Base and Next enclose the offsets of whole batches.
	Base, Next protocol.Offset
	Err        error

	segment  *Segment
	from, to SegmentPosition
	inFile   bool // the bytes are in the segment file, and not in the shared log

	unpatchable bool  // guarded by Shared.mu
	furthest    int64 // see Shared.noteProgress
}

// maxDamage bounds the list of a node. Readers still step over further damage, but its log is Unpatchable.
const maxDamage = 1 << 16

type damageKey struct {
	segment *Segment
	from    SegmentPosition
}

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
	s.pruneDamage()
	damage := slices.Collect(maps.Values(s.damage))
	s.mu.Unlock()
	slices.SortFunc(damage, func(a, b *Damage) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Base, b.Base))
	})
	return damage
}

// pruneDamage forgets what is repaired or deleted. The caller holds the lock.
func (s *Shared) pruneDamage() {
	maps.DeleteFunc(s.damage, func(_ damageKey, d *Damage) bool { return !d.affects(s.logs[d.Group]) })
	maps.DeleteFunc(s.unlisted, func(f *files, _ bool) bool {
		return s.logs[f.group] == nil || s.logs[f.group].files != f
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
	return d.isCurrent() && !d.segment.inHole(d.from)
}

// isCurrent reports whether d is neither repaired nor part of a larger damage.
func (d *Damage) isCurrent() bool {
	if d.inFile {
		return d.segment.damage.reaching(d.from) == d
	}
	return d.segment.sharedDamage.reaching(d.from) == d && d.segment.sharedRanges().Holding(d.Base) != nil
}

// newDamage returns d with the names of the segment and of its log, and without an erased beginning.
func (s *Segment) newDamage(d Damage) *Damage {
	d.Origin, d.Group, d.segment = s.files.origin, s.files.group, s
	if hole := s.erased.Load(); hole != nil && d.from < hole.End.Position && hole.End.Position < d.to {
		d.Base, d.from = hole.End.Offset, hole.End.Position
	}
	return &d
}

// report adds d to the list of the node. Every failed read ends here. A damaged part of a remote segment only
// leaves the cache, so that the next reader downloads it again.
func (s *Segment) report(d *Damage) {
	if part := s.files.part; part != nil {
		s.files.cache.discard(part)
	}
	shared := s.files.shared
	if shared == nil {
		return
	}
	if !d.inFile {
		d = s.joinSharedDamage(d)
	}
	key := damageKey{s, d.from}
	shared.mu.Lock()
	known, wake := shared.damage[key], shared.onDamage
	fresh := known != d && d.isCurrent() // A slower reader must not replace a newer entry.
	if fresh && known == nil && len(shared.damage) >= maxDamage {
		fresh, shared.unlisted[s.files] = false, true
		s.damage.forget(d)
		s.sharedDamage.forget(d)
	}
	if fresh {
		shared.damage[key] = d
	}
	shared.mu.Unlock()
	if fresh && wake != nil {
		wake()
	}
}

// addShared is Pieces.Add for the bytes of a range between two positions. It reports damage.
func (s *Segment) addShared(p *sharedlog.Pieces, r *format.SharedRange, from, to SegmentPosition) error {
	if r.Missing() {
		return s.missingError(r)
	}
	err := p.Add(r.Group, r.Address(from), r.Address(to))
	if damaged, is := errors.AsType[*sharedlog.DamagedError](err); is {
		s.reportBatch(r, &damaged.Batch, err)
	}
	return err
}

// reportBatch reports a damaged batch of a shared range, to which it clips the batch.
func (s *Segment) reportBatch(r *format.SharedRange, b *sharedlog.Batch, cause error) {
	r.Clip(b)
	at := r.Position(b.At)
	s.report(s.newDamage(Damage{Base: b.Base, Next: b.Next, Err: cause, from: at, to: at + int64(b.Size)}))
}

// isDamage reports whether the error of an open or a read is the fault of the file or of the disk.
func isDamage(err error) bool {
	for _, other := range [...]error{nil, errReplaced, ErrOffsetOutOfRange, fs.ErrClosed} {
		if errors.Is(err, other) {
			return false
		}
	}
	return !vfs.IsNoSpace(err)
}

// Condition says what the known damage of a log asks for.
type Condition int

const (
	// Intact is the condition of a log without known damage.
	Intact Condition = iota
	// Damaged says that some batches cannot be served until a Repair.
	Damaged
	// Unpatchable says that no Repair can help, so that the replica has to be copied again.
	Unpatchable
)

// MarkUnpatchable says that no copy of the batches fits in the place of d.
func (s *Shared) MarkUnpatchable(d *Damage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.unpatchable = true
}

// DamagedGroups returns the conditions of the open logs that are not Intact.
func (s *Shared) DamagedGroups() map[wal.GroupID]Condition {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pruneDamage()
	groups := map[wal.GroupID]Condition{}
	for _, d := range s.damage {
		if groups[d.Group] = max(groups[d.Group], Damaged); d.unpatchable {
			groups[d.Group] = Unpatchable
		}
	}
	for f := range s.unlisted {
		groups[f.group] = Unpatchable
	}
	for group, doubts := range s.doubts {
		for _, d := range doubts {
			if condition := d.condition(); condition > groups[group] {
				groups[group] = condition
			}
		}
	}
	return groups
}

// RepairProgress returns a number that grows while a Repair or a Recopy advances. Attempts that fail at the
// same place again and again leave it as it is.
func (s *Shared) RepairProgress() int64 { return s.repairProgress.Load() }

// noteProgress takes how far an attempt has come, and the furthest of all attempts. s may be nil.
func (s *Shared) noteProgress(reached int64, furthest *int64) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if reached > *furthest {
		*furthest = reached
		s.repairProgress.Add(1)
	}
}

// Condition returns the condition of the log. Any goroutine may call it.
func (l *Log) Condition() Condition {
	if l.files.shared == nil {
		return Intact
	}
	return l.files.shared.DamagedGroups()[l.files.group]
}
