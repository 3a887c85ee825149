package vfs

import (
	"errors"
	"io"
	"slices"
)

// ErrPagesInUse is returned by [Zero] while a socket may still refer to the cached pages of the range.
var ErrPagesInUse = errors.New("the cached pages are in use")

// puncher is a File that can give the space of a range back.
type puncher interface {
	// punch returns errors.ErrUnsupported if the file system has no holes.
	punch(from, to int64) error
}

// MayLend reports whether sendfile may be used on a file whose bytes may later be passed to [Zero]. A socket
// refers to the cached pages until its peer has read them, and Zero cannot see that on every file system, or
// where mincore is refused.
func MayLend(f File) bool {
	fd, ok := f.Fd()
	return !ok || evictsPages(fd)
}

const (
	// punchShare is how many bytes of a hole cost as much time as one written byte.
	punchShare = 16
	zeroBytes  = 4096
)

// Zero makes the bytes of f from one position towards another read as zeros, and keeps the length of f. It
// frees their space if the file system can punch holes, and overwrites them otherwise. It stops after about
// as much work as writing limit bytes is, and returns the position that it has reached and that work. The
// caller syncs f before and afterwards.
func Zero(f File, from, to, limit int64) (reached, work int64, err error) {
	fd, shares := f.Fd()
	shares = shares && evictsPages(fd)
	if _, ok := unwrap(f).(puncher); ok {
		reached = min(to, from+min(limit, to)*punchShare)
		// A socket keeps the content of the pages inside a hole. Those at its edges are changed in place.
		if shares && (pageInUse(fd, from) || pageInUse(fd, reached-1)) {
			return from, 0, ErrPagesInUse
		}
		if err := punchHole(f, from, reached); err == nil {
			return reached, (reached - from + punchShare - 1) / punchShare, nil
		} else if !errors.Is(err, errors.ErrUnsupported) {
			return from, 0, err
		}
	}
	to = from + min(to-from, limit)
	for at := from - from%zeroBytes; shares && at < to; at += zeroBytes {
		if pageInUse(fd, at) {
			return from, 0, ErrPagesInUse
		}
	}
	reached, err = overwrite(f, from, to)
	return reached, reached - from, err
}

// overwrite leaves out the blocks that are zero already, since writing into a hole takes space.
func overwrite(f File, from, to int64) (reached int64, err error) {
	buffer := make([]byte, zeroBytes)
	for from < to {
		block := buffer[:min(to-from, zeroBytes-from%zeroBytes)]
		n, err := f.ReadAt(block, from)
		unreadable := err != nil && err != io.EOF
		if unreadable {
			n = len(block)
		}
		if unreadable || slices.ContainsFunc(block[:n], func(b byte) bool { return b != 0 }) {
			clear(block)
			if _, err := f.WriteAt(block[:n], from); err != nil {
				return from, err
			}
		}
		from += int64(len(block))
	}
	return to, nil
}

// punch is a write for the injector.
func (f *faultyFile) punch(from, to int64) error {
	p, ok := f.File.(puncher)
	if !ok {
		return errors.ErrUnsupported
	}
	if err := f.inject(Op{Kind: OpWrite, Name: f.name, Offset: from}); err != nil {
		return err
	}
	return p.punch(from, to)
}

func (f *memFile) punch(from, to int64) error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	err := f.check("fallocate", true)
	if to = min(to, f.node.content.size); err == nil && from < to {
		f.change(contentChange{offset: from, data: make([]byte, to-from), hole: true})
	}
	return err
}
