package janitor

import (
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Space publishes whether the disks of the data directory and of the WAL have enough free space. The janitor
// updates it, and any goroutine may read it.
type Space struct {
	fsys vfs.FS
	dir  string
	log  string // see WithLog
	last atomic.Pointer[view]
	// recent is the last answer of the file system about dir, whoever has asked.
	recent atomic.Pointer[vfs.Space]
	// allowance is the number of bytes that followers may still take; see RefusesBatch.
	allowance atomic.Int64
}

// view is what the last look has shown: the disk that lacks space, else that of the data directory.
type view struct {
	dir      string
	disk     vfs.Space
	low      bool
	walLacks bool  // the WAL has no space for its spare files
	reserve  int64 // Limits.LowBytes
	needed   int64 // free bytes from which on it is not low any more
}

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
func (s *Space) Low() bool { return s.last.Load().low }

// Scarce reports whether half of the space that Low keeps free is gone, or the WAL has no space for its spare
// files. Compactions and snapshot transfers stop then: the rest is for the metadata, for deletions and for
// the sorter. They could fill the disk between two checks of the janitor, so this asks the file system.
func (s *Space) Scarce() bool {
	v := s.last.Load()
	disk, err := s.ask()
	return v.walLacks || err == nil && disk.Free < v.reserve/2 // the janitor reports the error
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
	disk, err := s.ask()
	return err != nil || disk.Free-bytes >= s.Needed() // The janitor reports the error.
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
	if !v.low {
		return nil
	}
	return &ShortageError{Dir: v.dir, Free: v.disk.Free, Total: v.disk.Total, Needed: v.needed}
}

// ShortageError says that the disk is nearly full.
type ShortageError struct {
	Dir                 string
	Free, Total, Needed int64 // bytes
}

// Error implements error.
func (e *ShortageError) Error() string {
	const mega = 1e6 // as disks are sold, and as df -H shows them
	return fmt.Sprintf("the disk of %s is nearly full, so records are refused: %.0f MB of %.0f MB are free, "+
		"and it takes %.0f MB; delete topics or records, shorten retention, or add space",
		e.Dir, float64(e.Free)/mega, float64(e.Total)/mega, float64(e.Needed)/mega)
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
		if disk.Free < wanted {
			s.last.Store(&view{
				dir: s.log, disk: disk, low: true, walLacks: true, reserve: limits.LowBytes, needed: wanted,
			})
			return !before.low, nil
		}
		wanted = 0
	}
	disk, err := s.ask()
	if err != nil {
		return false, err
	}
	least := max(limits.LowBytes, wanted, minFreeBytes)
	now := &view{dir: s.dir, disk: disk, reserve: limits.LowBytes, needed: max(limits.EnoughBytes, least)}
	now.low = disk.Free < least || before.low && before.dir == s.dir && disk.Free < now.needed
	now.walLacks = disk.Free < wanted
	s.last.Store(now)
	return before.low != now.low, nil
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
