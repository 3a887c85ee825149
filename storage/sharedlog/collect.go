package sharedlog

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Usage describes a kept file.
type Usage struct {
	File       uint32
	Size       int64
	Live       int64 // bytes of claimed batches; estimated by offsets for a run that is partly claimed
	Unclaimed  int64 // bytes of the other batches
	Claimed    int64 // number of claimed offsets
	Fragmented int64 // the part of Live that is slow to read from the disk; see fragmented
	IndexBytes int64 // of the entries of the runs
	Runs       int
	Damaged    bool // a batch has failed its verification, also in an earlier process
}

// Extent is a part of a claim that lies in one file.
type Extent struct {
	Owner wal.GroupID // the group that has the checkpoint
	Claim
}

// claimList has the claims on the batches of one group, ascending and disjoint.
type claimList []Claim

type claimTable map[wal.GroupID]claimList

// claimsByWriter returns all claims by the group that wrote the batches.
func (s *Store) claimsByWriter() claimTable {
	table := claimTable{}
	s.mu.RLock()
	for _, claims := range s.claims {
		for _, c := range claims {
			table[c.Group] = append(table[c.Group], c)
		}
	}
	s.mu.RUnlock()
	for group, list := range table {
		table[group] = Merge(list)
	}
	return table
}

// Merge sorts claims by offset and joins those that touch, in place. It ignores their groups.
func Merge(claims []Claim) []Claim {
	slices.SortFunc(claims, func(a, b Claim) int { return cmp.Compare(a.Base, b.Base) })
	merged := claims[:0]
	for _, c := range claims {
		if n := len(merged); n > 0 && c.Base <= merged[n-1].Next {
			merged[n-1].Next = max(merged[n-1].Next, c.Next)
		} else {
			merged = append(merged, c)
		}
	}
	return merged
}

// offsets counts the claimed offsets from base up to next.
func (l claimList) offsets(base, next protocol.Offset) (count int64) {
	first := sort.Search(len(l), func(i int) bool { return l[i].Next > base })
	for _, c := range l[first:] {
		if c.Base >= next {
			break
		}
		count += int64(min(c.Next, next) - max(c.Base, base))
	}
	return count
}

// liveBytes estimates the claimed bytes of a run. It is 0 only if none of the run is claimed.
func (l claimList) liveBytes(r *run) int64 {
	offsets := l.offsets(r.base, r.next)
	if offsets == 0 {
		return 0
	}
	return max(1, int64(uint64(r.bytes)*uint64(offsets)/uint64(r.next-r.base)))
}

// A partition is read from the disk at a fraction of the disk's speed if its batches are smaller than
// SendBytes on average, or if it has less than this share of a file, as a divisor.
const scatteredShare = 64

// fragmented reports whether that holds for the runs of one group in one file.
func fragmented(runs []run) bool {
	var bytes, batches int64
	for i := range runs {
		bytes, batches = bytes+int64(runs[i].bytes), batches+int64(runs[i].count)
	}
	return bytes < batches*SendBytes || bytes < runs[0].file.size/scatteredShare
}

// Collect drops the unclaimed runs of indexed files, and describes the kept files, oldest first.
func (s *Store) Collect() ([]Usage, error) {
	s.clearSuspects()
	// The claims are read after the files. A file is kept only after the checkpoints that claim its batches.
	files := slices.DeleteFunc(s.keptFiles(), func(f *file) bool { return f.suspect })
	claims := s.claimsByWriter()
	if claims[UnknownClaim.Group] != nil {
		return nil, errUnknownClaim
	}
	usages, byFile := make([]Usage, len(files)), make(map[*file]*Usage, len(files))
	for i, f := range files {
		if f.size == 0 {
			info, err := s.fs.Stat(s.logPath(f))
			if err != nil && !vfs.IsNotExist(err) { // readers report a missing file
				return nil, err
			}
			f.size, f.batchBytes = info.Size, s.batchBytes(f)
		}
		usages[i], byFile[f] = Usage{File: f.sequence, Size: f.size, Damaged: f.damaged.Load()}, &usages[i]
	}
	s.mu.RLock()
	groups := slices.Collect(maps.Keys(s.streams))
	s.mu.RUnlock()
	for _, group := range groups {
		s.collectStream(group, claims[group], byFile)
	}
	for i := range usages {
		u := &usages[i]
		u.Unclaimed = max(0, files[i].batchBytes-u.Live)
		if planted.RemoveClaimedFile && u.Live < u.Size/8 {
			u.Live = 0
		}
	}
	return usages, nil
}

// batchBytes returns the size of the batches in a kept file. Memory lacks the dead runs of an indexed file.
func (s *Store) batchBytes(f *file) (bytes int64) {
	var runs []groupRun
	if f.indexed {
		runs, _ = s.readSummaries(f) // The result only decides which files are sorted for space.
	} else {
		runs = s.runsIn(f)
	}
	for i := range runs {
		bytes += int64(runs[i].bytes)
	}
	return bytes
}

func (s *Store) collectStream(group wal.GroupID, claims claimList, usages map[*file]*Usage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.streams[group]
	if st == nil {
		return
	}
	remaining := st.runs[:0]
	for rest := st.runs; len(rest) > 0; {
		f, n := rest[0].file, 1
		for n < len(rest) && rest[n].file == f {
			n++
		}
		u := usages[f]
		slow := u != nil && fragmented(rest[:n])
		for _, r := range rest[:n] {
			live := claims.liveBytes(&r)
			// The index also lists dead runs, for batchBytes.
			if f.gone.Load() || u != nil && live == 0 && f.indexed {
				continue
			}
			remaining = append(remaining, r)
			if u != nil {
				u.Live, u.Runs = u.Live+live, u.Runs+1
				u.Claimed += claims.offsets(r.base, r.next)
				u.IndexBytes += int64(r.count) * entrySize
			}
			if slow {
				u.Fragmented += live
			}
		}
		rest = rest[n:]
	}
	clear(st.runs[len(remaining):])
	if st.runs = remaining; len(remaining) == 0 {
		delete(s.streams, group)
	} else if len(remaining) < cap(remaining)/4 {
		st.runs = slices.Clone(remaining)
	}
}

// Extents returns the claimed batches in a file, or only the fragmented ones, in no order.
func (s *Store) Extents(sequence uint32, onlyFragmented bool) (extents []Extent) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for owner, claims := range s.claims {
		for _, c := range claims {
			st := s.streams[c.Group]
			if st == nil {
				continue
			}
			runs := st.in(sequence)
			if len(runs) == 0 || onlyFragmented && !fragmented(runs) {
				continue
			}
			if c.Base, c.Next = max(c.Base, runs[0].base), min(c.Next, runs[len(runs)-1].next); c.Base < c.Next {
				extents = append(extents, Extent{owner, c})
			}
		}
	}
	return extents
}

func (s *Store) file(sequence uint32) *file {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.files[sequence]
}

// Drop gives up a file for which Collect has found no live bytes. It deletes the file if a reader or a socket
// may still use its content. Otherwise it returns true, and the caller passes the file to wal.WAL.Reuse.
func (s *Store) Drop(sequence uint32) (reusable bool, err error) {
	f := s.file(sequence)
	reusable = s.closeForGood(f) && !f.sent.Load() && !f.damaged.Load()
	if f.damaged.Load() {
		_ = s.fs.Remove(s.markerPath(f)) // the next start removes a marker without a file
	}
	err = s.fs.Remove(s.indexPath(f))
	if !reusable && (err == nil || vfs.IsNotExist(err)) {
		err = s.fs.Remove(s.logPath(f))
	}
	if err != nil && !vfs.IsNotExist(err) {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.files, sequence)
	if reusable {
		s.dropped = append(s.dropped, sequence)
	}
	return reusable, nil
}
