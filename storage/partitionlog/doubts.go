package partitionlog

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// Doubt is a range of a log that has valid checksums, and may yet differ from the other replicas. Only they
// can tell. Its exported fields never change, and it ends when its log is closed.
type Doubt struct {
	Origin
	Group      wal.GroupID
	Base, Next protocol.Offset
	// IsGivenUp is set for the fillers of a salvage (given_up.go), and unset for a difference (scrub_digest.go).
	IsGivenUp bool

	// These are guarded by Shared.mu.
	isWrong, mayCopy bool
	copyFrom         protocol.Offset
}

// Doubts returns those of the open logs, by group and offset. The same doubt is the same pointer in each
// call.
func (s *Shared) Doubts() (all []*Doubt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, doubts := range s.doubts {
		all = append(all, doubts...)
	}
	slices.SortFunc(all, func(a, b *Doubt) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Base, b.Base))
	})
	return all
}

// SetWrong says whether the other replicas are right about a doubt, so that this one has to be copied again.
func (s *Shared) SetWrong(d *Doubt, isWrong bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.isWrong = isWrong
}

// condition returns what a doubt asks for. The caller holds the lock.
func (d *Doubt) condition() Condition {
	switch {
	case d.isWrong:
		return Unpatchable
	case d.IsGivenUp:
		return Damaged
	}
	return Intact
}

// setDoubts replaces the doubts of a group. The caller holds the lock.
func (s *Shared) setDoubts(group wal.GroupID, doubts []*Doubt) {
	if s.doubts[group] = doubts; len(doubts) == 0 {
		delete(s.doubts, group)
	}
}

// forgetComparisons is called when the log of a group is closed or replaced. The caller holds the lock.
func (s *Shared) forgetComparisons(group wal.GroupID) {
	delete(s.doubts, group)
	delete(s.digests, group)
	delete(s.uncompared, group)
	s.takeChecksums(group)
}
