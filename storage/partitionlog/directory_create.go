package partitionlog

import (
	"path"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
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

// syncNames makes the names in the directory durable, and the first time the directory's own. A sync that
// has failed is not repeated: the next would succeed without having written anything.
func (f *files) syncNames() error {
	f.naming.Lock()
	defer f.naming.Unlock()
	if f.namingFailed != nil {
		return f.namingFailed
	}
	named := f.named.Load()
	if named != f.namesSynced.Load() {
		if err := f.fs.SyncDir(f.dir); err != nil {
			if !vfs.IsNoDescriptor(err) { // else it has not begun
				f.namingFailed = err
			}
			return err
		}
		f.namesSynced.Store(named)
	}
	return f.handles.parents.sync(f.fs, path.Dir(f.dir), f.made)
}

// parentNames counts, for each parent directory, the partition directories that were created in it and those
// whose entry is durable. A topic may have thousands of partitions, and one fsync of the parent covers all
// that existed when it began.
type parentNames struct {
	mu liveness.Mutex // held while the names are made durable
	of map[string]*madeNames
}

type madeNames struct{ made, durable uint64 }

// add counts a directory that exists, and returns its number.
func (p *parentNames) add(parent string) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.of == nil {
		p.of = map[string]*madeNames{}
	}
	if p.of[parent] == nil {
		p.of[parent] = &madeNames{}
	}
	p.of[parent].made++
	return p.of[parent].made
}

// sync makes the name of the directory with a number durable if it is not.
func (p *parentNames) sync(fs vfs.FS, parent string, number uint64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	names := p.of[parent]
	if names.durable >= number {
		return nil
	}
	if err := fs.SyncDir(parent); err != nil {
		return err
	}
	names.durable = names.made
	return nil
}
