package partitionlog

// dirOwner records which Log owns a partition directory: the one that was opened on it last, or nil once that
// is closed. It also counts the segment swaps in the directory.
type dirOwner struct {
	owner   *files
	opened  uint64 // generation of that Log, kept after it is closed
	swaps   uint64
	readers readers
}

// own makes f the owner of its directory.
func (f *files) own() {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	if c.dirOwners == nil {
		c.dirOwners = map[string]*dirOwner{}
	}
	if c.dirOwners[f.dir] == nil {
		c.dirOwners[f.dir] = &dirOwner{}
	}
	c.opened++
	t := c.dirOwners[f.dir]
	t.owner, t.opened = f, c.opened
	f.opened, f.swaps, f.readers = t.opened, t.swaps, &t.readers
}

// disown gives up the ownership of the directory. If deleted is set, it also drops the directory's record.
func (f *files) disown(deleted bool) {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	t := c.dirOwners[f.dir]
	if t == nil || t.owner != f {
		return
	}
	t.owner = nil
	if deleted {
		delete(c.dirOwners, f.dir)
	}
}

// whileOwner runs do, which must be short, while no other Log can take over the directory. It returns
// ErrClosed if f is no longer the owner.
func (f *files) whileOwner(do func() error) error {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	if t := c.dirOwners[f.dir]; t == nil || t.owner != f {
		return ErrClosed
	}
	return do()
}

// owner reports whether f is the owner of its directory.
func (f *files) owner() bool { return f.whileOwner(func() error { return nil }) == nil }

// unlessSuperseded is like whileOwner, but also runs do for a closed log, which may still be flushed. It
// returns ErrClosed only if another Log has been opened on the directory.
func (f *files) unlessSuperseded(do func() error) error {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	if t := c.dirOwners[f.dir]; t != nil && t.opened != f.opened {
		return ErrClosed
	}
	return do()
}

// superseded reports whether another Log was opened on the directory since.
func (f *files) superseded() bool { return f.unlessSuperseded(func() error { return nil }) != nil }

// noteSwap is called, while owner, before files of segments are replaced.
func (f *files) noteSwap() {
	t := f.handles.dirOwners[f.dir]
	t.swaps++
	f.swaps = t.swaps
}

// outdated reports whether a later Log on the directory has swapped segments, so that the files may differ
// from what f knows about them.
func (f *files) outdated() bool {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	t := c.dirOwners[f.dir]
	return t != nil && t.swaps != f.swaps
}
