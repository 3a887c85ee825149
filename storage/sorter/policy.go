package sorter

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/storage/sharedlog"
)

const (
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
	// preloaded keeps a file whose sorting fails again and again from being read each time.
	preloaded bool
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
	onDemand   bool          // fragmented batches are not sorted by age
	everything bool          // the WAL has a disk of its own
	low        bool          // the disk is nearly full
	free       int64
	reserve    int64 // free bytes below which the disk is nearly full
	needed     int64 // free bytes at which that ends
	room       int64 // see sorter.room
	records    int64 // bytes of all live records of the node
	overhead   int64 // the dead bytes and the indexes of all kept files
	maxRuns    int   // see Config.maxRuns
	passBytes  int64 // see Config.passBytes
}

// choice is a file of a pass.
type choice struct {
	*keptFile
	onlyFragmented bool
}

// bytes returns how much the pass copies.
func (c choice) bytes() int64 {
	if c.onlyFragmented {
		return c.Fragmented
	}
	return c.Live
}

// plan describes a pass.
type plan struct {
	files      []choice
	urgent     bool  // it is not throttled
	forSpace   bool  // it may use the reserve
	cacheBytes int64 // how much it may preload; with 0 it leaves the page cache alone
}

// choose returns the files of the next pass, out of files in the order of their age. The first of these rules
// that selects any file applies:
//
//	condition                                   files                                      throttled
//	the WAL has a disk of its own               all                                        no
//	the disk is nearly full                     see reclaimable, the emptiest first        no
//	overhead exceeds a quarter of the records   a fifth dead, the emptiest first           no
//	the runs exceed three quarters of maxRuns   the oldest                                 no
//	otherwise                                   see due                                    yes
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
		return plan{files: s.limit(emptiest(s.reclaimable(files)), true), urgent: true, forSpace: true}
	case total.dead+total.indexes > max(s.records, total.size-total.dead)/4:
		chosen = emptiest(where(files, func(f *keptFile) bool {
			// Little is wasted by copying a nearly dead file too early.
			return s.sparseFor(f, min(settleTime, s.after)) || f.Live <= f.Size/8
		}))
	}
	forSpace := len(chosen) > 0 && !s.everything
	if len(chosen) == 0 && total.runs > s.maxRuns/4*3 {
		chosen = where(files, func(*keptFile) bool { return true })
	}
	if len(chosen) > 0 {
		return plan{files: s.limit(chosen, forSpace), urgent: true, forSpace: forSpace}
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

// due returns the throttled work whose time has come: the oldest files as far as the runs exceed half of
// maxRuns, damaged files, and after Config.After the files that are a quarter dead. If that delay is set, it
// also applies to fragmented batches.
func (s *situation) due(files []*keptFile) (chosen []choice) {
	excess := totalsOf(files).runs - s.maxRuns/2
	for _, f := range files {
		switch {
		case excess > 0 || f.Damaged || f.dead() >= f.Size/4 && s.sparseFor(f, s.after):
			chosen = append(chosen, choice{f, false})
		case !s.onDemand && f.Fragmented > 0 && s.now.Sub(f.seen) >= s.after:
			chosen = append(chosen, choice{f, true})
		}
		excess -= f.Runs
	}
	return chosen
}

// aged returns the files that are due. So that a partition is not written once for each file, it adds those
// that are next: the oldest if the runs are too many, and else fragmented batches of half the age.
func (s *situation) aged(files []*keptFile) []choice {
	chosen := s.due(files)
	if chosen = chosen[:min(len(chosen), maxPassFiles)]; len(chosen) == 0 {
		return nil
	}
	manyRuns := totalsOf(files).runs > s.maxRuns/2
	for _, f := range files {
		switch {
		case len(chosen) == maxPassFiles:
			return chosen
		case !manyRuns && (s.onDemand || f.Fragmented == 0 || s.now.Sub(f.seen) < s.after/2):
		case !slices.ContainsFunc(chosen, func(c choice) bool { return c.keptFile == f }):
			chosen = append(chosen, choice{f, !manyRuns})
		}
	}
	return chosen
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
// and a tenth of the records. Each partition costs a pass the same fsyncs however little it gets, so a pass
// may be larger while it stays within 0.3 of the records together with the overhead. It is never above
// passBytes.
//
// A pass for space keeps at least one file. On a full disk it may use half of the reserve, so that the
// followers go on.
func (s *situation) limit(chosen []choice, forSpace bool) []choice {
	room := min(s.free/2, s.room)
	if s.low && forSpace {
		room = min(s.free/2, s.free-s.reserve/2)
	}
	if !s.everything {
		room = min(room, max(s.records/10, s.records/10*3-s.overhead), s.passBytes)
	}
	for i, c := range chosen {
		bytes := c.bytes()
		if room -= bytes; i == maxPassFiles || i > 0 && room < 0 || !forSpace && bytes > s.room {
			return chosen[:i]
		}
	}
	return chosen
}
