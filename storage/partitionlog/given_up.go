package partitionlog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Invariant: a member of a cluster serves a filler in the place of records only after no other replica has
// turned out to have them, and the loss has been reported.
//
// A salvage sees one disk. For example, A has lost offsets 100 to 199 and is salvaged, while B was down and
// still has them. If A served its filler, consumers would read these records or not, depending on the leader.
//
// So the salvage lists the ranges that it fills in the file chronik-given-up. Each is a Doubt, and fails
// reads as damage does, until actors/partition/refetch has the replica copied again or calls ConfirmLoss.

// doubtGivenUp lists the ranges of a log that has just been registered.
func (o *opening) doubtGivenUp() {
	l, s := o.log, o.log.files.shared
	if s == nil || !o.named[format.NameGivenUp] {
		return
	}
	var doubts []*Doubt
	for _, r := range l.files.givenUp() {
		doubts = append(doubts,
			&Doubt{Origin: l.files.origin, Group: l.files.group, Base: r.Base, Next: r.Next, IsGivenUp: true})
	}
	s.mu.Lock()
	s.setDoubts(l.files.group, doubts)
	wake := s.onDamage
	s.mu.Unlock()
	if wake != nil {
		wake()
	}
}

// loadGivenUp closes the listed ranges to readers.
func (o *opening) loadGivenUp() {
	if f := o.log.files; f.shared != nil && o.named[format.NameGivenUp] {
		f.setGivenUp(format.ReadGivenUp(f.fs, f.path(format.NameGivenUp), &o.state))
	}
}

// givenUp returns the ranges that are not confirmed. It takes no lock on a shard that has none.
func (f *files) givenUp() []format.OffsetRange {
	s := f.shared
	if s == nil || !s.hasGivenUp.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.givenUp[f]
}

func (f *files) setGivenUp(ranges []format.OffsetRange) {
	s := f.shared
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.givenUp[f] = ranges; len(ranges) == 0 {
		delete(s.givenUp, f)
	}
	s.hasGivenUp.Store(len(s.givenUp) > 0)
}

// avoidGivenUp ends a query before the next range that is not confirmed, or fails if it begins in one.
func (f *files) avoidGivenUp(q *query) error {
	for _, r := range f.givenUp() {
		if q.isCopied && f.shared.mayCopy(f.group, r, q.from) {
			continue
		}
		if r.Base <= q.from && q.from < r.Next {
			return &CorruptError{File: f.dir, Reason: fmt.Sprintf(
				"offsets %d to %d were given up, which the cluster has yet to confirm", r.Base, r.Next-1)}
		}
		if q.from < r.Base {
			q.to = min(q.to, r.Base)
		}
	}
	return nil
}

// AllowCopies lets other replicas copy the fillers of a Doubt that IsGivenUp, from an offset on. Consumers
// still get none.
func (s *Shared) AllowCopies(d *Doubt, from protocol.Offset) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.mayCopy, d.copyFrom = true, from
}

func (s *Shared) mayCopy(group wal.GroupID, r format.OffsetRange, from protocol.Offset) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.doubts[group], func(d *Doubt) bool {
		return d.mayCopy && max(from, r.Base) >= d.copyFrom && r == format.OffsetRange{Base: d.Base, Next: d.Next}
	})
}

// ConfirmLoss ends a Doubt that IsGivenUp, so that its fillers are served. After a power failure it may be
// back.
func (s *Shared) ConfirmLoss(d *Doubt) error {
	s.mu.Lock()
	l, isCurrent := s.logs[d.Group], slices.Contains(s.doubts[d.Group], d)
	s.mu.Unlock()
	if !isCurrent {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.files
	if !f.owner() {
		return ErrClosed
	}
	rest := slices.DeleteFunc(slices.Clone(f.givenUp()), func(r format.OffsetRange) bool {
		return r == format.OffsetRange{Base: d.Base, Next: d.Next}
	})
	var err error
	if len(rest) > 0 {
		err = vfs.WriteFileSync(f.fs, f.path(format.NameGivenUp), format.EncodeGivenUp(rest))
	} else if err = f.fs.Remove(f.path(format.NameGivenUp)); err == nil || vfs.IsNotExist(err) {
		err = f.fs.SyncDir(f.dir)
	}
	if err != nil {
		return err
	}
	f.setGivenUp(rest)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setDoubts(d.Group, slices.DeleteFunc(s.doubts[d.Group], func(other *Doubt) bool { return other == d }))
	return nil
}

// HasRecords reports whether the log of a group can serve any record from base up to next.
func (s *Shared) HasRecords(group wal.GroupID, base, next protocol.Offset) (bool, error) {
	l := s.log(group)
	if l == nil {
		return false, ErrClosed
	}
	v := l.View()
	for from := max(base, v.start); from < min(next, v.end); {
		data, err := regionBytes(v.readAnywhere(query{from: from, to: v.end, maxBytes: 1, atLeastOne: true}))
		h, isWhole := batch.PeekHeader(data)
		switch {
		case err != nil || !isWhole:
			if from = s.endOfUnavailable(group, from); from == protocol.NoOffset {
				return false, errors.Join(errNoCopy, err)
			}
		case h.Count > 0 && !h.IsControl():
			return true, nil
		default:
			from = h.NextOffset()
		}
	}
	return false, nil
}

// endOfUnavailable returns the end of the damage or of the given-up range that has an offset, or NoOffset.
func (s *Shared) endOfUnavailable(group wal.GroupID, offset protocol.Offset) protocol.Offset {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pruneDamage()
	for _, d := range s.damage {
		if d.Group == group && d.Base <= offset && offset < d.Next {
			return d.Next
		}
	}
	for _, d := range s.doubts[group] {
		if d.IsGivenUp && d.Base <= offset && offset < d.Next {
			return d.Next
		}
	}
	return protocol.NoOffset
}
