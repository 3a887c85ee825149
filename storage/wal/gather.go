package wal

import (
	"cmp"
	"errors"
	"slices"
)

// gatherShare of a usual file is how much a start copies at most. With 14 MiB it takes 40 ms longer, and so
// does the first sync after it, on a disk that syncs a small write in 0.2 ms.
const gatherShare = 4

// gather copies the content of several small older files into the new one, so that they are free when the
// next one is started. Each start begins a file, and a process that dies soon after each start would
// otherwise fill the disk with nearly empty files that only checkpoints release.
//
// The copies are one frame, durable with the next sync. If a crash comes before that, the entries are found
// in their old place. Unreadable entries stay where they are: they affect only their group, which gets the
// error from Load.
func (w *WAL) gather() error {
	from, few := w.index.smallFiles(w.spares.fileBytes / gatherShare)
	if few < 2 {
		return nil
	}
	var updates []Update
	for _, id := range w.index.ids() {
		if entries := w.entriesIn(w.index.groups[id], from); len(entries) > 0 {
			updates = append(updates, Update{Group: id, Entries: entries})
		}
	}
	if err := w.Append(updates); !errors.Is(err, ErrNoSpace) {
		return err
	}
	return nil
}

// smallFiles returns from which sequence on the live files fit into space together, and how many those are.
func (x *entryIndex) smallFiles(space int64) (from uint64, few int) {
	for _, f := range slices.Backward(x.liveFiles()) {
		if space -= f.end; space < 0 {
			break
		}
		from, few = f.sequence, few+1
	}
	return from, few
}

// entriesIn returns the entries of a group that lie in the files from a sequence on: its last ones. nil if
// there are none or one of them cannot be read.
func (w *WAL) entriesIn(g *group, from uint64) []Entry {
	refs := g.live()
	first, _ := slices.BinarySearchFunc(refs, from, func(r ref, from uint64) int {
		return cmp.Compare(uint64(r.file), from)
	})
	if first == len(refs) {
		return nil
	}
	r := w.index.readFrom(&w.dir, w.options.Root, g, g.checkpoint.Index+1+uint64(first))
	state, _ := r.all() // The group gets the error from Load.
	return state.Entries
}
