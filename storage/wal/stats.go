package wal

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
		Written: w.writer.written, Spares: len(w.spares.files), Groups: len(w.index.groups),
		FileBytes: w.spares.usual, Lacks: w.Lacks(),
	}
	for _, f := range w.index.files {
		if f.live > 0 || f == w.current {
			s.LiveBytes += f.end
			s.Files++
		}
	}
	if live := w.index.liveFiles(); len(live) > 0 {
		s.Oldest = w.index.pinsUpTo(live[0].sequence)
	}
	return s
}

// Pins returns the groups whose checkpoints would release so many of the oldest files that at most keep bytes
// remain needed, those with the oldest entries first. The current file can be released too; keep 0 means all
// groups that have live entries.
func (w *WAL) Pins(keep int64) []GroupID {
	total := w.index.liveBytes()
	var through uint64
	for _, f := range w.index.liveFiles() {
		if total <= keep {
			break
		}
		total -= f.end
		through = f.sequence
	}
	return w.index.pinsUpTo(through)
}

// Sequence returns the number of the current file; it grows by one with each file that is started.
func (w *WAL) Sequence() uint64 { return w.current.sequence }
