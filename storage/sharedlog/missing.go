package sharedlog

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/protocol"
)

// Stretch describes consecutive batches of one leader epoch.
type Stretch struct {
	Base, Next protocol.Offset
	Epoch      protocol.LeaderEpoch
	Lost       bool // their file is missing
}

// Stretches returns the parts of a claim that the shared log knows, ascending. It reads no file.
func (s *Store) Stretches(c Claim) []Stretch { return s.streams.stretches(c) }

func (t *streamTable) stretches(c Claim) (found []Stretch) {
	t.read(c.Group, func(st *stream) { found = st.stretches(c) })
	return found
}

func (st *stream) stretches(c Claim) (found []Stretch) {
	for i, j := st.after(c.Base), st.sectionAfter(c.Base); i < len(st.runs) || j < len(st.sections); {
		var next Stretch
		if j == len(st.sections) || i < len(st.runs) && st.runs[i].base < st.sections[j].base {
			r := &st.runs[i]
			next, i = Stretch{r.base, r.next, r.epoch, r.file.lost}, i+1
		} else {
			section := &st.sections[j]
			next, j = Stretch{section.base, section.next, section.epoch, false}, j+1
		}
		if next.Base >= c.Next {
			break
		}
		n := len(found) - 1
		if n >= 0 && found[n].Next == next.Base && found[n].Epoch == next.Epoch && found[n].Lost == next.Lost {
			found[n].Next = min(next.Next, c.Next)
		} else {
			found = append(found, Stretch{max(next.Base, c.Base), min(next.Next, c.Next), next.Epoch, next.Lost})
		}
	}
	return found
}

// lostFiles returns the missing files whose indexes have claimed batches. Only those below a present file
// count, since the WAL may still use a later number. names is the sorted content of the directory.
func (d directory) lostFiles(names []string, claims claimTable) (lost []uint32) {
	following := ""
	for _, name := range slices.Backward(names) {
		sequence, invalid := strconv.ParseUint(strings.TrimSuffix(name, path.Ext(name)), 10, 32)
		f := &file{sequence: uint32(sequence)}
		switch log := path.Base(d.logPath(f)); {
		case invalid != nil:
		case name == log:
			following = name
		case name == path.Base(d.indexPath(f)) && following > log:
			isClaimed := func(r groupRun) bool { return claims[r.group].liveBytes(&r.run) > 0 }
			if runs, ok := d.readSummaries(f); ok && slices.ContainsFunc(runs, isClaimed) {
				lost = append(lost, f.sequence)
			}
		}
	}
	return lost
}

// lacks reports whether any claimed batch is missing.
func (t *streamTable) lacks(claims claimTable) bool {
	for _, list := range claims {
		for _, c := range list {
			for _, found := range t.stretches(c) {
				if found.Base == c.Base {
					c.Base = found.Next
				}
			}
			if c.Base < c.Next {
				return true
			}
		}
	}
	return false
}

// clearSuspects clears file.suspect once the missing batches are repaired or deleted.
func (s *Store) clearSuspects() {
	if s.suspects && !s.streams.lacks(s.claimsByWriter()) {
		s.mu.RLock()
		defer s.mu.RUnlock()
		s.markSuspects(false)
	}
}
