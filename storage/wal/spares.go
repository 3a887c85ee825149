package wal

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// spare is an allocated file whose content does not matter.
type spare struct {
	handle vfs.File
	path   string
	size   int64 // bytes allocated
}

// sparePool has the spare files, and the size that new ones get. It keeps no file that is in use. After
// secureAll the size of each spare is really allocated, so the first one is the best for the next file.
type sparePool struct {
	dir       *directory
	minSpares int   // Options.Spares
	fullBytes int64 // Options.FileBytes
	inodes    inodeReserve

	files       []spare // largest first
	lastName    uint64  // highest number in the name of a spare so far
	fileBytes   int64   // size that files have grown to, see growth.go
	usual       int64   // size of a new file, see size.go
	least       int64   // size below which a file is no part of the reserve
	copyOnWrite bool    // to overwrite a file takes new space, see copy_on_write.go
	shrunk      bool    // new files are small, see shrink.go
}

// adopt takes over the spares that earlier processes left. How much of them can be used shows later, in
// secureAll: that depends on the groups, which are not known yet.
func (p *sparePool) adopt(sequences []uint64) error {
	for _, sequence := range sequences {
		name := p.dir.sparePath(sequence)
		p.lastName = max(p.lastName, sequence)
		handle, err := p.dir.fsys.OpenReadWrite(name)
		if isUnreadable(err) && p.dir.fsys.Remove(name) == nil {
			continue
		}
		if err != nil {
			return fmt.Errorf("open spare file: %w", err)
		}
		p.insert(spare{handle, name, 0})
	}
	return nil
}

// ready counts the spares that are large enough for the next file.
func (p *sparePool) ready() int {
	n := 0
	for n < len(p.files) && p.files[n].size >= p.least {
		n++
	}
	return n
}

// prepare returns the spare for the next file, with at least need bytes. It stays in the pool until take.
func (p *sparePool) prepare(need int64) (spare, error) {
	if len(p.files) == 0 {
		if err := p.allocate(); err != nil {
			return spare{}, err
		}
	}
	s := &p.files[0]
	if err := p.enlarge(s, need); err != nil {
		return spare{}, err
	}
	p.copyOnWrite = vfs.RewritingOf(s.handle) == vfs.AlwaysCopied
	return *s, nil
}

// take forgets the spare that prepare has returned.
func (p *sparePool) take() { p.files = p.files[1:] }

// allocate makes one more spare file. A full disk, or no descriptor for it, is answered with ErrNoSpace and
// changes nothing.
func (p *sparePool) allocate() error {
	name := p.nextPath()
	handle, err := p.inodes.create(p.dir, name)
	if err == nil {
		if err = handle.Preallocate(p.usual); err == nil {
			err = handle.Sync()
		}
		if err == nil {
			err = p.dir.names.Sync()
		}
		if err == nil {
			p.insert(spare{handle, name, p.usual})
			return nil
		}
		_ = handle.Close()          // the error worth telling is err
		_ = p.dir.fsys.Remove(name) // if it stays it is removed as too small by the next Open
		p.inodes.refill(p.dir)
	}
	if vfs.IsNoSpace(err) {
		return fmt.Errorf("%w: allocate %d bytes in %s: %w", ErrNoSpace, p.usual, p.dir.path, err)
	}
	return p.dir.fail(fmt.Errorf("allocate %s: %w", name, err))
}

// add renames a file that is not needed, and gives it the usual size if it has another one. Its known
// allocated size may be 0.
func (p *sparePool) add(handle vfs.File, name string, allocated int64) error {
	to := p.nextPath()
	err := p.dir.fsys.Rename(name, to)
	if vfs.IsNotExist(err) {
		return p.replaceRemoved(handle)
	}
	if err == nil && allocated != p.usual {
		allocated, err = p.secure(handle, to)
	}
	if err != nil {
		return p.dir.fail(fmt.Errorf("recycle %s: %w", name, err))
	}
	p.insert(spare{handle, to, allocated})
	return nil
}

// replaceRemoved allocates a spare in place of an unneeded file that somebody has removed, if there is space.
func (p *sparePool) replaceRemoved(handle vfs.File) error {
	_ = handle.Close() // Nothing in it matters.
	_ = p.allocate()   // All errors but a full disk fail the log.
	return p.dir.failed
}

// insert adds a spare. The largest come first, and among equals those that wait longest.
func (p *sparePool) insert(s spare) {
	p.files = append(p.files, s)
	slices.SortStableFunc(p.files, func(a, b spare) int { return cmp.Compare(b.size, a.size) })
}

// nextPath returns the name for a new spare.
func (p *sparePool) nextPath() string {
	p.lastName++
	return p.dir.sparePath(p.lastName)
}

// trim removes the smallest spares beyond keep, and those that are too small as soon as enough others are
// there.
func (p *sparePool) trim(keep int) error {
	for len(p.files) > keep || len(p.files) > p.ready() && p.ready() >= p.minSpares {
		if err := p.discardAt(len(p.files) - 1); err != nil {
			return err
		}
	}
	return nil
}

func (p *sparePool) discardAt(i int) error {
	s := p.files[i]
	p.files = slices.Delete(p.files, i, i+1)
	return p.discard(s)
}

func (p *sparePool) discard(s spare) error {
	_ = s.handle.Close() // nothing in it matters
	if err := p.dir.fsys.Remove(s.path); err != nil && !vfs.IsNotExist(err) {
		return p.dir.fail(fmt.Errorf("remove %s: %w", s.path, err))
	}
	return nil
}
