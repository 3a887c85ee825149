package partitionlog

import (
	"path"

	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Releasing reports whether an open log has given up segments, or batches of the shared log, that stay on
// the disk until its next checkpoint.
func (s *Shared) Releasing(group wal.GroupID) bool {
	l := s.log(group)
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var needed []sharedlog.Claim
	for _, r := range l.local.captureShared().Ranges {
		needed = append(needed, sharedlog.Claim{Group: r.Group, Base: r.Base, Next: r.Next})
	}
	return len(l.local.retired) > 0 || s.store.ClaimsBeyond(group, needed)
}

// PartitionName returns a name such as "orders-0", or "" if the log of the group is not open.
func (s *Shared) PartitionName(group wal.GroupID) string {
	if l := s.log(group); l != nil {
		return path.Base(l.files.dir)
	}
	return ""
}

// SetErasureProblem publishes why deleted records have missed their deadline, or "" if none has.
func (s *Shared) SetErasureProblem(text string) { s.erasureProblem.Store(text) }

// ErasureProblem returns the text of SetErasureProblem.
func (s *Shared) ErasureProblem() string {
	text, _ := s.erasureProblem.Load().(string)
	return text
}
