package partitionlog

import (
	"path"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// ensureDirectory creates the directory and the partition.metadata of a log before its first file. Open and
// checkpoints leave that out, because a topic may have thousands of partitions whose batches are all in the
// shared log.
//
// A State says whether the directory was durable when it was issued. If so, a missing directory is lost data.
//
// It returns ErrClosed for a closed log, whose partition may have been deleted.
func (f *files) ensureDirectory() error {
	if !f.absent.Load() {
		return nil
	}
	f.naming.Lock()
	defer f.naming.Unlock()
	if !f.absent.Load() {
		return nil
	}
	if err := f.whileOwner(func() error { return f.fs.MkdirAll(f.dir) }); err != nil {
		return err
	}
	if err := f.fill(f.fs.Create, f.path(format.NameMetadata), f.metadata, false); err != nil {
		return err
	}
	f.named.Add(1)
	f.made = f.handles.parents.add(path.Dir(f.dir))
	f.absent.Store(false)
	return nil
}
