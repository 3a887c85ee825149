package sharedlog

import (
	"cmp"
	"fmt"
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
	Fragmented int64 // the part of Live that is slow to read from the disk; see fragmented.go
	IndexBytes int64 // of the entries of the runs
	Runs       int   // its share of the summaries in memory
	Damaged    bool  // a batch has failed its verification, also in an earlier process
}

// Extent is a part of a claim that lies in one file.
type Extent struct {
	Owner wal.GroupID // the group that has the checkpoint
	Claim
}

// claimList has the claims on the batches of one group, ascending and disjoint.
type claimList []Claim

type claimTable map[wal.GroupID]claimList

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

// Collect drops the unclaimed runs of indexed files, and describes the kept files, oldest first.
func (s *Store) Collect() ([]Usage, error) {
	s.clearSuspects()
	// The claims are read after the files. A file is kept only after the checkpoints that claim its batches.
	files := slices.DeleteFunc(s.keptFiles(), func(f *file) bool { return f.suspect })
	claims := s.claimsByWriter()
	if claims[UnknownClaim.Group] != nil {
		return nil, errUnknownClaim
	}
	s.summaryMu.Lock()
	defer s.summaryMu.Unlock()
	if err := s.collectSummaries(claims); err != nil {
		return nil, err
	}
	usages := make([]Usage, len(files))
	for i, f := range files {
		if err := s.measure(f); err != nil && !vfs.IsNotExist(err) { // readers report a missing file
			return nil, err
		}
		usages[i] = Usage{File: f.sequence, Size: f.size, Damaged: f.damaged.Load()}
		f.usage = &usages[i]
	}
	for _, summary := range s.summaries {
		summary.addUsages()
	}
	for _, group := range s.streams.groups() {
		s.streams.collectStream(group, claims[group])
	}
	for i := range usages {
		u := &usages[i]
		u.Unclaimed, files[i].usage = max(0, files[i].batchBytes-u.Live), nil
		if planted.RemoveClaimedFile && u.Live < u.Size/8 {
			u.Live = 0
		}
	}
	return usages, nil
}

// measure sets the sizes of a kept file, unless they are known.
func (s *Store) measure(f *file) error {
	if f.size > 0 {
		return nil
	}
	info, err := s.dir.fs.Stat(s.dir.logPath(f))
	if err == nil || vfs.IsNotExist(err) {
		f.size, f.batchBytes = info.Size, s.batchBytes(f)
		f.extent.CompareAndSwap(0, uint32(f.size))
	}
	return err
}

// batchBytes returns the size of the batches in a kept file. Memory lacks the dead runs of an indexed file.
func (s *Store) batchBytes(f *file) (bytes int64) {
	var runs []groupRun
	if f.indexed.Load() {
		runs, _ = s.dir.readSummaries(f) // The result only decides which files are sorted for space.
	} else {
		runs = s.streams.runsIn(f)
	}
	for i := range runs {
		bytes += int64(runs[i].bytes)
	}
	return bytes
}

// collectRuns is about how many runs Collect handles while the WAL cannot add to their stream.
const collectRuns = 512

// collectStream adds the runs of a group to file.usage, and drops the dead ones.
func (t *streamTable) collectStream(group wal.GroupID, claims claimList) {
	for next, more := uint32(0), true; more; {
		more = false
		t.read(group, func(st *stream) {
			next, more = st.collect(next, claims)
			t.maybeRemove(group, st)
		})
	}
}

// collect handles the runs of some files from a sequence on, and returns the file to go on with.
func (st *stream) collect(sequence uint32, claims claimList) (next uint32, more bool) {
	first, _ := st.bounds(sequence)
	end, anyDead := first, false
	for end < min(len(st.runs), first+collectRuns) {
		f, from := st.runs[end].file, end
		end, next = st.endOf(f.sequence, from), f.sequence+1
		slow := f.usage != nil && st.fragmented(from, end)
		for i := from; i < end; i++ {
			switch r := &st.runs[i]; {
			case claims.isDead(r):
				anyDead = true
			case f.usage != nil:
				f.usage.add(r, claims, slow)
			}
		}
	}
	more = end < len(st.runs)
	if anyDead {
		st.drop(first, end, claims.isDead)
	}
	return next, more
}

// isDead reports whether Collect drops a run. The index also lists dead runs, for batchBytes.
func (l claimList) isDead(r *run) bool {
	return r.file.gone.Load() || r.file.usage != nil && r.file.indexed.Load() && l.offsets(r.base, r.next) == 0
}

func (u *Usage) add(r *run, claims claimList, slow bool) {
	live := claims.liveBytes(r)
	u.Live, u.Runs, u.Claimed = u.Live+live, u.Runs+1, u.Claimed+claims.offsets(r.base, r.next)
	if u.IndexBytes += int64(r.count) * entrySize; slow {
		u.Fragmented += live
	}
}

// dropDead drops the unclaimed runs of one kept file, if that has an index.
func (st *stream) dropDead(f *file, claims claimList) {
	if from, to := st.bounds(f.sequence); f.indexed.Load() {
		st.drop(from, to, func(r *run) bool { return claims.offsets(r.base, r.next) == 0 })
	}
}

// drop removes the selected runs among those from i up to j. Runs mostly die at the beginning of a stream, so
// it closes the gap from the shorter side.
func (st *stream) drop(i, j int, selects func(*run) bool) {
	left := i + len(slices.DeleteFunc(st.runs[i:j], func(r run) bool { return selects(&r) }))
	if gap := j - left; left < len(st.runs)-j {
		copy(st.runs[gap:], st.runs[:left])
		clear(st.runs[:gap])
		st.runs, st.skipped = st.runs[gap:], st.skipped+gap
	} else {
		st.runs = slices.Delete(st.runs, left, j)
	}
	if len(st.runs) < (st.skipped+cap(st.runs))/2 {
		st.runs, st.skipped = slices.Clone(st.runs), 0
	}
}

// Extents returns the claimed batches in a file, or only the fragmented ones, in no order.
func (s *Store) Extents(sequence uint32, onlyFragmented bool) ([]Extent, error) {
	s.summaryMu.Lock()
	defer s.summaryMu.Unlock()
	f := s.file(sequence)
	if f == nil {
		return nil, nil
	}
	runs, fragmented, err := s.offloadedRuns(f)
	if err != nil {
		return nil, fmt.Errorf("list the batches of %s: %w", s.dir.logPath(f), err)
	}
	if f.summary == nil {
		return s.extentsInMemory(sequence, onlyFragmented), nil
	}
	stored := map[wal.GroupID]Claim{}
	for i := range runs {
		r := &runs[i]
		if earlier, found := stored[r.group]; found {
			stored[r.group] = Claim{r.group, earlier.Base, r.next}
		} else if !onlyFragmented || fragmented[r.group] {
			stored[r.group] = Claim{r.group, r.base, r.next}
		}
	}
	return s.claimedOf(func(group wal.GroupID) Claim { return stored[group] }), nil
}

// extentsInMemory is Extents for a file without a summary file.
func (s *Store) extentsInMemory(sequence uint32, onlyFragmented bool) []Extent {
	return s.claimedOf(func(group wal.GroupID) (stored Claim) {
		s.streams.read(group, func(st *stream) {
			if from, to := st.bounds(sequence); from < to && (!onlyFragmented || st.fragmented(from, to)) {
				stored = Claim{group, st.runs[from].base, st.runs[to-1].next}
			}
		})
		return stored
	})
}

// Drop gives up a file for which Collect has found no live bytes. It deletes the file if a reader or a socket
// may still use its content. Otherwise it returns true, and the caller passes the file to wal.WAL.Reuse.
func (s *Store) Drop(sequence uint32) (reusable bool, err error) {
	f := s.file(sequence)
	reusable = s.handles.closeForGood(f) && !f.sent.Load() && !f.damaged.Load()
	if f.damaged.Load() {
		_ = s.dir.fs.Remove(s.dir.markerPath(f)) // the next start removes a marker without a file
	}
	err = s.dir.fs.Remove(s.dir.indexPath(f))
	if !reusable && (err == nil || vfs.IsNotExist(err)) {
		err = s.dir.fs.Remove(s.dir.logPath(f))
	}
	if err != nil && !vfs.IsNotExist(err) {
		return false, err
	}
	s.blocks.forget(sequence)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.files, sequence)
	if reusable {
		s.dropped = append(s.dropped, sequence)
	}
	return reusable, nil
}
