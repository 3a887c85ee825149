package sharedlog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// The weight of WAL files is what they cost memory and a start while their summaries are not offloaded: the
// number of their runs, and fileWeight for each index.
const (
	fileWeight = 64
	// Files are offloaded when they weigh the size of the largest one divided by offloadPart, and at least
	// minWeight. With files of 64 MiB, their summaries then take about 1 MiB.
	offloadPart = 4 << 10
	minWeight   = 4 * fileWeight
	// A summary file is merged with later ones until it weighs maxWeight, or has full sections for all groups.
	maxWeight = 1 << 20
)

// Offload moves the summaries of indexed files from memory into summary files, and reports whether it has
// moved any. The next Collect describes the same files with fewer Runs.
//
//	step                                       after a power failure
//	1. write and fsync a temporary file        the start removes it
//	2. rename it, and fsync the directory      the start takes the summary file that reaches furthest
//	3. remove the summary files that it merges the same; it removes the others
func (s *Store) Offload() (moved bool, err error) {
	s.summaryMu.Lock()
	defer s.summaryMu.Unlock()
	for {
		files := s.nextToOffload()
		if len(files) == 0 {
			return moved, nil
		}
		if err := s.offload(files); errors.Is(err, errStartOver) {
			return moved, nil // The next call finds other files.
		} else if err != nil {
			return moved, fmt.Errorf("summarize the files from %s on: %w", s.dir.logPath(files[0]), err)
		}
		moved = true
	}
}

// nextToOffload returns the files of the next summary file: the oldest consecutive ones that weigh enough,
// after those of the summary files to merge. Each summary file is thus twice as heavy as the next one, up to
// the limit, so that a run is written a few times only.
func (s *Store) nextToOffload() []*file {
	weights, groups := s.streams.weigh()
	files, most := s.sortedFiles(), int64(max(maxWeight, 2*maxSectionRuns*groups))
	for from, to := 0, 0; from < len(files); from = to + 1 {
		var weight, largest int64
		for to = from; to < len(files) && weights[files[to]] > 0 && weight < most && s.measure(files[to]) == nil; {
			weight, largest, to = weight+weights[files[to]], max(largest, files[to].size), to+1
		}
		if weight < max(largest/offloadPart, minWeight) {
			continue
		}
		for from > 0 && files[from-1].summary != nil {
			before := files[from-1].summary
			more := before.runs + int64(len(before.files))*fileWeight
			if more >= 2*weight || weight+more > most {
				break
			}
			for weight += more; from > 0 && files[from-1].summary == before; {
				from--
			}
		}
		return files[from:to]
	}
	return nil
}

// weigh returns the weight of each file whose runs can be offloaded, and the number of groups. A run that
// differs from its index, because it was truncated, keeps its file in memory.
func (t *streamTable) weigh() (weights map[*file]int64, groups int) {
	weights = map[*file]int64{}
	for _, st := range t.all() {
		groups++
		for i := range st.runs {
			switch r := &st.runs[i]; {
			case !r.isAsIndexed() || !r.file.indexed.Load() || r.file.lost || weights[r.file] < 0:
				weights[r.file] = -1
			default:
				weights[r.file] = max(weights[r.file], fileWeight) + 1
			}
		}
	}
	return weights, groups
}

func (r *run) isAsIndexed() bool { return r.block == nil && !r.truncated }

// offload writes the summary file of consecutive files, and makes the streams refer to it.
func (s *Store) offload(files []*file) error {
	w, err := s.dir.newSummaryWriter(slices.Clone(files))
	if err != nil {
		return err
	}
	err = s.writeRuns(w)
	if err = errors.Join(err, w.target.Close()); err == nil {
		err = s.dir.fs.Rename(w.name+".tmp", w.name)
	}
	if err != nil {
		_ = s.dir.fs.Remove(w.name + ".tmp") // a full disk needs the space
		return err
	}
	s.streams.switchStreams(w)
	merged := map[*summaryFile]bool{}
	for _, f := range files {
		if f.summary != nil {
			merged[f.summary] = true
		}
		f.summary = w.summaryFile
	}
	err = s.dir.fs.SyncDir(s.dir.path)
	for _, old := range slices.SortedFunc(maps.Keys(merged), bySequence) {
		err = errors.Join(err, s.giveUp(old))
	}
	s.summaries = append(s.summaries, w.summaryFile)
	slices.SortFunc(s.summaries, bySequence)
	return err
}

func bySequence(a, b *summaryFile) int { return cmp.Compare(a.first(), b.first()) }

// errStartOver says that the files of a new summary file have to be chosen again.
var errStartOver = errors.New("runs were truncated or reloaded meanwhile")

func (s *Store) writeRuns(w *summaryWriter) error {
	buffer := sectionBuffers.Get().(*sectionBuffer)
	defer sectionBuffers.Put(buffer)
	for _, group := range slices.Sorted(slices.Values(s.streams.groups())) {
		var sections []section
		var runs []run
		s.streams.read(group, func(st *stream) {
			from, to := st.sectionBounds(w.first(), w.last())
			sections = slices.Clone(st.sections[from:to])
			from, to = st.between(w.first(), w.last())
			runs = slices.Clone(st.runs[from:to])
		})
		for i := range sections {
			older, _, err := s.handles.readSection(&sections[i], buffer)
			if errors.Is(err, errSectionDamaged) || err == nil && sections[i].truncated {
				err = cmp.Or(s.reload(sections[i].summary), errStartOver)
			}
			if err := cmp.Or(err, w.addAll(group, older)); err != nil {
				return err
			}
		}
		if err := w.addAll(group, runs); err != nil {
			return err
		}
	}
	return w.finish()
}

func (w *summaryWriter) addAll(group wal.GroupID, runs []run) error {
	for i := range runs {
		switch r := &runs[i]; {
		case r.file.gone.Load(): // A file that is freed before it has an index leaves its runs to the next Collect.
		case !r.isAsIndexed():
			return errStartOver
		default:
			w.add(group, r)
		}
	}
	return nil
}

// switchStreams replaces what the streams have of the files of a new summary file with its sections.
func (t *streamTable) switchStreams(w *summaryWriter) {
	byGroup := map[wal.GroupID][]section{}
	for i := range w.written {
		byGroup[w.written[i].group] = append(byGroup[w.written[i].group], w.written[i].section)
	}
	for group, st := range t.all() {
		var end protocol.Offset // A truncation may have lowered it since the runs were written.
		from, to := st.sectionBounds(w.first(), w.last())
		if from < to {
			end = st.sections[to-1].next
		}
		if i, j := st.between(w.first(), w.last()); i < j {
			end = max(end, st.runs[j-1].next)
			st.drop(i, j, func(*run) bool { return true })
		}
		st.sections = slices.Replace(st.sections, from, to, clipSections(byGroup[group], end)...)
	}
}

// giveUp removes a summary file to which no stream refers any more.
func (s *Store) giveUp(summary *summaryFile) error {
	s.summaries = slices.DeleteFunc(s.summaries, func(other *summaryFile) bool { return other == summary })
	for _, f := range summary.files {
		if f.summary == summary {
			f.summary = nil
		}
	}
	s.handles.closeForGood(&summary.identity)
	if err := s.dir.fs.Remove(summary.name); err != nil && !vfs.IsNotExist(err) {
		return err
	}
	return nil
}
