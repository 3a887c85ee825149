package damage

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"math/rand/v2"
	"sync/atomic"
	"syscall"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Fault is a way in which a disk loses bytes.
type Fault string

// These are the faults of a Disk.
const (
	FlippedBit  Fault = "flipped-bit"
	ZeroedBlock Fault = "zeroed-block"
	Cut         Fault = "cut"
	Removed     Fault = "removed"
	ReadError   Fault = "read-error" // A sector fails until it is overwritten or its file is replaced.
)

// Faults lists all faults.
var Faults = []Fault{FlippedBit, ZeroedBlock, Cut, Removed, ReadError}

const (
	sectorBytes = 512
	blockBytes  = 4096
)

// Disk is a file system in memory that can have one bad sector. It has no page cache, so the next read sees
// a fault, also through a file that is open already.
type Disk struct {
	*vfs.Mem
	bad atomic.Pointer[badSector]
}

// badSector is known by the random bytes that have replaced its content, and not by the name of its file. So
// it follows a rename, and ends with a write, after which the rest of the sector stays garbage.
type badSector struct {
	position int64
	content  []byte
}

// Apply causes a fault at a position of a file, and returns the range of the bytes that it has cost.
func (d *Disk) Apply(fault Fault, name string, position int64, random *rand.Rand) (from, to int64) {
	file, err := d.Mem.OpenReadWrite(name)
	must(err)
	defer file.Close()
	size, err := file.Size()
	must(err)
	switch fault {
	case FlippedBit:
		from, to, err = position, position+1, d.FlipBit(name, position, random.UintN(8))
	case ZeroedBlock:
		from = position - position%blockBytes
		to = min(from+blockBytes, size)
		_, err = file.WriteAt(make([]byte, to-from), from)
	case Cut:
		from, to, err = position, size, file.Truncate(position)
	case Removed:
		to = size
		Remove(d.Mem, name)
	case ReadError:
		from = position - position%sectorBytes
		to = min(from+sectorBytes, size)
		content := make([]byte, to-from)
		for i := range content {
			content[i] = byte(random.Uint32())
		}
		d.bad.Store(&badSector{from, content})
		_, err = file.WriteAt(content, from)
	}
	must(errors.Join(err, file.Sync()))
	return from, to
}

// Open implements vfs.FS.
func (d *Disk) Open(name string) (vfs.File, error) { return d.open(name, d.Mem.Open) }

// Create implements vfs.FS.
func (d *Disk) Create(name string) (vfs.File, error) { return d.open(name, d.Mem.Create) }

// OpenReadWrite implements vfs.FS.
func (d *Disk) OpenReadWrite(name string) (vfs.File, error) { return d.open(name, d.Mem.OpenReadWrite) }

// Lock implements vfs.FS.
func (d *Disk) Lock(name string) (vfs.File, error) { return d.open(name, d.Mem.Lock) }

func (d *Disk) open(name string, open func(string) (vfs.File, error)) (vfs.File, error) {
	file, err := open(name)
	if err != nil {
		return nil, err
	}
	return &diskFile{file, d, name}, nil
}

type diskFile struct {
	vfs.File
	disk *Disk
	name string
}

// Birth implements vfs.BirthOf.
func (f *diskFile) Birth() int64 { return vfs.BirthOf(f.File) }

// ReadAt returns the bytes before a bad sector together with the error, as os.File does.
func (f *diskFile) ReadAt(p []byte, offset int64) (int, error) {
	bad := f.disk.bad.Load()
	if bad == nil || offset+int64(len(p)) <= bad.position || offset >= bad.position+int64(len(bad.content)) {
		return f.File.ReadAt(p, offset)
	}
	content := make([]byte, len(bad.content))
	if _, err := f.File.ReadAt(content, bad.position); err != nil || !bytes.Equal(content, bad.content) {
		return f.File.ReadAt(p, offset)
	}
	n, err := f.File.ReadAt(p[:max(0, bad.position-offset)], offset)
	return n, cmp.Or[error](err, &fs.PathError{Op: "read", Path: f.name, Err: syscall.EIO})
}
