package sharedlog

import (
	"errors"
	"sort"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// ErrGone is returned for a batch that the shared log does not have, or no longer has.
var ErrGone = errors.New("the batch is not in the shared log")

// Find returns the batch of a group that holds an offset. It reads no file for a batch that no checkpoint
// covers yet.
func (s *Store) Find(group wal.GroupID, offset protocol.Offset) (Batch, error) {
	finder := runFinder{store: s, group: group}
	defer finder.close()
	r, entries, err := finder.lookUp(locator{offset: offset})
	if err != nil {
		return Batch{}, err
	}
	return r.batch(entries, r.holding(entries, offset)), nil
}

// Each calls fn for the batches of a group that have bytes between two addresses, until fn returns an error.
func (s *Store) Each(group wal.GroupID, from, to Address, fn func(Batch) error) error {
	finder := runFinder{store: s, group: group}
	defer finder.close()
	for from < to {
		r, entries, err := finder.lookUp(locator{at: from, byAddress: true})
		if err != nil {
			return err
		}
		i := sort.Search(len(entries), func(i int) bool { return r.at+Address(entries[i].end) > from })
		if i == len(entries) {
			return ErrGone
		}
		for ; i < len(entries) && from < to; i++ {
			if err := fn(r.batch(entries, i)); err != nil {
				return err
			}
			from = r.at + Address(entries[i].end)
		}
	}
	return nil
}

// locator names a batch by an offset or by an address.
type locator struct {
	offset    protocol.Offset
	at        Address
	byAddress bool
}

// isBefore reports whether the batch lies before one with that base offset and address.
func (l locator) isBefore(base protocol.Offset, at Address) bool {
	return l.byAddress && l.at < at || !l.byAddress && l.offset < base
}

// among returns the run that has the batch, or nil.
func (l locator) among(runs []run) *run {
	n := len(runs)
	if n > 0 && l.isBefore(runs[n-1].base, runs[n-1].at) {
		n = sort.Search(n, func(i int) bool { return l.isBefore(runs[i].base, runs[i].at) })
	}
	if n > 0 && l.isBefore(runs[n-1].next, runs[n-1].at+Address(runs[n-1].bytes)) {
		return &runs[n-1]
	}
	return nil
}

// amongSections returns the section that has the batch, or nil.
func (l locator) amongSections(sections []section) *section {
	n := sort.Search(len(sections), func(i int) bool { return l.isBefore(sections[i].base, sections[i].at) })
	if n > 0 && l.isBefore(sections[n-1].next, sections[n-1].at+Address(sections[n-1].bytes)) {
		return &sections[n-1]
	}
	return nil
}

// runFinder finds runs of one group. It keeps those of the section that it has read last.
type runFinder struct {
	store  *Store
	group  wal.GroupID
	buffer *sectionBuffer
	runs   []run
}

func (f *runFinder) close() {
	if f.buffer != nil {
		sectionBuffers.Put(f.buffer)
	}
}

// lookUp returns a copy of the run that has a batch, and its entries as of now.
func (f *runFinder) lookUp(l locator) (r run, entries []entry, err error) {
	if r, entries, err = f.find(l); err == nil && r.block == nil {
		var loaded *block
		if loaded, err = f.store.loadBlock(f.group, &r); err == nil {
			entries = loaded.entries
		}
	}
	return r, entries, err
}

// find is lookUp without reading an index.
func (f *runFinder) find(l locator) (r run, entries []entry, err error) {
	for s := f.store; ; {
		if found := l.among(f.runs); found != nil {
			return *found, nil, nil
		}
		var c section
		s.streams.read(f.group, func(st *stream) {
			if found := l.among(st.runs); found != nil {
				if r = *found; r.block != nil {
					entries = r.block.entries
				}
			} else if found := l.amongSections(st.sections); found != nil {
				c = *found
			}
		})
		if r.file != nil {
			return r, entries, nil
		}
		if c.summary == nil {
			return r, nil, ErrGone
		}
		if err := f.read(&c); err != nil {
			return r, nil, err
		}
		if f.runs != nil && l.among(f.runs) == nil { // The address is in the truncated part.
			return r, nil, ErrGone
		}
	}
}

// read reads the runs of a section. It leaves none if the stream has changed, and is to be searched again.
func (f *runFinder) read(c *section) (err error) {
	if f.buffer == nil {
		f.buffer = sectionBuffers.Get().(*sectionBuffer)
	}
	switch f.runs, _, err = f.store.handles.readSection(c, f.buffer); {
	case err == nil:
		f.runs = c.clip(f.runs)
	case errors.Is(err, ErrGone):
		return nil
	case errors.Is(err, errSectionDamaged):
		f.store.summaryMu.Lock()
		defer f.store.summaryMu.Unlock()
		return f.store.reload(c.summary)
	}
	return err
}

// Written returns when the file of a batch was last written.
func (s *Store) Written(b Batch) (time.Time, error) {
	info, err := s.dir.fs.Stat(s.dir.logPath(b.file))
	return info.ModTime, err
}

// Dir returns the directory of the WAL.
func (s *Store) Dir() string { return s.dir.path }
