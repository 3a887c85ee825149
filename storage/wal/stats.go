package wal

import (
	"slices"
)

// Stats describes a log for decisions about checkpoints and disk space.
type Stats struct {
	LiveBytes int64 // valid bytes of all needed files, including heads
	Written   int64 // bytes of frames since Open
	Files     int   // files that are needed, the current one included
	Spares    int   // files that wait to be used
	Groups    int
	FileBytes int64     // space that another file takes
	Lacks     int64     // free space that the log needs to complete its spares; 0 if they are complete
	Oldest    []GroupID // groups that hold live entries in the oldest file, oldest entry first
}

// Stats returns the present figures. It looks at every group.
func (w *WAL) Stats() Stats {
	s := Stats{
		Written: w.written, Spares: len(w.spares), Groups: len(w.groups), FileBytes: w.usual,
		Lacks: w.Lacks(),
	}
	for _, f := range w.files {
		if f.live > 0 || f == w.current {
			s.LiveBytes += f.end
			s.Files++
		}
	}
	if live := w.liveFiles(); len(live) > 0 {
		s.Oldest = w.pinsUpTo(live[0].sequence)
	}
	return s
}

// Pins returns the groups whose checkpoints would release so many of the oldest files that at most keep bytes
// remain needed, those with the oldest entries first. The current file can be released too; keep 0 means all
// groups that have live entries.
func (w *WAL) Pins(keep int64) []GroupID {
	live := w.liveFiles()
	total := int64(0)
	for _, f := range live {
		total += f.end
	}
	var through uint64
	for _, f := range live {
		if total <= keep {
			break
		}
		total -= f.end
		through = f.sequence
	}
	return w.pinsUpTo(through)
}

// pinsUpTo returns the groups whose oldest live entry lies in a file not newer than through, oldest first.
func (w *WAL) pinsUpTo(through uint64) []GroupID {
	var ids []GroupID
	for id, g := range w.groups {
		if refs := g.live(); len(refs) > 0 && uint64(refs[0].file) <= through {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b GroupID) int {
		x, y := w.groups[a].live()[0], w.groups[b].live()[0]
		if x.file != y.file {
			return int(int64(x.file) - int64(y.file))
		}
		if x.position != y.position {
			return int(int64(x.position) - int64(y.position))
		}
		return 0
	})
	return ids
}

// Sequence returns the number of the current file; it grows by one with each file that is started.
func (w *WAL) Sequence() uint64 { return w.current.sequence }
