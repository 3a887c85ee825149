package sharedlog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// reload takes the runs of a summary file back into memory, and gives the file up. That repairs a damaged
// summary file, since the next Offload writes a new one. The caller holds summaryMu.
func (s *Store) reload(summary *summaryFile) error {
	if summary.identity.gone.Load() {
		return nil
	}
	buffer := sectionBuffers.Get().(*sectionBuffer)
	defer sectionBuffers.Put(buffer)
	sections := s.streams.sectionsOf(summary)
	reloaded := make([][]run, len(sections))
	var indexed map[wal.GroupID][]run
	for i := range sections {
		c := &sections[i]
		runs, _, err := s.handles.readSection(&c.section, buffer)
		if errors.Is(err, errSectionDamaged) {
			if indexed == nil {
				indexed = s.dir.runsOfIndexes(summary)
			}
			if runs, err = c.pick(indexed[c.group]); err != nil {
				_ = s.dir.fs.Remove(summary.name) // The next start then finds out which batches are missing.
			}
		}
		if err != nil {
			return err
		}
		reloaded[i] = slices.Clone(runs)
	}
	for i := range sections {
		s.streams.read(sections[i].group, func(st *stream) {
			if at, exists := st.current(&sections[i].section); exists {
				runs := st.sections[at].clip(reloaded[i])
				st.runs = slices.Insert(st.runs, st.after(runs[0].base), runs...)
				st.sections = slices.Delete(st.sections, at, at+1)
			}
		})
	}
	s.changes.Add(1)
	return s.giveUp(summary)
}

// runsOfIndexes returns the runs that the indexes of a summary file's files list, in the order of the files.
// A file without a usable index is scanned.
func (d directory) runsOfIndexes(summary *summaryFile) map[wal.GroupID][]run {
	all := map[wal.GroupID][]run{}
	for _, f := range summary.files {
		if f.gone.Load() {
			continue
		}
		runs, usable := d.readSummaries(f)
		if !usable {
			runs, _ = d.scanRuns(f) // A section that lacks runs is reported.
		}
		for _, r := range runs {
			all[r.group] = append(all[r.group], r.run)
		}
	}
	return all
}

// pick returns the runs of the section among all that its group has written.
func (c *section) pick(written []run) (runs []run, err error) {
	for _, r := range written {
		if r.epoch != c.epoch || r.base < c.base || !c.covers(r.file) {
			continue
		}
		for len(runs) > 0 && runs[len(runs)-1].next > r.base { // The batches were written again.
			runs = runs[:len(runs)-1]
		}
		runs = append(runs, r)
	}
	at, next := c.at, c.base
	for i := 0; i < len(runs) && runs[i].base == next; i++ {
		runs[i].at = at
		if at, next = at+Address(runs[i].bytes), runs[i].next; at == c.at+Address(c.bytes) {
			return runs[:i+1], nil
		}
	}
	return nil, fmt.Errorf("%s is damaged, and so is a file with the offsets from %d on; restart the node",
		c.summary.name, next)
}
