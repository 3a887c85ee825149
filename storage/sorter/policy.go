package sorter

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/storage/sharedlog"
)

const (
	// maxRuns bounds the memory for the summaries of runs, at 64 bytes each. The oldest files are sorted from
	// half of it on, and at the limit the partitions write new batches to their segments themselves.
	maxRuns = 1 << 20
	// settleTime is how long a file must have been partly dead before it is sorted for its disk space. During a
	// retention check, the rest of it often dies a moment later.
	settleTime = 10 * time.Second
	// retryTime is how long a file is left alone after a pass. It outlives the pass if a partition is offline
	// or has a damaged batch.
	retryTime = 30 * time.Second
	// maxPassFiles bounds a pass. Its batches are on the disk twice until it ends.
	maxPassFiles = 32
)

// keptFile is what the sorter knows about a kept file.
type keptFile struct {
	sharedlog.Usage
	seen   time.Time // when this sorter first saw the file
	sparse time.Time // since when a fifth of it is dead; zero before
	tried  time.Time // when a pass last took it
}

func (f *keptFile) dead() int64 { return f.Size - f.Live }

// totals are sums over the kept files.
type totals struct {
	size, dead, indexes int64
	runs                int
}

func totalsOf(files []*keptFile) (t totals) {
	for _, f := range files {
		t.size, t.dead, t.runs = t.size+f.Size, t.dead+f.dead(), t.runs+f.Runs
		t.indexes += f.IndexBytes
	}
	return t
}

// situation has the inputs of the policy.
type situation struct {
	now        time.Time
	after      time.Duration // Config.After
	everything bool          // the WAL has a disk of its own
	low        bool          // the disk is nearly full
	free       int64
	reserve    int64 // free bytes below which the disk is nearly full
	needed     int64 // free bytes at which that ends
	room       int64 // see sorter.room
	records    int64 // bytes of all live records of the node
}

// choice is a file of a pass.
type choice struct {
	*keptFile
	onlyFragmented bool
}

// plan describes a pass.
type plan struct {
	files    []choice
	urgent   bool // it is not throttled
	forSpace bool // it may use the reserve
}

// choose returns the files of the next pass, out of files in the order of their age. The first of these rules
// that selects any file applies:
//
//	condition                                   files                                      throttled
//	the WAL has a disk of its own               all                                        no
//	the disk is nearly full                     see reclaimable, the emptiest first        no
//	overhead exceeds a quarter of the records   a fifth dead, the emptiest first           no
//	the runs exceed half of maxRuns             the oldest                                 no
//	otherwise                                   a quarter dead,                            yes
//	                                            and fragmented batches, after Config.After
//
// The overhead is the dead bytes and the indexes. With the copies of a pass (limit), the disk so holds less
// than 1.4 times the records.
func (s *situation) choose(files []*keptFile) plan {
	files = slices.DeleteFunc(slices.Clone(files), func(f *keptFile) bool {
		return s.now.Sub(f.tried) < retryTime
	})
	total := totalsOf(files)
	var chosen []choice
	switch {
	case s.everything:
		chosen = where(files, func(*keptFile) bool { return true })
	case s.low:
		return plan{s.limit(emptiest(s.reclaimable(files)), true), true, true}
	case total.dead+total.indexes > max(s.records, total.size-total.dead)/4:
		chosen = emptiest(where(files, func(f *keptFile) bool {
			// Little is wasted by copying a nearly dead file too early.
			return s.sparseFor(f, min(settleTime, s.after)) || f.Live <= f.Size/8
		}))
	}
	forSpace := len(chosen) > 0 && !s.everything
	if len(chosen) == 0 && total.runs > maxRuns/2 {
		chosen = where(files, func(*keptFile) bool { return true })
	}
	if len(chosen) > 0 {
		return plan{s.limit(chosen, forSpace), true, forSpace}
	}
	return plan{files: s.limit(s.aged(files), false)}
}

// reclaimable returns the files that a full disk sorts. Those with few dead batches cost much copying, so
// they are taken only if that ends the shortage. The usual padding of a file is not worth it.
func (s *situation) reclaimable(files []*keptFile) []choice {
	gain := int64(0)
	for _, f := range files {
		if f.Unclaimed > 0 {
			gain += f.dead()
		}
	}
	suffices := s.free < s.needed && s.free+gain >= s.needed
	return where(files, func(f *keptFile) bool {
		return f.dead() >= f.Size/16 || f.Unclaimed > f.Size/256 || f.Unclaimed > 0 && suffices
	})
}

func (s *situation) sparseFor(f *keptFile, d time.Duration) bool {
	return !f.sparse.IsZero() && s.now.Sub(f.sparse) >= d
}

// aged returns the files whose time has come, and damaged ones. Fragmented batches of half that age are taken
// along, so that a partition is not written once for each file.
func (s *situation) aged(files []*keptFile) (chosen []choice) {
	var younger []choice
	for _, f := range files {
		switch age := s.now.Sub(f.seen); {
		case f.Damaged || f.dead() >= f.Size/4 && s.sparseFor(f, s.after):
			chosen = append(chosen, choice{f, false})
		case f.Fragmented > 0 && age >= s.after:
			chosen = append(chosen, choice{f, true})
		case f.Fragmented > 0 && age >= s.after/2:
			younger = append(younger, choice{f, true})
		}
	}
	if len(chosen) == 0 {
		return nil
	}
	return append(chosen, younger...)
}

func where(files []*keptFile, selects func(*keptFile) bool) (chosen []choice) {
	for _, f := range files {
		if selects(f) {
			chosen = append(chosen, choice{keptFile: f})
		}
	}
	return chosen
}

func emptiest(chosen []choice) []choice {
	slices.SortStableFunc(chosen, func(a, b choice) int { return cmp.Compare(a.Live*b.Size, b.Live*a.Size) })
	return chosen
}

// limit shortens a pass to what the disk can hold twice: the room above the reserve, half of the free space,
// and a tenth of the records. A pass for space keeps at least one file. On a full disk it may use half of the
// reserve, so that the followers go on.
func (s *situation) limit(chosen []choice, forSpace bool) []choice {
	room := min(s.free/2, s.room)
	if s.low && forSpace {
		room = min(s.free/2, s.free-s.reserve/2)
	}
	if !s.everything {
		room = min(room, s.records/10)
	}
	for i, c := range chosen {
		bytes := c.Live
		if c.onlyFragmented {
			bytes = c.Fragmented
		}
		if room -= bytes; i == maxPassFiles || i > 0 && room < 0 || !forSpace && bytes > s.room {
			return chosen[:i]
		}
	}
	return chosen
}
