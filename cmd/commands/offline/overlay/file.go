package overlay

import (
	"io"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// file implements vfs.File and vfs.Dir.
type file struct {
	*inode
	base vfs.File // nil for a new file
}

// extent is one write. Later ones cover earlier ones.
type extent struct {
	at   int64
	data []byte
}

// ReadAt implements vfs.File.
func (f *file) ReadAt(p []byte, at int64) (n int, err error) {
	if left := max(0, f.info.Size-at); left < int64(len(p)) {
		p, err = p[:left], io.EOF
	}
	stored := int(max(0, min(int64(len(p)), f.kept-at)))
	if stored > 0 {
		if n, err := f.base.ReadAt(p[:stored], at); n < stored {
			return n, err
		}
	}
	clear(p[stored:])
	for _, w := range f.writes {
		if from := max(at, w.at); from < min(at+int64(len(p)), w.at+int64(len(w.data))) {
			copy(p[from-at:], w.data[from-w.at:])
		}
	}
	return len(p), err
}

// WriteAt implements vfs.File.
func (f *file) WriteAt(p []byte, at int64) (int, error) { return f.WritevAt([][]byte{p}, at) }

// WritevAt implements vfs.File.
func (f *file) WritevAt(buffers [][]byte, at int64) (int, error) {
	data := slices.Concat(buffers...)
	f.writes = append(f.writes, extent{at, data})
	return len(data), f.Preallocate(at + int64(len(data)))
}

// Truncate implements vfs.File.
func (f *file) Truncate(size int64) error {
	f.info.Size, f.kept = size, min(f.kept, size)
	for i, w := range f.writes {
		f.writes[i].data = w.data[:max(0, min(int64(len(w.data)), size-w.at))]
	}
	return nil
}

// Preallocate implements vfs.File.
func (f *file) Preallocate(size int64) error {
	f.info.Size = max(f.info.Size, size)
	return nil
}

// Size implements vfs.File.
func (f *file) Size() (int64, error) { return f.info.Size, nil }

// Sync implements vfs.File.
func (f *file) Sync() error { return nil }

// WriteBack implements vfs.File.
func (f *file) WriteBack(int64, int64) error { return nil }

// Evict implements vfs.File.
func (f *file) Evict() {}

// Fd implements vfs.File.
func (f *file) Fd() (uintptr, bool) { return 0, false }

// Close implements vfs.File.
func (f *file) Close() error {
	if f.base == nil {
		return nil
	}
	return f.base.Close()
}
