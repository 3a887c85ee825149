package vfs

import (
	"errors"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
)

// ErrLost is an error that an injector can return for a write, to model a failed write-back: the write
// succeeds, but its bytes never reach the disk. As on Linux, the next Sync fails once on each descriptor of
// the file that was open at the time. Sync succeeds on a descriptor that is opened later.
var ErrLost = errors.New("lost on the way to the disk")

// inodes knows the files behind the names, as far as faulty ones were opened.
type inodes struct {
	mu    sync.Mutex
	named map[string]*inode
}

// inode counts the times that something was lost.
type inode struct{ lost atomic.Uint64 }

func (n *inodes) get(name string) *inode {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.named == nil {
		n.named = map[string]*inode{}
	}
	if n.named[name] == nil {
		n.named[name] = new(inode)
	}
	return n.named[name]
}

// rename follows the renaming of a file, or of a directory with all its content; an empty name means that it
// was removed.
func (n *inodes) rename(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	moved := map[string]*inode{}
	for name, node := range n.named {
		if rest, ok := strings.CutPrefix(name, from); ok && (rest == "" || rest[0] == '/') {
			delete(n.named, name)
			moved[to+rest] = node
		}
	}
	if to == "" {
		return
	}
	maps.Copy(n.named, moved)
}

// lose performs a write that the disk will not get.
func (f *faultyFile) lose(buffers [][]byte, offset int64) (int, error) {
	f.inode.lost.Add(1)
	if file, ok := f.File.(*memFile); ok {
		return file.write(buffers, offset, false)
	}
	return f.File.WritevAt(buffers, offset)
}

// takeError returns EIO if a write was lost that this descriptor has not reported yet.
func (f *faultyFile) takeError() error {
	lost := f.inode.lost.Load()
	if f.reported.Swap(lost) == lost {
		return nil
	}
	return pathError(string(OpSync), f.name, syscall.EIO)
}
