package sim

import (
	"errors"
	"math/rand/v2"
	"path"
	"strings"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

var errOff = errors.New("the machine is off")

// disk is the simulated disk of one node. At a power loss, the seed decides whether each unsynced write is
// lost, torn or kept; see vfs.Mem.
type disk struct {
	mem     *vfs.Mem
	lie     func(name string) bool // files whose Sync does nothing; nil: none
	number  int                    // of the process that may use it
	slow    time.Duration          // mean time that the log waits for it; 0: none
	hung    bool                   // fsyncs do not end; only with options.hangs
	onSync  func()                 // is called at each fsync; may be nil
	until   int                    // operations until the power goes; 0: it does not
	gone    bool                   // it has: the node crashes after this turn
	fail    error                  // of the next write or sync; nil: none
	full    bool                   // there is no room
	foreign int64                  // bytes of other programs; with any, the disk has sharedDiskBytes
	faulted bool                   // a fault has hit this process, which may therefore shut down

	walWrites map[string]int64 // the position of the last write to each WAL, by its folder

	sized   []*sizedDisk    // all of data_dirs, with options.sized
	arrived map[string]bool // the partitions of which a replica has moved here or between those disks, if it is not nil
	further diskFault
	written func(name string) // is called for a write to the mount point of further
}

func newDisk() *disk { return &disk{mem: vfs.NewMem(), walWrites: map[string]int64{}} }

// begin hands the disk to a new process and fences off earlier ones.
func (d *disk) begin(now func() time.Time) {
	d.mem.SetClock(now) // Retention takes the time of the file for a segment without timestamps.
	for _, sized := range d.sized {
		if sized.mem != nil {
			sized.mem.SetClock(now)
		}
	}
	d.number++
	d.until, d.gone, d.fail, d.faulted = 0, false, nil, d.full
}

func (d *disk) crash(random *rand.Rand) {
	d.number++
	d.mem, d.onSync = d.mem.CrashClone(random), nil
	for _, sized := range d.sized {
		if sized.mem != nil {
			sized.mem = sized.mem.CrashClone(random)
		}
	}
}

func (d *disk) empty() { d.mem = vfs.NewMem() }

// view returns the file system for the current process.
func (d *disk) view() vfs.FS {
	number := d.number
	var below vfs.FS = sharedFS{d.mem, d}
	if d.sized != nil {
		below = sizedFS{d.files(), d}
	}
	if d.lie != nil {
		below = noSyncFS{below, d.lie}
	}
	return vfs.NewFaulty(below, func(op vfs.Op) error {
		if d.number != number || d.gone {
			return errOff
		}
		if err := d.further.inject(op, d.written); err != nil {
			return err
		}
		return d.inject(op)
	})
}

// inject returns the error to inject into an operation, or nil.
func (d *disk) inject(op vfs.Op) error {
	switch op.Kind {
	case vfs.OpRead, vfs.OpOpen, vfs.OpList, vfs.OpStat, vfs.OpFree:
		return nil
	}
	if op.Kind == vfs.OpWrite && (path.Ext(op.Name) == ".wal" || path.Ext(op.Name) == ".spare") {
		d.walWrites[path.Dir(op.Name)] = op.Offset // The active file was opened as a spare.
	}
	if op.Kind == vfs.OpSync && d.onSync != nil {
		d.onSync()
	}
	if d.until > 0 {
		if d.until--; d.until == 0 {
			d.gone = true
			return errOff
		}
	}
	if d.fail != nil && (op.Kind == vfs.OpWrite || op.Kind == vfs.OpSync) {
		err := d.fail
		d.fail = nil
		return err
	}
	if d.full && (op.Kind == vfs.OpPreallocate || op.Kind == vfs.OpCreate) {
		return syscall.ENOSPC
	}
	return nil
}

// maybeCrash crashes the node whose power has gone in the middle of a turn.
func (d *disk) maybeCrash(n *node) {
	if d.gone && n.process != nil {
		d.gone = false
		n.crash("the power goes in the middle of a write")
		n.restart(n.world.scheduler.between(0, 5*time.Second))
	}
}

// sharedDiskBytes is the size of a disk that other programs use too.
const sharedDiskBytes = 1 << 30

// used returns how many bytes of the disk are in use.
func (d *disk) used() int64 {
	space, _ := d.mem.Free("/") // it cannot fail
	return space.Total - space.Free + d.foreign
}

// sharedFS is a file system whose free space reflects disk.foreign.
type sharedFS struct {
	*vfs.Mem
	disk *disk
}

func (f sharedFS) Free(dir string) (vfs.Space, error) {
	if f.disk.foreign == 0 {
		return f.Mem.Free(dir)
	}
	return vfs.Space{Total: sharedDiskBytes, Free: max(sharedDiskBytes-f.disk.used(), 0)}, nil
}

// noSyncFS is a file system that ignores fsync for the files that lies selects.
type noSyncFS struct {
	vfs.FS
	lies func(name string) bool
}

func (f noSyncFS) Create(name string) (vfs.File, error) {
	file, err := f.FS.Create(name)
	return f.unsynced(name, file, err)
}

func (f noSyncFS) OpenReadWrite(name string) (vfs.File, error) {
	file, err := f.FS.OpenReadWrite(name)
	return f.unsynced(name, file, err)
}

func (f noSyncFS) unsynced(name string, file vfs.File, err error) (vfs.File, error) {
	if err != nil || !f.lies(name) {
		return file, err
	}
	return unsyncedFile{file}, nil
}

type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }

// inLog reports whether a file is of the write-ahead log.
func inLog(name string) bool { return strings.HasPrefix(name, "/data/wal/") }
