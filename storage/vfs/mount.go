package vfs

import (
	"path"
	"strings"
	"syscall"
)

// Mount returns a file system that serves the paths below dir from volume, and all other paths from fsys.
// Tests use it to model two disks that fill up or lose power independently.
func Mount(fsys FS, dir string, volume FS) FS {
	return mounted{root: fsys, dir: path.Clean(dir), volume: volume}
}

type mounted struct {
	root, volume FS
	dir          string
}

// at returns the file system that holds a name, and how it is called there.
func (m mounted) at(name string) (FS, string) {
	rest, below := strings.CutPrefix(path.Clean(name), m.dir)
	if !below || rest != "" && rest[0] != '/' {
		return m.root, name
	}
	return m.volume, path.Join("/", rest)
}

func (m mounted) Open(name string) (File, error) {
	fsys, name := m.at(name)
	return fsys.Open(name)
}

func (m mounted) Create(name string) (File, error) {
	fsys, name := m.at(name)
	return fsys.Create(name)
}

func (m mounted) OpenReadWrite(name string) (File, error) {
	fsys, name := m.at(name)
	return fsys.OpenReadWrite(name)
}

func (m mounted) Remove(name string) error {
	fsys, name := m.at(name)
	return fsys.Remove(name)
}

// Rename fails with EXDEV across the mount point.
func (m mounted) Rename(from, to string) error {
	fromFS, fromName := m.at(from)
	toFS, toName := m.at(to)
	if fromFS != toFS {
		return pathError("rename", from, syscall.EXDEV)
	}
	return fromFS.Rename(fromName, toName)
}

func (m mounted) MkdirAll(dir string) error {
	fsys, dir := m.at(dir)
	return fsys.MkdirAll(dir)
}

func (m mounted) List(dir string) ([]string, error) {
	fsys, dir := m.at(dir)
	return fsys.List(dir)
}

func (m mounted) Stat(name string) (Info, error) {
	fsys, name := m.at(name)
	return fsys.Stat(name)
}

func (m mounted) SyncDir(dir string) error {
	fsys, dir := m.at(dir)
	return fsys.SyncDir(dir)
}

func (m mounted) OpenDir(dir string) (Dir, error) {
	fsys, dir := m.at(dir)
	return fsys.OpenDir(dir)
}

func (m mounted) Lock(name string) (File, error) {
	fsys, name := m.at(name)
	return fsys.Lock(name)
}

func (m mounted) Free(name string) (Space, error) {
	fsys, name := m.at(name)
	return fsys.Free(name)
}
