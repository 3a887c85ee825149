package sharedlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// Stretch describes consecutive batches of one leader epoch.
type Stretch struct {
	Base, Next protocol.Offset
	Epoch      protocol.LeaderEpoch
}

// Stretches returns the parts of a claim that the shared log has, ascending. It reads no file.
func (s *Store) Stretches(c Claim) (found []Stretch) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	st := s.streams[c.Group]
	if st == nil {
		return nil
	}
	for i := st.after(c.Base); i < len(st.runs) && st.runs[i].base < c.Next; i++ {
		r := &st.runs[i]
		if n := len(found) - 1; n >= 0 && found[n].Next == r.base && found[n].Epoch == r.epoch {
			found[n].Next = min(r.next, c.Next)
		} else {
			found = append(found, Stretch{max(r.base, c.Base), min(r.next, c.Next), r.epoch})
		}
	}
	return found
}

// lacksClaimed reports whether any claimed batch is missing. The caller holds the lock.
func (s *Store) lacksClaimed() bool {
	for _, claims := range s.claims {
		if slices.ContainsFunc(claims, func(c Claim) bool { return !s.streams[c.Group].covers(c) }) {
			return true
		}
	}
	return false
}

// markSuspects sets file.suspect. The caller holds the lock.
func (s *Store) markSuspects() {
	s.suspects = s.lacksClaimed()
	for _, f := range s.files {
		f.suspect = s.suspects && f.kept && !f.indexed
	}
}

// clearSuspects clears file.suspect once the missing batches are repaired or deleted.
func (s *Store) clearSuspects() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.suspects && !s.lacksClaimed() {
		s.markSuspects()
	}
}
