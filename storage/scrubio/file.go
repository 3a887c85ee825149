package scrubio

import (
	"errors"
	"io"
	"syscall"
	"unsafe"

	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// alignment of the position, the length and the memory of a direct read. It suits all usual devices.
	alignment = 4096
	// bufferBytes bounds one read, for which the writers of the file and of the disk may have to wait.
	bufferBytes = 256<<10 + alignment
)

// file takes reads of any position and length.
type file struct {
	vfs.File
	disk   *Disk
	direct bool
}

// ReadAt implements vfs.File.
func (f *file) ReadAt(p []byte, position int64) (done int, err error) {
	fd, hasFd := f.Fd()
	if f.direct {
		if done, err = f.readDirect(p, position); errors.Is(err, syscall.EINVAL) { // It needs larger blocks.
			f.direct = false
			setDirect(fd, false)
		}
	}
	if !f.direct {
		if hasFd {
			dropPages(fd, position, len(p))
			defer dropPages(fd, position, len(p))
		}
		done, err = f.File.ReadAt(p, position)
	}
	f.disk.Bytes += int64(done)
	return done, err
}

func (f *file) readDirect(p []byte, position int64) (done int, err error) {
	buffer := f.disk.alignedBuffer()
	for done < len(p) && err == nil {
		at := position + int64(done)
		skip, n := int(at%alignment), 0
		length := min((skip+len(p)-done+alignment-1)&^(alignment-1), len(buffer))
		n, err = f.File.ReadAt(buffer[:length], at-int64(skip))
		done += copy(p[done:], buffer[min(skip, n):n])
		if n%alignment != 0 && errors.Is(err, syscall.EINVAL) {
			err = io.EOF // Package os has tried to continue at the end of the file, which is not aligned.
		}
	}
	if done == len(p) {
		return done, nil
	}
	return done, err
}

func (d *Disk) alignedBuffer() []byte {
	if d.buffer == nil {
		memory := make([]byte, bufferBytes+alignment)
		d.buffer = memory[-uintptr(unsafe.Pointer(&memory[0]))%alignment:][:bufferBytes]
	}
	return d.buffer
}
