package partitionlog

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The file chronik-compaction records how far a log is compacted, the progress of the current pass and the
// segments that are being swapped. It is replaced as a whole. Its content:
//
//	version              uint8    1, 2 or 3
//	compacted up to      varint   the keys of all records below it have been looked at
//	length, segment      varint   the segment that takes the place of others, as a manifest of one entry;
//	                              length 0: no swap is under way
//	number of segments   varint   that it takes the place of, only with a segment
//	  base               varint   difference from the base before; the first is that of the new segment
//	limit                varint   version 2 only, as what follows: how many dirty bytes a pass takes up; 0: all
//	begun                uint8    1: nothing of what was begun last is durable yet
//	end of the pass      varint   0: there is none
//	cleaned up to        varint
//	purged below         varint   version 3 only, see compaction_purge.go
//	CRC-32C              uint32   of everything before
//
// Without the file the log counts as uncompacted, which costs a pass over it. Version 2 is written only if
// there is a pass to record, and version 3 only if the log has been purged, so that an older program can use
// most idle logs.
const (
	progressVersion      = 1
	progressVersionPass  = 2
	progressVersionPurge = 3
)

// maxProgressBytes is the largest file that is read: a million segments.
const maxProgressBytes = 8 << 20

// compactionProgress is the content of chronik-compaction.
type compactionProgress struct {
	compacted protocol.Offset
	pass      pass
	swap      *swap
	purged    protocol.Offset
}

// pass is the progress of a pass, so that another process can continue it instead of starting over. Its keys
// are those from the compacted offset to its end. They are not stored: the next process reads them again. The
// zero value means that there is no pass.
type pass struct {
	limit   int64           // bytes of the dirty part that a pass takes up at most, 0: as many as there are
	begun   bool            // if it was interrupted now, the last group would be lost
	end     protocol.Offset // 0: there is none, or it has not read its keys yet
	cleaned protocol.Offset // segments below it have been cleaned
}

// swap is a segment that takes the place of others. From when it is durable on, a crash ends with the new
// segment, before that with the old ones.
type swap struct {
	manifestEntry
	bases []protocol.Offset // of the old segments, ascending
}

var errProgress = errors.New("not a compaction progress file of a known version")

func (p *compactionProgress) encode() []byte {
	version := byte(progressVersion)
	switch {
	case p.purged > 0:
		version = progressVersionPurge
	case p.pass != (pass{}):
		version = progressVersionPass
	}
	data := append(make([]byte, 0, 96), version)
	data = binary.AppendUvarint(data, uint64(p.compacted))
	if p.swap == nil {
		data = binary.AppendUvarint(data, 0)
	} else {
		entry := encodeManifest([]manifestEntry{p.swap.manifestEntry})
		data = binary.AppendUvarint(data, uint64(len(entry)))
		data = append(data, entry...)
		data = binary.AppendUvarint(data, uint64(len(p.swap.bases)))
		before := protocol.Offset(0)
		for _, base := range p.swap.bases {
			data = binary.AppendUvarint(data, uint64(base-before))
			before = base
		}
	}
	if version >= progressVersionPass {
		data = p.pass.encode(data)
	}
	if version >= progressVersionPurge {
		data = binary.AppendUvarint(data, uint64(p.purged))
	}
	return withChecksum(data)
}

// encode appends what decoder.pass reads.
func (p *pass) encode(data []byte) []byte {
	data = append(binary.AppendUvarint(data, uint64(p.limit)), flag(p.begun))
	return appendUvarints(data, p.end, p.cleaned)
}

func (d *decoder) pass() pass {
	p := pass{limit: int64(d.offset())}
	p.begun, p.end, p.cleaned = d.UvarintUpTo(1) == 1, d.offset(), d.offset()
	return p
}

func parseProgress(data []byte) (compactionProgress, error) {
	d := checked(data, progressVersionPurge)
	if d.Failed() {
		return compactionProgress{}, errProgress
	}
	p := compactionProgress{compacted: d.offset()}
	if manifest := d.Bytes(); len(manifest) > 0 {
		entries, err := parseManifest(manifest)
		if err != nil || len(entries) != 1 {
			return compactionProgress{}, errProgress
		}
		p.swap = &swap{manifestEntry: entries[0], bases: d.bases()}
		if !p.swap.valid() {
			return compactionProgress{}, errProgress
		}
	}
	if data[0] >= progressVersionPass {
		p.pass = d.pass()
	}
	if data[0] >= progressVersionPurge {
		p.purged = d.offset()
	}
	if !d.Done() {
		return compactionProgress{}, errProgress
	}
	return p, nil
}

// bases reads ascending base offsets, each a byte at least.
func (d *decoder) bases() (bases []protocol.Offset) {
	base := protocol.Offset(0)
	for count := d.Count(1); count > 0 && !d.Failed(); count-- {
		base += d.offset()
		bases = append(bases, base)
	}
	return bases
}

// valid reports whether the old segments lie where the new one does.
func (e *swap) valid() bool {
	n := len(e.bases)
	return e.manifestEntry.valid() && n > 0 && e.bases[0] == e.base && e.bases[n-1] < e.end &&
		slices.IsSorted(e.bases)
}

// writeProgress replaces the file and makes it durable.
func (f *files) writeProgress(p compactionProgress) error {
	if err := f.writeProgressSoon(p); err != nil {
		return err
	}
	return f.fs.SyncDir(f.dir)
}

// writeProgressSoon is writeProgress, but durable only once names are synced for another reason.
// Until then a crash may leave the earlier record.
func (f *files) writeProgressSoon(p compactionProgress) error {
	f.noting.Lock()
	defer f.noting.Unlock()
	return f.putProgress(p)
}

// rewriteProgress writes the recorded progress again, when more than that has been purged.
func (f *files) rewriteProgress() error {
	f.noting.Lock()
	var p compactionProgress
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
func (f *files) putProgress(p compactionProgress) error {
	p.purged = max(p.purged, f.purge.purged())
	if err := f.markPurged(p.purged); err != nil {
		return err
	}
	temporary, err := f.stage(nameProgress, p.encode(), true)
	if err != nil {
		return err
	}
	err = f.whileOwner(func() error { return f.fs.Rename(temporary, f.path(nameProgress)) })
	if err == nil {
		f.noted = &p
	}
	return err
}

// reached returns how far compaction has come.
func (f *files) reached() compactionProgress {
	if p := f.progress.Load(); p != nil {
		return *p
	}
	return compactionProgress{}
}

// noteReached notes what chronik-compaction says, or will say with the next write. A swap is no part of
// it.
func (f *files) noteReached(p compactionProgress) {
	p.swap = nil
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
func (o *opening) readProgress() (compactionProgress, error) {
	if o.log.files.marked = o.named[namePurged]; !o.named[nameProgress] && !o.named[namePurged] {
		return compactionProgress{}, nil
	}
	data, err := vfs.ReadFile(o.log.files.fs, o.log.files.path(nameProgress), maxProgressBytes)
	if err != nil && !isLost(err) {
		return compactionProgress{}, err
	}
	p, err := parseProgress(data)
	if o.progressLost = err != nil; o.progressLost {
		return compactionProgress{purged: o.state.end}, nil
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
func (o *opening) finishSwap() (*manifestEntry, error) {
	p, err := o.readProgress()
	if err = errors.Join(err, o.readReceived()); err != nil {
		return nil, err
	}
	f := o.log.files
	f.noteReached(p)
	if p != (compactionProgress{}) {
		f.noted = &p
	}
	f.purge.raise(p.purged)
	e := p.swap
	if e == nil {
		return nil, nil
	}
	f.swapped = true
	if e.base < o.state.first || e.end > o.state.active.base {
		return nil, o.abortSwap()
	}
	fresh, err := f.fs.Stat(f.path(fileName(e.base, suffixLog) + suffixCleaned))
	switch {
	case err == nil && (o.how == Rebuild || fresh.Size != e.size):
		return nil, o.abortSwap()
	case err != nil && !vfs.IsNotExist(err):
		return nil, err
	case err != nil:
		renamed, err := f.fs.Stat(f.path(fileName(e.base, suffixLog)))
		if err != nil && !vfs.IsNotExist(err) {
			return nil, err
		}
		if err != nil || renamed.Size != e.size {
			return nil, o.abortSwap()
		}
	}
	if err := f.renameCleaned(e.base); err != nil {
		return nil, err
	}
	for _, base := range e.bases[1:] {
		if err := removeSegmentFiles(f, base); err != nil {
			return nil, err
		}
	}
	if err := f.fs.SyncDir(f.dir); err != nil {
		return nil, err
	}
	o.bases = slices.DeleteFunc(o.bases, func(base protocol.Offset) bool {
		return base > e.base && slices.Contains(e.bases, base)
	})
	f.manifestWanted.Add(1)
	p.pass.cleaned = max(p.pass.cleaned, e.end)
	f.noteReached(p)
	return &e.manifestEntry, nil
}

// keepSwap adds a completed swap to the manifest and writes that: the one on disk may still name the old
// segments, and the next compaction takes the swap off the record.
func (o *opening) keepSwap(manifest map[protocol.Offset]*manifestEntry, fresh *manifestEntry) error {
	manifest[fresh.base] = fresh
	var entries []manifestEntry
	for _, base := range slices.Sorted(maps.Keys(manifest)) {
		if e := manifest[base]; base <= fresh.base && e.end <= fresh.end || base >= fresh.end {
			entries = append(entries, *e)
		}
	}
	f := o.log.files
	if err := f.replace(nameManifest, encodeManifest(entries), true); err != nil {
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
	for _, suffix := range cleanedSuffixes {
		name := f.path(fileName(base, suffix))
		if err := f.fs.Rename(name+suffixCleaned, name); err != nil && !vfs.IsNotExist(err) {
			return err
		}
	}
	if err := f.remove(fileName(base, suffixErased)); err != nil {
		return err
	}
	f.named.Add(1)
	return nil
}

// removeCleaned removes the files of a new segment that is not needed.
func (f *files) removeCleaned(base protocol.Offset) error {
	for _, suffix := range cleanedSuffixes {
		if err := f.remove(fileName(base, suffix) + suffixCleaned); err != nil {
			return err
		}
	}
	return nil
}
