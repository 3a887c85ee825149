package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A new log starts with files of Options.InitialFileBytes, and doubles their size as it is used, up to
// Options.FileBytes. The size is not stored: Open takes it from the files that it finds. So a crash during
// growth only leaves files of different sizes, which the reserve allows for (size.go).

// resumeGrowth continues with the size of the largest file that an earlier process left.
func (w *WAL) resumeGrowth() error {
	w.fileBytes = w.options.InitialFileBytes
	var names []string
	if w.current != nil {
		names = append(names, w.current.path)
	}
	for _, s := range w.spares {
		names = append(names, s.path)
	}
	for _, name := range names {
		info, err := w.dir.fsys.Stat(name)
		if err != nil {
			return fmt.Errorf("read the size of %s: %w", name, err)
		}
		w.fileBytes = min(max(w.fileBytes, alignUp(info.Size, pageSize)), w.options.FileBytes)
	}
	return nil
}

// maybeGrow doubles the size of new files until it reaches wantedFileBytes. It enlarges the spares at once,
// because the disk may be full by the time they are needed. A spare that finds no space keeps its size.
func (w *WAL) maybeGrow() error {
	if w.fileBytes == w.options.FileBytes || w.shrunk {
		return nil
	}
	wanted := w.wantedFileBytes()
	if wanted <= w.fileBytes || w.checkFreeSpace() != nil {
		return nil
	}
	for w.fileBytes < wanted {
		w.fileBytes = min(2*w.fileBytes, w.options.FileBytes)
	}
	w.measure()
	for i := range w.spares {
		s := &w.spares[i]
		if err := w.enlarge(s, 0); err != nil || s.size < w.usual {
			return err // Stopping here keeps the largest spares first.
		}
		if err := s.handle.Sync(); err != nil && !vfs.IsNoSpace(err) {
			return w.dir.checkSync(s.path, err)
		}
	}
	return nil
}

// wantedFileBytes returns the size that the next file should have at least. Everything in the current file
// may be state that the next head repeats, and a file of the reserve needs space for two heads. The next file
// also holds as much as all needed files together, so that frequent restarts do not leave many small files.
func (w *WAL) wantedFileBytes() int64 {
	return min(max(2*w.current.end, w.index.liveBytes()), w.options.FileBytes)
}
