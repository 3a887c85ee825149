package sharedlog

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
)

// usableSummary is a summary file that a start has accepted, with the claimed runs of its sections.
type usableSummary struct {
	*summaryFile
	claimed []groupSection
}

// openSummaries returns the summary files that stand for the indexes of their files, ascending, and removes
// the others. names is the content of the directory, and sequences has all files to load. Both are sorted.
func (s *Store) openSummaries(
	names []string, sequences []uint32, claims claimTable,
) ([]usableSummary, error) {
	var candidates, unusable []string
	for _, name := range names {
		if IsSummary(name) {
			candidates = append(candidates, name)
		} else if strings.HasSuffix(name, ".tmp") && summaryName().MatchString(name) {
			unusable = append(unusable, name)
		}
	}
	// A merged file reaches further than the ones that it replaces.
	slices.SortStableFunc(candidates, func(a, b string) int {
		_, lastOfA := summaryRange(a)
		_, lastOfB := summaryRange(b)
		return cmp.Compare(lastOfB, lastOfA)
	})
	var usable []usableSummary
	for _, name := range candidates {
		if _, last := summaryRange(name); len(usable) == 0 || last < uint64(usable[len(usable)-1].first()) {
			if found, ok := s.openSummary(name, names, sequences, claims); ok {
				usable = append(usable, found)
				continue
			}
		}
		unusable = append(unusable, name)
	}
	slices.Reverse(usable)
	var err error
	for _, name := range unusable {
		err = errors.Join(err, s.dir.fs.Remove(path.Join(s.dir.path, name)))
	}
	if len(unusable) > 0 && err == nil { // They must not come back beside indexes that are written anew.
		err = s.dir.fs.SyncDir(s.dir.path)
	}
	return usable, err
}

// openSummary reads a summary file. It is unusable if it is damaged, or if a file with claimed runs is
// missing: the indexes then tell what is left.
func (s *Store) openSummary(
	name string, names []string, sequences []uint32, claims claimTable,
) (found usableSummary, ok bool) {
	summary, sections := s.dir.readTables(path.Join(s.dir.path, name))
	if summary == nil {
		return found, false
	}
	missing, ok := s.missingFiles(summary, names, sequences)
	if !ok {
		return found, false
	}
	buffer := sectionBuffers.Get().(*sectionBuffer)
	defer sectionBuffers.Put(buffer)
	found.summaryFile = summary
	for _, c := range sections {
		claimed := claims[c.group].offsets(c.base, c.next)
		i, _ := slices.BinarySearch(missing, c.first)
		if claimed == int64(c.next-c.base) && (i == len(missing) || missing[i] > c.last) {
			found.claimed = append(found.claimed, c)
		} else if claimed > 0 && ok {
			runs, records, err := s.handles.readSection(&c.section, buffer)
			ok = err == nil
			c.eachClaimed(runs, records, claims[c.group], func(part section, runs []run, _ []byte) {
				ok = ok && !slices.ContainsFunc(runs, func(r run) bool { return r.file.gone.Load() })
				found.claimed = append(found.claimed, groupSection{c.group, part})
			})
		}
	}
	if ok = ok && len(found.claimed) > 0; !ok {
		s.handles.closeForGood(&summary.identity)
	}
	return found, ok
}

// missingFiles marks the files of a summary file that are not to be loaded as gone, and returns their numbers
// in its table. It reports whether the table has all others in its range, as kept files with an index.
func (s *Store) missingFiles(
	summary *summaryFile, names []string, sequences []uint32,
) (missing []uint32, ok bool) {
	has := func(name string) bool {
		_, found := slices.BinarySearch(names, path.Base(name))
		return found
	}
	next, _ := slices.BinarySearch(sequences, summary.first())
	for i, f := range summary.files {
		if next == len(sequences) || sequences[next] > f.sequence {
			f.gone.Store(true)
			missing = append(missing, uint32(i))
			continue
		}
		_, isReplayed := s.replayed[f.sequence]
		if sequences[next] != f.sequence || isReplayed || !has(s.dir.logPath(f)) || !has(s.dir.indexPath(f)) {
			return nil, false
		}
		next++
	}
	return missing, true
}

// loadSummary adds the files and the claimed runs of a summary file.
func (s *Store) loadSummary(summary usableSummary) error {
	for _, f := range summary.files {
		if !f.gone.Load() {
			f.summary = summary.summaryFile
			f.kept.Store(true)
			f.indexed.Store(true)
			f.sent.Store(true) // Only its index tells whether it has large batches.
			f.extent.Store(uint32(f.size))
			s.addFile(f)
		}
	}
	s.summaries = append(s.summaries, summary.summaryFile)
	for _, c := range summary.claimed {
		if err := s.truncateExactly(c.group, c.base); err != nil {
			return err
		}
		st := s.streams.lock(c.group)
		c.at = s.streams.nextAddress(st, c.base, c.bytes)
		st.sections = append(st.sections, c.section)
		st.mu.Unlock()
	}
	return nil
}
