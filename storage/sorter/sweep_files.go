package sorter

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// listFiles begins the last phase of a sweep.
func (s *sorter) listFiles(now time.Time) {
	w := s.sweep
	w.through = ^uint32(0)
	w.fail(cmp.Or(s.store.RemoveUnreused(), s.updateFiles(now), s.store.CheckSuspects()))
	w.through = 0
	for _, f := range s.files {
		if !s.deadline.clean(f) {
			w.toBlank, w.through = append(w.toBlank, f.File), f.File
		}
	}
}

// forbidsReuse reports whether a file could bring dead bytes back into the WAL behind the sweep.
func (w *sweep) forbidsReuse(file uint32) bool {
	return w != nil && (w.phase == erasingWAL || file <= w.through)
}

// file returns nil for a file that is freed.
func (s *sorter) file(sequence uint32) *keptFile {
	i, found := slices.BinarySearchFunc(s.files, sequence, func(f *keptFile, sequence uint32) int {
		return cmp.Compare(f.File, sequence)
	})
	if !found {
		return nil
	}
	return s.files[i]
}

func (s *sorter) eraseFiles(c *kit.Context, limit int64) (bytes int64) {
	switch w := s.sweep; {
	case len(w.toBlank) > 0:
		bytes = s.blankFile(s.file(w.toBlank[0]))
		w.toBlank = w.toBlank[1:]
	case len(w.pass.tasks) > 0:
		bytes = s.runStep(c, &w.pass, limit)
		s.advanceSweep(c.Now())
	case len(w.groups) > 0:
		if s.awaitReleases(c) {
			w.fail(s.updateFiles(c.Now()))
		}
	case len(w.toSettle) > 0:
		bytes = s.replaceFile(s.file(w.toSettle[0]))
		w.toSettle = w.toSettle[1:]
	case len(w.toSort) > 0:
		s.beginSweepPass(c.Now())
	default:
		w.fail(cmp.Or(s.updateFiles(c.Now()), s.config.FS.SyncDir(s.store.Dir())))
		s.nextPhase(c)
	}
	return bytes
}

// blankFile blanks a file in place, or leaves it to be sorted.
func (s *sorter) blankFile(f *keptFile) int64 {
	if f == nil {
		return 0
	}
	bytes, err := s.store.Blank(f.File)
	if err != nil {
		s.sweep.toSort = append(s.sweep.toSort, f.File)
	} else {
		s.noteBlanked(f)
	}
	return bytes
}

func (s *sorter) noteBlanked(f *keptFile) {
	s.deadline.blanked[f.File], s.deadline.unsaved = f.Claimed, true
}

// beginSweepPass takes as many of the files to sort as the disk can hold twice.
func (s *sorter) beginSweepPass(now time.Time) {
	w, inputs := s.sweep, s.situation(now)
	w.toSort = slices.DeleteFunc(w.toSort, func(file uint32) bool { return s.file(file) == nil })
	var chosen []choice
	for _, file := range w.toSort[:min(len(w.toSort), maxPassFiles)] {
		chosen = append(chosen, choice{keptFile: s.file(file)})
	}
	// On a full disk the producers are refused already, and these files free space.
	if chosen = inputs.limit(chosen, inputs.low); len(chosen) == 0 && len(w.toSort) > 0 {
		w.fail(errNoRoom)
		w.toSort = w.toSort[1:]
		return
	}
	w.toSettle, w.toSort = w.toSort[:len(chosen)], w.toSort[len(chosen):]
	planned := plan{files: chosen, forSpace: inputs.low, cacheBytes: s.config.cacheBytes()}
	var err error
	if w.pass, err = newPass(s.config.Shared, planned); err != nil {
		w.fail(err)
	}
	w.groups = w.pass.groups()
}

// replaceFile erases the dead bytes of a file that has outlived its pass.
func (s *sorter) replaceFile(f *keptFile) int64 {
	if f == nil || f.Size == 0 { // A missing file does not count as blanked, since it may be put back.
		return 0
	}
	w := s.sweep
	extents, err := s.store.Extents(f.File, false)
	if err != nil {
		w.fail(err)
		return 0
	}
	for _, extent := range extents {
		if s.config.Shared.Releasing(extent.Owner) { // The copy would write sorted batches once more.
			w.fail(s.noCheckpoint(extent.Owner))
			return 0
		}
	}
	if s.room() < f.Size {
		w.fail(errNoRoom)
		return 0
	}
	if err := s.store.Replace(f.File); err != nil {
		w.fail(err)
	} else {
		s.noteBlanked(f)
	}
	return f.Size
}
