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
	r, entries, err := s.lookUp(group, func(st *stream) int { return st.after(offset) })
	if err != nil {
		return Batch{}, err
	}
	if offset < r.base {
		return Batch{}, ErrGone
	}
	return r.batch(entries, r.holding(entries, offset)), nil
}

// Each calls fn for the batches of a group that have bytes between two addresses, until fn returns an error.
func (s *Store) Each(group wal.GroupID, from, to Address, fn func(Batch) error) error {
	for from < to {
		r, entries, err := s.lookUp(group, func(st *stream) int {
			return sort.Search(len(st.runs), func(i int) bool { return st.runs[i].at > from }) - 1
		})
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

// lookUp returns a copy of the run whose number choose returns, with its block, and its entries as of now.
func (s *Store) lookUp(group wal.GroupID, choose func(*stream) int) (r run, entries []entry, err error) {
	s.streams.read(group, func(st *stream) {
		if i := choose(st); i >= 0 && i < len(st.runs) {
			r = st.runs[i]
		}
		if r.block != nil {
			entries = r.block.entries
		}
	})
	if r.file == nil {
		return r, nil, ErrGone
	}
	if r.block == nil {
		if r.block, err = s.loadBlock(group, &r); err != nil {
			return r, nil, err
		}
		entries = r.block.entries
	}
	return r, entries, nil
}

// Written returns when the file of a batch was last written.
func (s *Store) Written(b Batch) (time.Time, error) {
	info, err := s.fs.Stat(s.logPath(b.file))
	return info.ModTime, err
}

// Dir returns the directory of the WAL.
func (s *Store) Dir() string { return s.dir }

func (s *Store) logPath(f *file) string { return wal.FilePath(s.dir, f.sequence) }
