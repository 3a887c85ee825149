package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The files of a WAL can have different sizes: the setting is changed from one start to the next, heads grow
// with the groups, and a large append gets a file that is large enough for it. So the reserve counts what
// each file really has on the disk. The usual size is what files are brought to when there is space for it;
// where there is none, the log works on with the files that it has.

// measure computes the sizes that depend on the space that the head takes in a file.
//
// A usual file has space for four heads, or the log would spend its time writing heads. One with space for
// two is still good for the reserve: besides its head it takes new checkpoints of all groups, and heads may
// grow by as much until the next file is started.
func (p *sparePool) measure(head int64) {
	size := p.fileBytes
	if p.shrunk {
		size /= shrunkShare
	}
	p.usual = alignUp(max(size, min(4*head, maxFileBytes)), pageSize)
	p.least = min(alignUp(2*head, pageSize), p.usual)
}

// enlarge gives a spare the usual size if there is space for that, and the size that is needed in any case.
func (p *sparePool) enlarge(s *spare, need int64) error {
	need = alignUp(need, pageSize)
	for _, size := range []int64{max(p.usual, need), need} {
		if s.size >= size {
			return nil
		}
		grown, err := grow(s.handle, s.size, size)
		if err != nil {
			return p.dir.fail(fmt.Errorf("enlarge %s: %w", s.path, err))
		}
		s.size = grown
	}
	if s.size < need {
		return fmt.Errorf("%w: enlarge %s to %d bytes", ErrNoSpace, s.path, need)
	}
	return nil
}

// grow allocates a file up to a size, all or nothing: a full disk leaves it as large as it was. It returns
// how much is allocated now.
func grow(handle vfs.File, from, to int64) (int64, error) {
	err := handle.Preallocate(to)
	if err == nil {
		return to, nil
	}
	if !vfs.IsNoSpace(err) {
		return from, err
	}
	return from, handle.Truncate(from) // the system may have taken what there was
}

// secure brings a file without content that matters to the usual size, if there is space, and returns how
// much of it is allocated.
func (p *sparePool) secure(handle vfs.File, name string) (int64, error) {
	size, err := p.filled(handle, name)
	if err != nil {
		return 0, err
	}
	if size > p.usual {
		return p.usual, handle.Truncate(p.usual)
	}
	if size == p.usual {
		return size, nil
	}
	return grow(handle, size, p.usual)
}

// filled returns the size of a file after filling its holes: it may have come from a backup that omits zeros.
// If there is no space for that it counts as empty. A file without holes is not touched: some file systems
// require as much free space as the whole file to allocate blocks that are already there.
func (p *sparePool) filled(handle vfs.File, name string) (int64, error) {
	info, err := p.dir.fsys.Stat(name)
	if vfs.IsNotExist(err) { // The file is replaced when it is to be renamed.
		return handle.Size()
	}
	if err != nil || info.Holes == 0 {
		return info.Size, err
	}
	switch err := handle.Preallocate(info.Size); {
	case vfs.IsNoSpace(err):
		return 0, nil
	case err != nil:
		return 0, err
	}
	return info.Size, nil
}

// secureAll determines the real size on the disk of the files that earlier processes left. Needed files keep
// their size.
func (p *sparePool) secureAll(needed map[uint32]*file) error {
	spares := p.files
	p.files = nil
	for i, s := range spares {
		var err error
		if s.size, err = p.secure(s.handle, s.path); err != nil {
			p.files = append(p.files, spares[i:]...) // to be closed
			return fmt.Errorf("allocate %s: %w", s.path, err)
		}
		p.insert(s)
	}
	for _, f := range needed {
		var err error
		if f.capacity, err = p.filled(f.handle, f.path); err != nil {
			return fmt.Errorf("allocate %s: %w", f.path, err)
		}
	}
	return p.dropCopyOnWrite()
}
