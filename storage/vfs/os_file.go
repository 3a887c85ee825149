package vfs

import (
	"os"
	"syscall"

	"github.com/chronik-go/chronik/internal/liveness"
)

// osFile is an open file of the real file system.
type osFile struct {
	file *os.File
	raw  syscall.RawConn // guards the descriptor against a concurrent Close while we use it directly
}

// osOpen opens a file. os.OpenFile would take four more system calls to find out that the network poller does
// not accept regular files.
func osOpen(name string, flag int) (*osFile, error) {
	liveness.Advance()
	var fd int
	err := ignoreInterrupts(func() (err error) {
		fd, err = syscall.Open(name, flag|syscall.O_CLOEXEC, fileMode)
		return err
	})
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	file := os.NewFile(uintptr(fd), name)
	raw, err := file.SyscallConn()
	if err != nil {
		_ = file.Close() // opened and never used
		return nil, err
	}
	return &osFile{file: file, raw: raw}, nil
}

func (f *osFile) ReadAt(p []byte, offset int64) (int, error) {
	liveness.Advance()
	return f.file.ReadAt(p, offset)
}

func (f *osFile) WriteAt(p []byte, offset int64) (int, error) {
	liveness.Advance()
	return f.file.WriteAt(p, offset)
}

func (f *osFile) Close() error {
	liveness.Advance()
	return f.file.Close()
}

func (f *osFile) Truncate(size int64) error {
	liveness.Advance()
	return f.file.Truncate(size)
}

func (f *osFile) Fd() (uintptr, bool) { return f.file.Fd(), true }

func (f *osFile) Size() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f *osFile) control(use func(fd int)) error {
	liveness.Advance()
	return f.raw.Control(func(fd uintptr) { use(int(fd)) })
}

// fail gives the error of a direct system call the name of the file.
func (f *osFile) fail(op string, err error) error {
	if err == nil {
		return nil
	}
	return &os.PathError{Op: op, Path: f.file.Name(), Err: err}
}

// preallocateByWriting appends zeros up to size; existing data stays.
func (f *osFile) preallocateByWriting(size int64) error {
	at, err := f.Size()
	if err != nil {
		return err
	}
	zeros := make([]byte, min(max(size-at, 0), 1<<20))
	for at < size {
		n, err := f.WriteAt(zeros[:min(size-at, int64(len(zeros)))], at)
		if err != nil {
			return err
		}
		at += int64(n)
	}
	return nil
}
