package partitionlog

import (
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// writeProgress replaces the file and makes it durable.
func (f *files) writeProgress(p format.CompactionProgress) error {
	if err := f.writeProgressSoon(p); err != nil {
		return err
	}
	return f.fs.SyncDir(f.dir)
}

// writeProgressSoon is writeProgress, but durable only once names are synced for another reason.
// Until then a crash may leave the earlier record.
func (f *files) writeProgressSoon(p format.CompactionProgress) error {
	f.noting.Lock()
	defer f.noting.Unlock()
	return f.putProgress(p)
}

// rewriteProgress writes the recorded progress again, when more than that has been purged.
func (f *files) rewriteProgress() error {
	f.noting.Lock()
	var p format.CompactionProgress
	if f.noted != nil {
		p = *f.noted
	}
	err := f.putProgress(p)
	f.noting.Unlock()
	if err != nil {
		return err
	}
	return f.fs.SyncDir(f.dir)
}

// putProgress replaces the file, unless the log is no longer ours.
func (f *files) putProgress(p format.CompactionProgress) error {
	p.Purged = max(p.Purged, f.purge.purged())
	if err := f.markPurged(p.Purged); err != nil {
		return err
	}
	temporary, err := f.stage(format.NameProgress, p.Encode(), true)
	if err != nil {
		return err
	}
	err = f.whileOwner(func() error { return f.fs.Rename(temporary, f.path(format.NameProgress)) })
	if err == nil {
		f.noted = &p
	}
	return err
}

// reached returns how far compaction has come.
func (f *files) reached() format.CompactionProgress {
	if p := f.progress.Load(); p != nil {
		return *p
	}
	return format.CompactionProgress{}
}

// noteReached notes what chronik-compaction says, or will say with the next write. A swap is no part of
// it.
func (f *files) noteReached(p format.CompactionProgress) {
	p.Swap = nil
	f.progress.Store(&p)
}

// forgetSwap writes that no swap is under way, if the file may say so of one that Open has completed
// or given up. The caller holds the lock of flushes.
func (f *files) forgetSwap() error {
	if !f.swapped {
		return nil
	}
	if err := f.writeProgress(f.reached()); err != nil {
		return err
	}
	f.swapped = false
	return nil
}

// readProgress reads the file. If it is missing or damaged, nothing counts as compacted. If it had recorded a
// half-finished swap, the segments would not fit together and be refused. If it is damaged, or missing
// beside chronik-purged, everything may have been purged.
func (o *opening) readProgress() (format.CompactionProgress, error) {
	o.log.files.marked = o.named[format.NamePurged]
	if !o.named[format.NameProgress] && !o.named[format.NamePurged] {
		return format.CompactionProgress{}, nil
	}
	data, err := vfs.ReadFile(o.log.files.fs, o.log.files.path(format.NameProgress), format.MaxProgressBytes)
	if err != nil && !isLost(err) {
		return format.CompactionProgress{}, err
	}
	p, err := format.ParseProgress(data)
	if o.progressLost = err != nil; o.progressLost {
		return format.CompactionProgress{Purged: o.state.End}, nil
	}
	return p, nil
}

// finishSwap ends a swap that an earlier Log on this directory had begun, and returns the manifest
// entry of the new segment, nil if the old ones stay. The .log file is renamed first and removed never, so it
// tells how far it had come:
//
//	the new segment is there under its temporary name    nothing was renamed; a Boot goes on, and a Rebuild,
//	                                                     whose readers use the old files, gives up
//	else the .log has the size of the new one            all else that there may be left to do is done
//	else                                                 it was given up before
func (o *opening) finishSwap() (*format.ManifestEntry, error) {
	p, err := o.readProgress()
	if err = errors.Join(err, o.readReceived()); err != nil {
		return nil, err
	}
	f := o.log.files
	f.noteReached(p)
	if p != (format.CompactionProgress{}) {
		f.noted = &p
	}
	f.purge.raise(p.Purged)
	e := p.Swap
	if e == nil {
		return nil, nil
	}
	f.swapped = true
	if e.Base < o.state.First || e.End > o.state.Active.Base {
		return nil, o.abortSwap()
	}
	fresh, err := f.fs.Stat(f.path(format.FileName(e.Base, format.SuffixLog) + format.SuffixCleaned))
	switch {
	case err == nil && (o.how == Rebuild || fresh.Size != e.Size):
		return nil, o.abortSwap()
	case err != nil && !vfs.IsNotExist(err):
		return nil, err
	case err != nil:
		renamed, err := f.fs.Stat(f.path(format.FileName(e.Base, format.SuffixLog)))
		if err != nil && !vfs.IsNotExist(err) {
			return nil, err
		}
		if err != nil || renamed.Size != e.Size {
			return nil, o.abortSwap()
		}
	}
	if err := f.renameCleaned(e.Base); err != nil {
		return nil, err
	}
	for _, base := range e.Bases[1:] {
		if err := removeSegmentFiles(f, base); err != nil {
			return nil, err
		}
	}
	if err := f.fs.SyncDir(f.dir); err != nil {
		return nil, err
	}
	o.bases = slices.DeleteFunc(o.bases, func(base protocol.Offset) bool {
		return base > e.Base && slices.Contains(e.Bases, base)
	})
	f.manifestWanted.Add(1)
	p.Pass.Cleaned = max(p.Pass.Cleaned, e.End)
	f.noteReached(p)
	return &e.ManifestEntry, nil
}

// keepSwap adds a completed swap to the manifest and writes that: the one on disk may still name the old
// segments, and the next compaction takes the swap off the record.
func (o *opening) keepSwap(manifest closedSegments, fresh *format.ManifestEntry) error {
	manifest[fresh.Base] = fresh
	var entries []format.ManifestEntry
	for _, base := range slices.Sorted(maps.Keys(manifest)) {
		if e := manifest[base]; base <= fresh.Base && e.End <= fresh.End || base >= fresh.End {
			entries = append(entries, *e)
		}
	}
	f := o.log.files
	if err := f.replace(format.NameManifest, format.EncodeManifest(entries), true); err != nil {
		return err
	}
	return f.fs.SyncDir(f.dir)
}

// abortSwap puts that on record before a Boot removes the files of the new segment, without which a
// later Boot could not tell. A Rebuild leaves both to removeUnfinished.
func (o *opening) abortSwap() error {
	if o.how == Rebuild {
		return nil
	}
	f := o.log.files
	f.swapped = false
	return f.writeProgress(f.reached())
}

// renameCleaned gives the files of a new segment their names, the log first. The new segment has no hole.
func (f *files) renameCleaned(base protocol.Offset) error {
	for _, suffix := range format.CleanedSuffixes {
		name := f.path(format.FileName(base, suffix))
		if err := f.fs.Rename(name+format.SuffixCleaned, name); err != nil && !vfs.IsNotExist(err) {
			return err
		}
	}
	if err := f.remove(format.FileName(base, format.SuffixErased)); err != nil {
		return err
	}
	f.named.Add(1)
	return nil
}

// removeCleaned removes the files of a new segment that is not needed.
func (f *files) removeCleaned(base protocol.Offset) error {
	for _, suffix := range format.CleanedSuffixes {
		if err := f.remove(format.FileName(base, suffix) + format.SuffixCleaned); err != nil {
			return err
		}
	}
	return nil
}
