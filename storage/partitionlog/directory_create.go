package partitionlog

import "path"

// ensureDirectory creates the directory and the partition.metadata of a new log before its first file or its
// first flush. Open leaves that out, because a topic may have thousands of partitions that wait for it.
//
// Nothing depends on the directory until then. Without a State the write-ahead log has all entries of the
// replica, and a State is issued only after a flush has made the directory durable. So a log that has a State
// and no directory has lost data, even if it was empty.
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
	if err := f.fill(f.fs.Create, f.path(nameMetadata), f.metadata, false); err != nil {
		return err
	}
	f.named.Add(1)
	f.made = f.handles.parents.add(path.Dir(f.dir))
	f.absent.Store(false)
	return nil
}
