package partitionlog

// tenure of a directory: the Log that was opened on it last, nil once that is closed, and how many times
// segments were exchanged there.
type tenure struct {
	owner     *files
	opened    uint64 // the number of that Log, also once it is closed
	exchanges uint64
}

// own makes f the owner of its directory.
func (f *files) own() {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	if c.tenures == nil {
		c.tenures = map[string]*tenure{}
	}
	if c.tenures[f.dir] == nil {
		c.tenures[f.dir] = &tenure{}
	}
	c.opened++
	t := c.tenures[f.dir]
	t.owner, t.opened = f, c.opened
	f.opened, f.exchanges = t.opened, t.exchanges
}

// disown ends that; the directory is gone if it was deleted.
func (f *files) disown(deleted bool) {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	t := c.tenures[f.dir]
	if t == nil || t.owner != f {
		return
	}
	t.owner = nil
	if deleted {
		delete(c.tenures, f.dir)
	}
}

// whileOwner runs something short that no other Log may have come in between; ErrClosed if one has.
func (f *files) whileOwner(do func() error) error {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	if t := c.tenures[f.dir]; t == nil || t.owner != f {
		return ErrClosed
	}
	return do()
}

// owner tells whether f is the owner of its directory.
func (f *files) owner() bool { return f.whileOwner(func() error { return nil }) == nil }

// unlessSuperseded runs something short that no other Log may have come in between; ErrClosed if one has.
// Unlike whileOwner it does so for a log that was closed, too, and may still be flushed.
func (f *files) unlessSuperseded(do func() error) error {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	if t := c.tenures[f.dir]; t != nil && t.opened != f.opened {
		return ErrClosed
	}
	return do()
}

// superseded tells whether another Log was opened on the directory since.
func (f *files) superseded() bool { return f.unlessSuperseded(func() error { return nil }) != nil }

// noteExchange is called, while owner, before files of segments are replaced.
func (f *files) noteExchange() {
	t := f.handles.tenures[f.dir]
	t.exchanges++
	f.exchanges = t.exchanges
}

// outdated tells whether a later Log on the directory has exchanged segments, so that the files may differ
// from what f knows about them.
func (f *files) outdated() bool {
	c := f.handles
	c.owning.Lock()
	defer c.owning.Unlock()
	t := c.tenures[f.dir]
	return t != nil && t.exchanges != f.exchanges
}
