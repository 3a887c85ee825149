package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A new log starts with files of Options.InitialFileBytes, and doubles their size as it is used, up to
// Options.FileBytes. The size is not stored: Open takes it from the files that it finds. So a crash during
// growth only leaves files of different sizes, which the reserve allows for (size.go).

// resumeGrowth continues with the size of the largest file that an earlier process left. newest may be nil.
func (p *sparePool) resumeGrowth(newest *file) error {
	var names []string
	if newest != nil {
		names = append(names, newest.path)
	}
	for _, s := range p.files {
		names = append(names, s.path)
	}
	for _, name := range names {
		info, err := p.dir.fsys.Stat(name)
		if err != nil {
			return fmt.Errorf("read the size of %s: %w", name, err)
		}
		p.fileBytes = min(max(p.fileBytes, alignUp(info.Size, pageSize)), p.fullBytes)
	}
	return nil
}

// maybeGrow lets new files grow to the size that the next one should have at least. Everything in the current
// file may be state that the next head repeats, and a file of the reserve needs space for two heads. The next
// file also holds as much as all needed files together, so that frequent restarts do not leave many small
// files.
func (w *WAL) maybeGrow() error {
	if w.spares.fileBytes == w.options.FileBytes || w.spares.shrunk {
		return nil
	}
	wanted := min(max(2*w.current.end, w.index.liveBytes()), w.options.FileBytes)
	if wanted <= w.spares.fileBytes || w.spares.checkFreeSpace() != nil {
		return nil
	}
	return w.spares.growTo(wanted, w.index.headBytes())
}

// growTo doubles the size of new files until it reaches wanted. It enlarges the spares at once, because the
// disk may be full by the time they are needed. A spare that finds no space keeps its size.
func (p *sparePool) growTo(wanted, head int64) error {
	for p.fileBytes < wanted {
		p.fileBytes = min(2*p.fileBytes, p.fullBytes)
	}
	p.measure(head)
	for i := range p.files {
		s := &p.files[i]
		if err := p.enlarge(s, 0); err != nil || s.size < p.usual {
			return err // Stopping here keeps the largest spares first.
		}
		if err := s.handle.Sync(); err != nil && !vfs.IsNoSpace(err) {
			return p.dir.checkSync(s.path, err)
		}
	}
	return nil
}
