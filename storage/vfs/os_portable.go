//go:build unix && !linux

package vfs

import "golang.org/x/sys/unix"

// WritevAt implements File with one write per buffer.
func (f *osFile) WritevAt(buffers [][]byte, offset int64) (int, error) {
	written := 0
	for _, buffer := range buffers {
		n, err := f.WriteAt(buffer, offset+int64(written))
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// Sync implements File; on systems without a cheaper call it also syncs the time stamps.
func (f *osFile) Sync() error { return f.file.Sync() }

// WriteBack implements File; there is no portable way.
func (f *osFile) WriteBack(int64, int64) error { return nil }

// Preallocate implements File by writing zeros.
func (f *osFile) Preallocate(size int64) error { return f.preallocateByWriting(size) }

// Evict implements File; there is no portable way.
func (f *osFile) Evict() {}

// Only Linux uses sendfile, so no socket refers to cached pages here.

func evictsPages(uintptr) bool      { return false }
func pageInUse(uintptr, int64) bool { return false }

// isServed is false, since the types of file systems have no fixed numbers here.
func isServed(*unix.Statfs_t) bool { return false }

// blockBytes returns the unit of the counts of blocks.
func blockBytes(stat *unix.Statfs_t) int64 { return int64(stat.Bsize) }
