package wal

import (
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Shrinking the spares frees bytes for more files, but no inodes. So where inodes are limited, the log holds
// some in empty files, and renames one when a new spare cannot be created. No other program can take an inode
// in between.

const (
	inodeSuffix = ".inode"
	// reserveInodes is enough for the spares of a full disk.
	reserveInodes = shrunkSpares
)

// inodeReserve counts the empty files, which are numbered from 1 on.
type inodeReserve struct{ held, wanted uint64 }

func (d *directory) inodePath(number uint64) string {
	return path.Join(d.path, fileName(number, inodeSuffix))
}

// open takes over the files of earlier processes.
func (r *inodeReserve) open(dir *directory) {
	if space, err := dir.fsys.Free(dir.path); err != nil || space.TotalInodes == 0 {
		return // The janitor reports the error.
	}
	for r.wanted = reserveInodes; r.held < r.wanted; r.held++ {
		if _, err := dir.fsys.Stat(dir.inodePath(r.held + 1)); err != nil {
			return
		}
	}
}

// refill creates the missing files as far as it can. Their names need not be durable.
func (r *inodeReserve) refill(dir *directory) {
	for ; r.held < r.wanted; r.held++ {
		file, err := dir.fsys.Create(dir.inodePath(r.held + 1))
		if err != nil {
			return
		}
		_ = file.Close() // Nothing was written.
	}
}

// create creates a file, with an inode of the reserve if the disk has none.
func (r *inodeReserve) create(dir *directory, name string) (vfs.File, error) {
	file, err := dir.fsys.Create(name)
	if !vfs.IsNoSpace(err) || vfs.IsNoDescriptor(err) || r.held == 0 {
		return file, err
	}
	if r.held--; dir.fsys.Rename(dir.inodePath(r.held+1), name) != nil {
		return nil, err
	}
	return dir.fsys.OpenReadWrite(name)
}
