package bucket

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	partSuffix = ".part"
	copyBytes  = 1 << 20
	// createTries is how often a Put makes its folder, which a Remove takes away while it is empty.
	createTries = 8
	// lostAndFound is at the top of many file systems, and only root may look into it.
	lostAndFound = "lost+found"
)

// folder keeps each object as a file below root, which it never makes: a root that is missing is most often
// a volume that is not mounted, and objects must not land on the disk beneath it.
type folder struct {
	fs     vfs.FS
	root   string
	count  func(operation string, bytes int64, err error)
	marker atomic.Pointer[marker] // nil until RequireMarker is called
}

func newFolder(root string, options Options) *folder {
	if options.FS == nil {
		options.FS = vfs.OS()
	}
	return &folder{fs: options.FS, root: root, count: options.Count}
}

// do runs an operation with retries, and counts each attempt. work returns the bytes that it has moved.
func (f *folder) do(ctx context.Context, operation string, work func() (int64, error)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return withContextError(ctx, retry(ctx, transientFile, func() error {
		var moved int64
		err := f.checkRoot()
		if err == nil {
			moved, err = work()
		}
		if err != nil {
			moved = 0
		}
		f.count(operation, moved, err)
		return err
	}))
}

// transientFile reports whether an error of the file system may pass without an operator. Network file
// systems have many such errors (EIO, ESTALE, ETIMEDOUT), so the permanent ones are listed.
func transientFile(err error) bool {
	return !slices.ContainsFunc([]error{
		fs.ErrPermission, fs.ErrExist, vfs.ErrTooLarge, syscall.EROFS, syscall.ENOSPC, syscall.EDQUOT,
		syscall.EFBIG, syscall.ENOTDIR, syscall.EISDIR, syscall.ENAMETOOLONG, syscall.ELOOP,
	}, func(permanent error) bool { return errors.Is(err, permanent) })
}

func (*folder) rest() {}

func (f *folder) at(name string) string { return path.Join(f.root, name) }

func (f *folder) put(ctx context.Context, name string, body Body) (attempts int, err error) {
	err = f.do(ctx, operationPut, func() (int64, error) {
		attempts++
		return body.Bytes, f.guarded(func() error { return f.putOnce(ctx, name, body) })
	})
	return attempts, err
}

func (f *folder) putOnce(ctx context.Context, name string, body Body) error {
	if err := f.checkAbsent(name); err != nil {
		return err
	}
	temporary := name + "." + rand.Text()[:12] + partSuffix
	err := f.write(ctx, temporary, body)
	if err == nil {
		err = f.checkMarker() // The volume may have gone just before the file was created.
	}
	if err == nil {
		err = f.publish(temporary, name)
	}
	if err != nil {
		_ = f.unlink(temporary) // what stays is in listings, and is removed from there
		return err
	}
	return f.syncAbove(name)
}

// checkAbsent returns nil if there is no object of that name.
func (f *folder) checkAbsent(name string) error {
	_, err := f.fs.Stat(f.at(name))
	switch {
	case vfs.IsNotExist(err):
		return nil
	case err != nil:
		return err
	}
	// Its writer may have died before the name was durable, and our caller is about to rely on it.
	if err := f.syncAbove(name); err != nil {
		return err
	}
	return ErrExists
}

func (f *folder) write(ctx context.Context, name string, body Body) error {
	file, err := f.create(name)
	if err != nil {
		return err
	}
	if err = copyBody(ctx, file, body); err == nil {
		err = file.Sync()
	}
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	return err
}

func (f *folder) create(name string) (file vfs.File, err error) {
	for range createTries {
		if err = f.fs.MkdirAll(f.at(path.Dir(name))); err == nil {
			file, err = f.fs.Create(f.at(name))
		}
		if !vfs.IsNotExist(err) && !vfs.IsExist(err) {
			break
		}
		if err := f.checkMarker(); err != nil { // The directory may have gone with the volume.
			return nil, err
		}
	}
	return file, err
}

func copyBody(ctx context.Context, file vfs.File, body Body) error {
	sum, buffer := md5.New(), make([]byte, min(body.Bytes, copyBytes))
	for at := int64(0); at < body.Bytes; at += copyBytes {
		if err := ctx.Err(); err != nil {
			return err
		}
		chunk := buffer[:min(copyBytes, body.Bytes-at)]
		if n, err := body.ReadAt(chunk, at); n < len(chunk) {
			return permanentError{fmt.Errorf("read what is to be stored: %w", err)}
		}
		sum.Write(chunk)
		if _, err := file.WriteAt(chunk, at); err != nil {
			return err
		}
		if err := file.WriteBack(at, int64(len(chunk))); err != nil {
			return err
		}
	}
	if [md5.Size]byte(sum.Sum(nil)) != body.MD5 {
		return permanentError{errors.New(wordsDigest)}
	}
	return nil
}

// publish renames temporary to name unless name exists. A rename overwrites, so the check and the rename
// happen under a file lock. The lock file is removed only once the object exists. Before that, a second
// writer that has it open and a third that creates it anew would both get a lock.
func (f *folder) publish(temporary, name string) error {
	lockName := f.at(name + ".lock" + partSuffix)
	lock, err := f.fs.Lock(lockName)
	switch {
	case err == nil:
		defer lock.Close()
	case errors.Is(err, vfs.ErrLocked):
		return errConflict
	case !errors.Is(err, syscall.ENOLCK) && !errors.Is(err, errors.ErrUnsupported):
		return err
	} // on a file system without locks the look has to do
	if err = f.checkAbsent(name); err == nil {
		err = f.fs.Rename(f.at(temporary), f.at(name))
	}
	if err == nil || errors.Is(err, ErrExists) {
		_ = f.fs.Remove(lockName) // what stays is in listings, and is removed from there
	}
	return err
}

// syncAbove makes a name durable, and those of the folders that lead to it.
func (f *folder) syncAbove(name string) error {
	for name != "." {
		name = path.Dir(name)
		if err := f.fs.SyncDir(f.at(name)); errors.Is(err, syscall.EIO) {
			return permanentError{err} // A second fsync may succeed although the name is lost.
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (f *folder) readAt(ctx context.Context, name string, into []byte, offset int64) error {
	return f.do(ctx, operationGet, func() (int64, error) {
		file, err := f.fs.Open(f.at(name))
		if err != nil {
			return 0, f.missing(name, err)
		}
		defer file.Close()
		n, err := file.ReadAt(into, offset)
		switch {
		case n == len(into):
			return int64(n), nil
		case errors.Is(err, io.EOF):
			return 0, errShort(offset + int64(len(into)))
		}
		return 0, err
	})
}

func (f *folder) read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	err = f.do(ctx, operationGet, func() (int64, error) {
		data, err = vfs.ReadFile(f.fs, f.at(name), limit)
		return int64(len(data)), f.missing(name, err)
	})
	return data, err
}

func (f *folder) missing(name string, err error) error {
	if absent(err) {
		return cmp.Or(f.checkAbsence(path.Dir(name)), ErrMissing)
	}
	return err
}

// absent reports whether err says that a name is not there; a file may be where its folder would be.
func absent(err error) bool { return vfs.IsNotExist(err) || errors.Is(err, syscall.ENOTDIR) }

func (f *folder) remove(ctx context.Context, name string) error {
	return f.do(ctx, operationDelete, func() (int64, error) {
		return 0, f.guarded(func() error { return f.unlink(name) })
	})
}

// unlink removes a file durably, and the folders that this leaves empty.
func (f *folder) unlink(name string) error {
	if err := f.fs.Remove(f.at(name)); err != nil && !absent(err) {
		return err
	}
	dir := path.Dir(name)
	if err := f.fs.SyncDir(f.at(dir)); err != nil && !absent(err) {
		return err
	}
	for ; dir != "."; dir = path.Dir(dir) {
		if info, err := f.fs.Stat(f.at(dir)); err != nil || !info.IsDir || f.fs.Remove(f.at(dir)) != nil {
			break // it is not empty; and an empty one that stays is in no listing
		}
	}
	return nil
}

func (f *folder) list(ctx context.Context, dir string) (objects []Object, err error) {
	err = f.do(ctx, operationList, func() (int64, error) {
		objects = nil
		return 0, f.walk(ctx, dir, func(object Object) error {
			if objects = append(objects, object); len(objects) > maxListed {
				return errTooMany
			}
			return nil
		})
	})
	return objects, err
}

var errFound = errors.New("an object was found") // ends a walk

func (f *folder) folders(ctx context.Context, dir string) (names []string, err error) {
	err = f.do(ctx, operationList, func() (int64, error) {
		names = nil
		entries, err := f.entries(dir)
		for _, entry := range entries {
			err := f.walk(ctx, path.Join(dir, entry), func(Object) error { return errFound })
			if errors.Is(err, errFound) {
				names = append(names, entry)
			} else if err != nil {
				return 0, err
			}
		}
		return 0, err
	})
	return names, err
}

// walk calls fn for the files below dir until fn returns an error. What is removed meanwhile is left out.
func (f *folder) walk(ctx context.Context, dir string, fn func(Object) error) error {
	entries, err := f.entries(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := path.Join(dir, entry)
		info, err := f.fs.Stat(f.at(name))
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case absent(err):
			err = f.checkAbsence(dir)
		case err != nil:
		case info.IsDir:
			err = f.walk(ctx, name, fn)
		default:
			err = fn(Object{Name: name, Bytes: info.Size})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// entries returns the names in dir, and none if that is no folder.
func (f *folder) entries(dir string) ([]string, error) {
	if dir == lostAndFound {
		return nil, nil
	}
	names, err := f.fs.List(f.at(dir))
	if absent(err) || err == nil && len(names) == 0 {
		return nil, f.checkAbsence(dir)
	}
	return names, err
}
