package sharedlog

import (
	"errors"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// collectSummaries is the part of Collect for offloaded runs. It reads only the summary files whose claims
// have changed.
func (s *Store) collectSummaries(claims claimTable) error {
	if len(s.summaries) == 0 {
		return nil
	}
	for _, summary := range s.summaries {
		summary.found = 0
	}
	for group, st := range s.streams.all() {
		own := claims[group]
		for i := range st.sections {
			if c := &st.sections[i]; c.truncated {
				c.summary.found = -1
			} else if c.summary.found >= 0 {
				c.summary.found += own.offsets(c.base, c.next)
			}
		}
	}
	for _, summary := range slices.Clone(s.summaries) {
		if summary.found != summary.offsets || summary.found == 0 {
			if err := s.recount(summary, claims); err != nil {
				return err
			}
		}
	}
	return nil
}

// addUsages adds the counts of a summary file to file.usage. Its sections count as runs, in even shares.
func (f *summaryFile) addUsages() {
	shares, left := f.sections, 0
	for _, own := range f.files {
		if own.usage != nil {
			left++
		}
	}
	for i, own := range f.files {
		if u, counted := own.usage, &f.usages[i]; u != nil {
			u.Live, u.Claimed, u.Fragmented, u.IndexBytes = counted.Live, counted.Claimed, counted.Fragmented,
				counted.IndexBytes
			u.Runs = shares / left
			shares, left = shares-u.Runs, left-1
		}
	}
}

// recount drops the unclaimed runs from the sections of a summary file, and counts the others. It gives up a
// summary file that has none left. After an error the earlier counts stay, which are too high at worst.
func (s *Store) recount(summary *summaryFile, claims claimTable) error {
	buffer := sectionBuffers.Get().(*sectionBuffer)
	defer sectionBuffers.Put(buffer)
	counts := summaryFile{usages: make([]Usage, len(summary.files))}
	for _, c := range s.streams.sectionsOf(summary) {
		var parts []section
		if own := claims[c.group]; own.offsets(c.base, c.next) > 0 {
			runs, records, err := s.handles.readSection(&c.section, buffer)
			if errors.Is(err, errSectionDamaged) || err == nil && c.truncated {
				return s.reload(summary)
			} else if err != nil {
				return err
			}
			c.eachClaimed(runs, records, own, func(part section, runs []run, records []byte) {
				parts = append(parts, part)
				counts.count(runs, records, own)
			})
		}
		if len(parts) != 1 || parts[0].runs != c.runs {
			s.streams.replaceSection(&c, parts)
		}
	}
	summary.usages, summary.runs = counts.usages, counts.runs
	if summary.sections, summary.offsets = counts.sections, counts.offsets; summary.sections == 0 {
		return s.giveUp(summary)
	}
	return nil
}

func (t *streamTable) replaceSection(c *groupSection, parts []section) {
	t.read(c.group, func(st *stream) {
		if i, exists := st.current(&c.section); exists {
			st.sections = slices.Replace(st.sections, i, i+1, clipSections(parts, st.sections[i].next)...)
			t.maybeRemove(c.group, st)
		}
	})
}

// offloadedRuns returns the runs of a file that are in its summary file, by group and offset. If the file has
// no summary file on return, all its runs are in memory. The caller holds summaryMu.
func (s *Store) offloadedRuns(f *file) (found []groupRun, fragmented map[wal.GroupID]bool, err error) {
	if f.summary == nil {
		return nil, nil, nil
	}
	buffer := sectionBuffers.Get().(*sectionBuffer)
	defer sectionBuffers.Put(buffer)
	fragmented = map[wal.GroupID]bool{}
	for _, c := range s.streams.sectionsOf(f.summary) {
		if !c.covers(f) {
			continue
		}
		runs, _, err := s.handles.readSection(&c.section, buffer)
		if errors.Is(err, errSectionDamaged) {
			return nil, nil, s.reload(f.summary)
		} else if err != nil {
			return nil, nil, err
		}
		runs = c.clip(runs)
		before := len(found)
		for i := range runs {
			if runs[i].file == f {
				found = append(found, groupRun{c.group, runs[i]})
			}
		}
		if len(found) > before && isFragmented(runs) {
			fragmented[c.group] = true
		}
	}
	return found, fragmented, nil
}
