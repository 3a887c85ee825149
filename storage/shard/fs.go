package shard

import (
	"cmp"
	"math/bits"
	"path"
	"sync"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// User says for whom a file system is, which decides what its callers do when the disk stalls.
type User uint8

const (
	// Replicas are the logs of partitions and all actors of the whole node. Every call fails at a stall; a
	// replica recovers from that as from any failed write.
	Replicas User = iota
	// Storage are the actors of a shard, which could not recover from a failed write. Only reads fail.
	Storage
	// WAL waits for all calls. Its writes are not copied, although a caller that has left may reuse the
	// buffer: that happens only after a failure, and leaves a torn frame that was never acknowledged.
	WAL
)

// FS returns the file system through which a user reaches the disk. With a nil Condition that is fsys.
func (c *Condition) FS(fsys vfs.FS, user User) vfs.FS {
	if c == nil {
		return fsys
	}
	return view{c, fsys, user}
}

type view struct {
	condition *Condition
	fsys      vfs.FS
	user      User
}

// result runs a call with a result. undo, if not nil, frees a result whose caller has left.
func result[T any](v view, k kind, run func() (T, error), undo func(T)) (T, error) {
	var value, none T
	var err error
	next := &call{kind: k, patient: v.user == WAL || v.user == Storage && k != reading}
	next.run = func() { value, err = run() }
	if undo != nil {
		next.undo = func() {
			if err == nil {
				undo(value)
			}
		}
	}
	if refusal := v.condition.do(next); refusal != nil {
		return none, refusal
	}
	return value, err
}

func (v view) run(k kind, run func() error) error {
	_, err := result(v, k, func() (struct{}, error) { return struct{}{}, run() }, nil)
	return err
}

func (v view) open(k kind, name string, open func(string) (vfs.File, error)) (vfs.File, error) {
	opened, err := result(v, k, func() (vfs.File, error) {
		f, err := open(name)
		if vfs.IsNotExist(err) { // The files of a disk that is unmounted are not lost.
			err = cmp.Or(v.checkMounted(), err)
		}
		return f, err
	}, func(f vfs.File) { _ = f.Close() }) // It was never used.
	if err != nil {
		return nil, err
	}
	return &file{opened, v}, nil
}

// checkMounted fails a disk that has lost its identity. It runs inside a call.
func (v view) checkMounted() error {
	if !v.condition.identified.Load() {
		return nil
	}
	err := datadir.CheckMounted(v.fsys, v.condition.disk)
	if err == nil {
		return nil
	}
	v.condition.Fail(err)
	return notReadError{err}
}

// Unwrap lets package vfs see which file system this is.
func (v view) Unwrap() vfs.FS { return v.fsys }

func (v view) Open(name string) (vfs.File, error) { return v.open(reading, name, v.fsys.Open) }

// Create makes no file in the mount point of a disk that has been unmounted.
func (v view) Create(name string) (vfs.File, error) {
	return v.open(naming, name, func(name string) (vfs.File, error) {
		if path.Dir(name) == v.condition.disk {
			if err := v.checkMounted(); err != nil {
				return nil, err
			}
		}
		return v.fsys.Create(name)
	})
}

func (v view) OpenReadWrite(name string) (vfs.File, error) {
	return v.open(reading, name, v.fsys.OpenReadWrite)
}

func (v view) Lock(name string) (vfs.File, error) { return v.open(naming, name, v.fsys.Lock) }

func (v view) Remove(name string) error {
	return v.run(naming, func() error { return v.fsys.Remove(name) })
}

func (v view) Rename(from, to string) error {
	return v.run(naming, func() error { return v.fsys.Rename(from, to) })
}

// MkdirAll makes no folder of a partition below the mount point of a disk that has been unmounted. So the
// calls for the files in such folders fail by themselves.
func (v view) MkdirAll(dir string) error {
	return v.run(naming, func() error {
		if err := v.checkMounted(); err != nil {
			return err
		}
		return v.fsys.MkdirAll(dir)
	})
}

func (v view) SyncDir(dir string) error {
	return v.run(writing, func() error { return v.fsys.SyncDir(dir) })
}

func (v view) List(dir string) ([]string, error) {
	return result(v, reading, func() ([]string, error) { return v.fsys.List(dir) }, nil)
}

func (v view) Stat(name string) (vfs.Info, error) {
	return result(v, reading, func() (vfs.Info, error) { return v.fsys.Stat(name) }, nil)
}

func (v view) Free(name string) (vfs.Space, error) {
	return result(v, reading, func() (vfs.Space, error) { return v.fsys.Free(name) }, nil)
}

func (v view) OpenDir(name string) (vfs.Dir, error) {
	opened, err := result(v, reading, func() (vfs.Dir, error) { return v.fsys.OpenDir(name) },
		func(d vfs.Dir) { _ = d.Close() }) // It was never used.
	if err != nil {
		return nil, err
	}
	return folder{opened, v}, nil
}

type folder struct {
	dir  vfs.Dir
	view view
}

func (f folder) Sync() error { return f.view.run(writing, f.dir.Sync) }

func (f folder) Close() error { return f.view.condition.close(f.dir.Close) }

// file reads and writes through buffers of its own, since a call may outlast its caller's use of a buffer.
type file struct {
	inner vfs.File
	view  view
}

// buffers has a pool for each power of two. From 4 KiB on such buffers are aligned, as direct reads need.
var buffers [23]sync.Pool

// borrow returns a buffer, and the function that gives it back.
func borrow(size int) ([]byte, func()) {
	class := max(bits.Len(uint(max(size, 1)-1)), 12)
	if class >= len(buffers) {
		return make([]byte, size), func() {}
	}
	buffer, _ := buffers[class].Get().(*[]byte)
	if buffer == nil {
		buffer = new(make([]byte, 1<<class))
	}
	return (*buffer)[:size], func() { buffers[class].Put(buffer) }
}

func (f *file) ReadAt(p []byte, offset int64) (int, error) {
	own, giveBack := borrow(len(p))
	n, err := result(f.view, reading, func() (int, error) { return f.inner.ReadAt(own, offset) }, nil)
	if copy(p, own[:n]); n > 0 || err == nil { // Otherwise the call may still be running.
		giveBack()
	}
	return n, err
}

func (f *file) WriteAt(p []byte, offset int64) (int, error) { return f.WritevAt([][]byte{p}, offset) }

func (f *file) WritevAt(parts [][]byte, offset int64) (int, error) {
	if f.view.user == WAL {
		return result(f.view, writing, func() (int, error) { return f.inner.WritevAt(parts, offset) }, nil)
	}
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	own, giveBack := borrow(size)
	own = own[:0]
	for _, part := range parts {
		own = append(own, part...)
	}
	return result(f.view, writing, func() (int, error) {
		defer giveBack()
		return f.inner.WriteAt(own, offset)
	}, nil)
}

func (f *file) Sync() error { return f.view.run(writing, f.inner.Sync) }

func (f *file) WriteBack(offset, length int64) error {
	return f.view.run(writing, func() error { return f.inner.WriteBack(offset, length) })
}

func (f *file) Truncate(size int64) error {
	return f.view.run(writing, func() error { return f.inner.Truncate(size) })
}

func (f *file) Preallocate(size int64) error {
	return f.view.run(writing, func() error { return f.inner.Preallocate(size) })
}

func (f *file) Size() (int64, error) { return result(f.view, reading, f.inner.Size, nil) }

func (f *file) Evict() {
	_ = f.Change(func(inner vfs.File) error { inner.Evict(); return nil }) // It is best effort.
}

func (f *file) Fd() (uintptr, bool) { return f.inner.Fd() }

func (f *file) Close() error { return f.view.condition.close(f.inner.Close) }

// Birth implements vfs.BirthOf.
func (f *file) Birth() int64 {
	birth, _ := result(f.view, reading, func() (int64, error) { return vfs.BirthOf(f.inner), nil }, nil)
	return birth // After an error it is 0, which stands for unknown.
}

// Rewriting implements vfs.RewritingOf.
func (f *file) Rewriting() vfs.Rewriting {
	ask := func() (vfs.Rewriting, error) { return vfs.RewritingOf(f.inner), nil }
	how, _ := result(f.view, reading, ask, nil)
	return how // After an error the next write fails.
}

// Unwrap gives package vfs the file for calls that never wait for the disk.
func (f *file) Unwrap() vfs.File { return f.inner }

// Change runs the other calls of package vfs.
func (f *file) Change(change func(vfs.File) error) error {
	return f.view.run(writing, func() error { return change(f.inner) })
}
