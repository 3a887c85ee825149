package janitor

import (
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Space publishes whether the disks of the data directory and of the WAL have enough free space, in bytes and
// in inodes (inodes.go). The janitor updates it, and any goroutine may read it.
type Space struct {
	fsys vfs.FS
	dir  string
	log  string // see WithLog
	last atomic.Pointer[view]
	// recent is the last answer of the file system about dir, whoever has asked.
	recent atomic.Pointer[vfs.Space]
	// allowance is the number of bytes that followers may still take; see RefusesBatch.
	allowance atomic.Int64
	// unchecked is the number of files that may be created before the file system is asked again; see Guard.
	unchecked atomic.Int64
}

// view is what the last look has shown: the disk that lacks space, else that of the data directory.
type view struct {
	dir                     string
	disk                    vfs.Space
	lacksBytes, lacksInodes bool
	walLacks                bool  // the WAL has no space for its spare files
	reserve                 int64 // Limits.LowBytes
	needed                  int64 // free bytes from which on it is not low any more
}

func (v *view) low() bool { return v.lacksBytes || v.lacksInodes }

// NewSpace returns the space of a directory. It counts as having space until the janitor has looked.
func NewSpace(fsys vfs.FS, dir string) *Space {
	s := &Space{fsys: fsys, dir: dir}
	s.last.Store(&view{dir: dir})
	return s
}

// WithLog says that the write-ahead log has a folder elsewhere, maybe on another disk; "" changes nothing.
// The log keeps a reserve of its own there, so it only needs space for its next file, and only when it asks.
func (s *Space) WithLog(dir string) *Space {
	s.log = dir
	return s
}

// Low reports whether new data must be refused. It stays true until there is clearly more space than when it
// became true.
func (s *Space) Low() bool { return s.last.Load().low() }

// Scarce reports whether half of the space that Low keeps free is gone, or the WAL has no space for its spare
// files. Compactions and snapshot transfers stop then: the rest is for the metadata, for deletions and for
// the sorter. They could fill the disk between two checks of the janitor, so this asks the file system.
func (s *Space) Scarce() bool {
	v := s.last.Load()
	disk, err := s.ask() // The janitor reports the error.
	return v.walLacks || err == nil && (disk.Free < v.reserve/2 || !disk.HasInodes(inodeReserve(disk)/2))
}

// RefusesBatch reports whether a follower must not take a batch of that size, because space is Scarce. It
// costs no system call unless space is Low. That is early enough, since the janitor looks whenever the WAL
// starts a file.
//
// The first batches are still taken. If all disks fill up together, the leaders can so commit what they have
// accepted, and the deletions behind it.
func (s *Space) RefusesBatch(bytes int) bool {
	return s.Low() && s.Scarce() && s.allowance.Add(-int64(bytes)) < 0
}

// allowanceShare is the part of a WAL file, as a divisor, that followers may fill while space is Scarce.
const allowanceShare = 4

// Fits reports whether so many more bytes can be written without making space Low. It asks the file system.
func (s *Space) Fits(bytes int64) bool {
	disk, err := s.ask() // The janitor reports the error.
	return err != nil || disk.Free-bytes >= s.Unusable(disk)
}

// Unusable returns the free bytes of disk that new replicas must leave alone. That is more than all of them
// if the disk is short of inodes.
func (s *Space) Unusable(disk vfs.Space) int64 {
	if !disk.HasInodes(neededInodes(disk)) {
		return disk.Free + s.Needed()
	}
	return s.Needed()
}

// Recent returns the newest space that is known. That includes what a copy of a replica has just written,
// since it asks before each chunk.
func (s *Space) Recent() vfs.Space {
	if disk := s.recent.Load(); disk != nil {
		return *disk
	}
	return vfs.Space{}
}

func (s *Space) ask() (vfs.Space, error) {
	disk, err := s.fsys.Free(s.dir)
	if err == nil {
		s.recent.Store(&disk)
		s.unchecked.Store(uncheckedFiles(disk))
	}
	return disk, err
}

// Free returns the free bytes as of the last look.
func (s *Space) Free() int64 { return s.last.Load().disk.Free }

// Total returns the size of the file system in bytes as of the last look.
func (s *Space) Total() int64 { return s.last.Load().disk.Total }

// Last returns what the last look has shown.
func (s *Space) Last() vfs.Space { return s.last.Load().disk }

// Used returns the bytes in use on the file system as of the last look, as df counts them. That is less than
// Total minus Free if the file system reserves blocks for a privileged user.
func (s *Space) Used() int64 {
	disk := s.last.Load().disk
	return disk.Total - disk.Reserved - disk.Free
}

// Describe returns the path of the data directory and its space now. It asks the file system.
func (s *Space) Describe() (path string, space vfs.Space, err error) {
	space, err = s.ask()
	return s.dir, space, err
}

// Reserve returns the free bytes below which Low begins.
func (s *Space) Reserve() int64 { return max(s.last.Load().reserve, minFreeBytes) }

// Needed returns how many bytes have to be free for Low to end, as of the last look.
func (s *Space) Needed() int64 { return s.last.Load().needed }

// Shortage returns an error that says how much space there is and how much is needed, or nil if new data is
// taken.
func (s *Space) Shortage() error {
	v := s.last.Load()
	if !v.low() {
		return nil
	}
	shortage := &ShortageError{Dir: v.dir, Free: v.disk.Free, Total: v.disk.Total}
	if v.lacksBytes {
		shortage.Needed = v.needed
	}
	if v.lacksInodes {
		shortage.FreeInodes, shortage.TotalInodes = v.disk.FreeInodes, v.disk.TotalInodes
		shortage.NeededInodes = neededInodes(v.disk)
	}
	return shortage
}

// ShortageError says that the disk is nearly full.
type ShortageError struct {
	Dir                 string
	Free, Total, Needed int64 // bytes; Needed is 0 if only inodes are short

	FreeInodes, TotalInodes, NeededInodes int64 // all 0 if only bytes are short
}

// Error implements error.
func (e *ShortageError) Error() string {
	const mega = 1e6 // as disks are sold, and as df -H shows them
	var figures string
	if e.Needed > 0 {
		figures = fmt.Sprintf("%.0f MB of %.0f MB are free, and it takes %.0f MB; ",
			float64(e.Free)/mega, float64(e.Total)/mega, float64(e.Needed)/mega)
	}
	advice := "delete topics or records, shorten retention, or add space"
	if e.NeededInodes > 0 {
		figures += fmt.Sprintf("%d of %d inodes are free, and records are taken again at %d; ",
			e.FreeInodes, e.TotalInodes, e.NeededInodes)
		advice = "delete topics with many partitions or segments, or enlarge the file system"
	}
	return fmt.Sprintf("the disk of %s is nearly full, so records are refused: %s%s", e.Dir, figures, advice)
}

// look asks the file system and reports whether Low changed. wanted is the space that the log lacks for
// its spare files; 0 if it has them.
func (s *Space) look(limits Limits, wanted int64) (changed bool, err error) {
	before := s.last.Load()
	if s.log != "" {
		disk, err := s.fsys.Free(s.log)
		if err != nil {
			return false, err
		}
		now := before.next(s.log, disk, wanted, wanted)
		if now.reserve, now.walLacks = limits.LowBytes, now.lacksBytes; now.low() {
			s.last.Store(now)
			return !before.low(), nil
		}
		wanted = 0
	}
	disk, err := s.ask()
	if err != nil {
		return false, err
	}
	least := max(limits.LowBytes, wanted, minFreeBytes)
	now := before.next(s.dir, disk, least, max(limits.EnoughBytes, least))
	now.reserve, now.walLacks = limits.LowBytes, disk.Free < wanted
	s.last.Store(now)
	return before.low() != now.low(), nil
}

// next returns the view of a disk that follows v. A shortage of bytes begins below least and ends at needed.
func (v *view) next(dir string, disk vfs.Space, least, needed int64) *view {
	leastInodes := inodeReserve(disk)
	if v.dir == dir && v.lacksBytes {
		least = needed
	}
	if v.dir == dir && v.lacksInodes {
		leastInodes = neededInodes(disk)
	}
	return &view{
		dir: dir, disk: disk, needed: needed,
		lacksBytes: disk.Free < least, lacksInodes: !disk.HasInodes(leastInodes),
	}
}

// minFreeBytes is what has to be free whatever the limits say: below it hardly any write succeeds.
const minFreeBytes = 1 << 20

// Limits are the thresholds of free disk space. The gap between them is a hysteresis, so that a nearly full
// disk does not make producers stop and go.
type Limits struct {
	LowBytes    int64 // below it new data is refused; 0: only when there is none
	EnoughBytes int64 // from here on it is accepted again
}

// LimitsFor returns limits whose upper one is a quarter above the lower one.
func LimitsFor(low int64) Limits { return Limits{LowBytes: low, EnoughBytes: low + low/4} }
