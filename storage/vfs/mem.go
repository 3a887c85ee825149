package vfs

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/internal/liveness"
)

// Mem is an in-memory [FS] for tests. It tracks which changes have been synced, so that it can simulate a
// power failure; see [Mem.CrashClone]. It is safe for concurrent use.
type Mem struct {
	id       uint64 // see Space.FileSystem
	mu       sync.Mutex
	root     *memNode
	locks    map[*memNode]bool
	capacity int64 // bytes; 0 means no limit
	used     int64 // bytes of all live files, without holes
	inodes   int64 // 0 means no limit
	names    int64 // files and directories, without the root
	copies   int64 // how often Recopy was called
	now      func() time.Time
}

// memNode is a file or, when names is set, a directory.
type memNode struct {
	modified time.Time

	// Directories: the names as the process sees them, those on disk, and the changes between the two,
	// oldest first.
	names, durableNames map[string]*memNode
	changes             []*nameChange

	// Files: the content as the process sees it, the one on disk, and the changes between the two, oldest
	// first.
	content, durableContent memContent
	writes                  []contentChange
	links                   int // 1 while it has a name; its space is free again when it has none
}

// nameChange is one change of names that is not durable yet. A rename between directories is noted in both
// and reaches the disk with the first of them.
type nameChange struct {
	durable bool
	edits   []nameEdit
}

// nameEdit sets (or with a nil node removes) one name in one directory.
type nameEdit struct {
	dir  *memNode
	name string
	node *memNode
}

// NewMem returns an empty file system without a size limit.
func NewMem() *Mem {
	return &Mem{id: memCount.Add(1), root: newMemDir(), locks: map[*memNode]bool{}, now: time.Now}
}

// SetClock makes files take their times from now, for a simulation with a clock of its own.
func (m *Mem) SetClock(now func() time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = now
}

// memCount numbers the file systems in memory.
var memCount atomic.Uint64

func newMemDir() *memNode {
	return &memNode{names: map[string]*memNode{}, durableNames: map[string]*memNode{}, modified: time.Now()}
}

func (n *memNode) isDir() bool { return n.names != nil }

// SetCapacity limits the space that all files take. A write or preallocation beyond the limit fails with
// ENOSPC. A capacity of 0 removes the limit.
func (m *Mem) SetCapacity(bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.capacity = bytes
}

// SetInodes limits the number of files and directories. Creating one more fails with ENOSPC. A count of 0
// removes the limit, and then Free reports no inodes.
func (m *Mem) SetInodes(count int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.inodes = count
}

// takeInode counts a new file or directory, and reports whether the limit allows it.
func (m *Mem) takeInode() bool {
	if m.inodes > 0 && m.names >= m.inodes {
		return false
	}
	m.names++
	return true
}

// Open implements FS.
func (m *Mem) Open(name string) (File, error) { return opened(m.open("open", name, false, false)) }

// OpenReadWrite implements FS.
func (m *Mem) OpenReadWrite(name string) (File, error) {
	return opened(m.open("open", name, true, false))
}

// Create implements FS.
func (m *Mem) Create(name string) (File, error) {
	file, err := m.open("create", name, true, true)
	if err == nil {
		err = file.Truncate(0)
	}
	return opened(file, err)
}

// opened keeps a nil pointer from becoming a File that is not nil.
func opened[F File](file F, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return file, nil
}

func (m *Mem) open(op, name string, writable, create bool) (*memFile, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	dir, base, err := m.parent(op, name)
	if err != nil {
		return nil, err
	}
	node := dir.names[base]
	switch {
	case node == nil && !create:
		return nil, pathError(op, name, fs.ErrNotExist)
	case node == nil:
		if !m.takeInode() {
			return nil, pathError(op, name, syscall.ENOSPC)
		}
		node = &memNode{links: 1, modified: m.now()}
		change(nameEdit{dir, base, node})
	case node.isDir():
		return nil, pathError(op, name, syscall.EISDIR)
	}
	return &memFile{fs: m, node: node, name: name, writable: writable}, nil
}

// Remove implements FS.
func (m *Mem) Remove(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	dir, base, err := m.parent("remove", name)
	if err != nil {
		return err
	}
	node := dir.names[base]
	if node == nil {
		return pathError("remove", name, fs.ErrNotExist)
	}
	if len(node.names) > 0 {
		return pathError("remove", name, syscall.ENOTEMPTY)
	}
	m.unlink(node)
	change(nameEdit{dir, base, nil})
	return nil
}

// Rename implements FS.
func (m *Mem) Rename(from, to string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	fromDir, fromBase, err := m.parent("rename", from)
	if err != nil {
		return err
	}
	toDir, toBase, err := m.parent("rename", to)
	if err != nil {
		return err
	}
	node, replaced := fromDir.names[fromBase], toDir.names[toBase]
	switch {
	case node == nil:
		return pathError("rename", from, fs.ErrNotExist)
	case node == replaced:
		return nil
	case replaced != nil && (replaced.isDir() || node.isDir()):
		return pathError("rename", to, fs.ErrExist)
	case replaced != nil:
		m.unlink(replaced)
	}
	change(nameEdit{fromDir, fromBase, nil}, nameEdit{toDir, toBase, node})
	return nil
}

// MkdirAll implements FS.
func (m *Mem) MkdirAll(dir string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := m.root
	for _, part := range parts(dir) {
		next := at.names[part]
		if len(part) > maxMemName {
			return pathError("mkdir", dir, syscall.ENAMETOOLONG)
		}
		if next == nil {
			if !m.takeInode() {
				return pathError("mkdir", dir, syscall.ENOSPC)
			}
			next = newMemDir()
			change(nameEdit{at, part, next})
		}
		if !next.isDir() {
			return pathError("mkdir", dir, syscall.ENOTDIR)
		}
		at = next
	}
	return nil
}

// List implements FS.
func (m *Mem) List(dir string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	node, err := m.directory("list", dir)
	if err != nil {
		return nil, err
	}
	return sortedKeys(node.names), nil
}

// Stat implements FS.
func (m *Mem) Stat(name string) (Info, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(path.Base(name)) > maxMemName {
		return Info{}, pathError("stat", name, syscall.ENAMETOOLONG)
	}
	node := m.lookup(name)
	if node == nil {
		return Info{}, pathError("stat", name, fs.ErrNotExist)
	}
	c := &node.content
	return Info{Size: c.size, ModTime: node.modified, IsDir: node.isDir(), Holes: c.size - c.allocated()}, nil
}

// SyncDir implements FS.
func (m *Mem) SyncDir(dir string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	node, err := m.directory("sync", dir)
	if err != nil {
		return err
	}
	for _, c := range node.changes {
		c.apply()
	}
	node.changes = nil
	return nil
}

// OpenDir implements FS.
func (m *Mem) OpenDir(dir string) (Dir, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, err := m.directory("open", dir); err != nil {
		return nil, err
	}
	return memDir{m, dir}, nil
}

// memDir is an open directory, which must keep its name.
type memDir struct {
	fs   *Mem
	name string
}

func (d memDir) Sync() error { return d.fs.SyncDir(d.name) }

func (d memDir) Close() error { return nil }

// Lock implements FS.
func (m *Mem) Lock(name string) (File, error) {
	file, err := m.open("lock", name, true, true)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locks[file.node] {
		return nil, fmt.Errorf("lock %s: %w", name, ErrLocked)
	}
	m.locks[file.node] = true
	file.locked = true
	return file, nil
}

// Free implements FS. If no capacity is set, it reports a total size of 1 TiB.
func (m *Mem) Free(string) (Space, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	total := cmp.Or(m.capacity, 1<<40)
	return Space{
		Free: max(total-m.used, 0), Total: total, FileSystem: m.id,
		FreeInodes: max(m.inodes-m.names, 0), TotalInodes: m.inodes,
	}, nil
}

// change makes edits visible at once and notes them for the disk.
func change(edits ...nameEdit) {
	c := &nameChange{edits: edits}
	for i, e := range edits {
		e.set(e.dir.names)
		if i == 0 || e.dir != edits[0].dir {
			e.dir.changes = append(e.dir.changes, c)
		}
	}
}

func (e nameEdit) set(names map[string]*memNode) {
	if e.node == nil {
		delete(names, e.name)
	} else {
		names[e.name] = e.node
	}
}

// apply makes a change durable, once.
func (c *nameChange) apply() {
	if c.durable {
		return
	}
	c.durable = true
	for _, e := range c.edits {
		e.set(e.dir.durableNames)
	}
}

// unlink gives back the inode and the space of a file that loses its name.
func (m *Mem) unlink(node *memNode) {
	m.names--
	if !node.isDir() {
		node.links = 0
		m.used -= node.content.allocated()
	}
}

func parts(name string) []string {
	clean := strings.Trim(path.Clean("/"+name), "/")
	if clean == "" {
		return nil
	}
	return strings.Split(clean, "/")
}

func (m *Mem) lookup(name string) *memNode {
	liveness.Advance()
	at := m.root
	for _, part := range parts(name) {
		if at = at.names[part]; at == nil {
			return nil
		}
	}
	return at
}

func (m *Mem) directory(op, name string) (*memNode, error) {
	node := m.lookup(name)
	if node == nil {
		return nil, pathError(op, name, fs.ErrNotExist)
	}
	if !node.isDir() {
		return nil, pathError(op, name, syscall.ENOTDIR)
	}
	return node, nil
}

// parent returns the directory that holds name, and the last part of name.
func (m *Mem) parent(op, name string) (*memNode, string, error) {
	clean := path.Clean("/" + name)
	base := path.Base(clean)
	if len(base) > maxMemName {
		return nil, base, pathError(op, name, syscall.ENAMETOOLONG)
	}
	dir, err := m.directory(op, path.Dir(clean))
	return dir, base, err
}

// maxMemName is how many bytes a name may have, as on every file system that matters.
const maxMemName = 255

func pathError(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }
