package partitionlog

import (
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A segment swap replaces adjacent segments by one cleaned segment, so that a crash at any moment leaves
// either the old segments or the new one:
//
//  1. the new files are written under names that end in .cleaned, synced, and their names too
//  2. chronik-compaction names the swap, durable              from here on a crash ends with the new segment
//  3. the owner is held up: files are renamed, the view shows the new segment
//  4. the other old files are removed, the manifest is written, the names are synced
//  5. chronik-compaction names no swap any more, but that the pass has come so far
//
// Step 5 is not fsynced. After a crash before the next fsync, Open repeats the swap and finds all of it done.
//
// Readers that have an old file open keep it; others are sent to the newest view.

// finish completes the new segment and swaps it for the old ones, if it is any different.
func (g *cleaning) finish() (changed bool, err error) {
	if err := g.closeGap(); err != nil {
		return false, err
	}
	if len(g.old) == 1 && !g.changed && g.index.Size == g.size {
		g.abandon()
		return false, nil
	}
	if err := g.complete(); err != nil {
		return false, err
	}
	return true, g.swap()
}

// complete makes the new files durable under their temporary names.
func (g *cleaning) complete() error {
	g.index.MaybeAddTime()
	if err := g.flush(); err != nil {
		return err
	}
	if err := g.file.Sync(); err != nil {
		return err
	}
	f, base := g.compaction.log.files, g.old[0].base
	contents := map[string][]byte{format.SuffixIndex: g.index.Offsets, format.SuffixTime: g.index.Times}
	if g.aborts {
		// The file is written even if no entry is left, since that of the old segment must not stay.
		contents[format.SuffixTxn] = g.index.Aborted
	}
	for _, suffix := range slices.Sorted(maps.Keys(contents)) {
		var file vfs.File
		err := f.whileOwner(func() (err error) {
			file, err = f.fs.Create(f.path(format.FileName(base, suffix) + format.SuffixCleaned))
			return err
		})
		if err == nil {
			err = writeAndClose(file, contents[suffix], true)
		}
		if err != nil {
			return err
		}
	}
	return f.fs.SyncDir(f.dir)
}

// swap takes steps 2 to 5.
func (g *cleaning) swap() error {
	c, x := g.compaction, &g.index
	info := x.Sealed()
	e := &format.Swap{ManifestEntry: format.ManifestEntry{Base: x.Base, End: g.end, SealedInfo: info}}
	for _, s := range g.old {
		e.Bases = append(e.Bases, s.base)
	}
	before := c.here(g.old[0].base)
	before.Swap = e
	g.recorded = true
	c.log.files.purge.raise(g.purged)
	if err := c.log.files.writeProgress(before); err != nil {
		return err
	}
	manifest, wanted, err := c.log.swap(g.old, newCompacted(c.log.files, x.Base, info), g.purged > 0)
	if errors.Is(err, ErrOffsetOutOfRange) { // retention was faster
		before.Swap = nil
		g.recorded = c.log.files.writeProgress(before) != nil
	}
	if err != nil {
		return err
	}
	_ = g.file.Close() // it was synced
	return c.settle(g.old[1:], manifest, wanted, g.end)
}

// newCompacted returns a segment that compaction has written.
func newCompacted(f *files, base protocol.Offset, info format.SealedInfo) *Segment {
	s := newSegment(f, base)
	s.readOnly = true
	s.info.Store(&info)
	s.logDurable.Store(info.Size)
	s.setIndexDurable(info.Mark)
	return s
}

// swap replaces old segments by a new one, in the files and in the view, and returns the new manifest.
// ErrOffsetOutOfRange means that the old ones are no longer there, ErrClosed that this is no longer the log
// of the directory. purges says that tombstones or markers are gone for good.
func (l *Log) swap(
	old []*Segment, fresh *Segment, purges bool,
) (manifest []format.ManifestEntry, wanted uint64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return nil, 0, err
	}
	if !l.local.holdsClosed(old) {
		return nil, 0, ErrOffsetOutOfRange
	}
	for _, s := range old {
		// Readers that open one of them wait until there is a view without them.
		s.opening.Lock()
		defer s.opening.Unlock()
	}
	err = l.files.whileOwner(func() error {
		l.files.noteSwap()
		if purges { // before anybody can read the new segment
			l.files.purge.times.Add(1)
		}
		for _, s := range old {
			s.replaced.Store(true)
			s.gone.Store(true)
		}
		if err := l.files.renameCleaned(fresh.base); err != nil {
			return l.files.fail(err)
		}
		l.local.replace(old, fresh)
		l.publish()
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	for _, s := range old {
		s.dropCached()
	}
	return l.local.manifest(), l.files.manifestWanted.Add(1), nil
}

// settle removes the old segments, ends the swap and records the end of the new one. After an error the
// log accepts no more writes, as after that of any other flush.
func (c *Compaction) settle(
	old []*Segment, manifest []format.ManifestEntry, wanted uint64, end protocol.Offset,
) error {
	f := c.log.files
	flushing := f.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	err := f.whileOwner(func() error {
		for _, s := range old {
			if err := removeSegmentFiles(f, s.base); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, ErrClosed) {
		return err
	}
	newer := wanted > f.manifestWritten.Load()
	if err == nil && newer {
		err = f.replace(format.NameManifest, format.EncodeManifest(manifest), true)
	}
	if err == nil {
		err = f.fs.SyncDir(f.dir)
	}
	if err == nil && newer {
		f.manifestWritten.Store(wanted)
	}
	if p := c.here(end); err == nil {
		if err = f.writeProgressSoon(p); err == nil {
			f.noteReached(p)
		}
	}
	if err != nil && !errors.Is(err, ErrClosed) {
		return f.fail(err)
	}
	return err
}
