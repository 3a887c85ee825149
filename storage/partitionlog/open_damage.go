package partitionlog

import (
	"errors"
	"slices"
	"syscall"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// isLost reports whether the error of a read says that the content of a file is lost. Other errors, such as a
// wrong permission or a shortage, leave it to a later Open.
func isLost(err error) bool {
	return vfs.IsNotExist(err) || errors.Is(err, vfs.ErrTooLarge) || errors.Is(err, syscall.EIO) ||
		errors.Is(err, syscall.EBADMSG)
}

// requiredFileError returns the error for the failed read of a file without which a log cannot be opened.
func requiredFileError(name string, err error) error {
	switch {
	case vfs.IsNotExist(err):
		return &CorruptError{File: name, Reason: "it is missing"}
	case isLost(err):
		return &CorruptError{File: name, Reason: err.Error(), cause: err}
	}
	return err
}

// shortFile is a segment whose file is shorter than the State or the manifest says. A missing one has size 0.
type shortFile struct {
	segment *Segment
	size    SegmentPosition
}

// reportShortFiles reports the batches that lie beyond the ends of their files.
func (o *opening) reportShortFiles() {
	v := o.log.View()
	for _, short := range o.short {
		sp := v.span(v.find(short.segment.base))
		h, err := sp.acquire()
		if err != nil {
			continue // The first reader reports them.
		}
		if hole := sp.erased.Load(); hole != nil {
			short.size = max(short.size, hole.End.Position)
		}
		for at := short.size; at < sp.size; {
			shared, end := sp.sharedRanges().Part(at, sp.size)
			if shared == nil {
				_ = sp.examine(h.File, at, nil) // It returns the error that it is given.
			}
			at = end
		}
		h.Release()
	}
}

// repairDerivedFiles removes the offset indexes of segments whose batches have moved, and replaces a damaged
// chronik-compaction.
func (o *opening) repairDerivedFiles() error {
	f, v := o.log.files, View{segments: o.log.local.segments}
	for _, offset := range o.moved {
		if err := v.segments[v.find(offset)].removeIndexFile(format.SuffixIndex); err != nil {
			return err
		}
	}
	if !o.progressLost {
		_ = f.markPurged(f.purge.purged()) // After a failure, the next compaction creates it.
		return nil
	}
	if slices.ContainsFunc(o.short, func(short shortFile) bool { return short.segment != o.log.local.last() }) {
		name := f.path(format.NameProgress)
		return &CorruptError{File: name, Reason: "it may have named an unfinished segment swap"}
	}
	_ = f.rewriteProgress() // After a failure, the next Open finds it damaged again.
	return nil
}

// Settle completes an interrupted promotion of a future log and an interrupted swap of segments, as Open
// does, for a log that may be too damaged to be opened.
func Settle(fs vfs.FS, dir string, c Config, from State) error {
	s, err := format.DecodeState(from)
	if err != nil {
		return err
	}
	f := &files{fs: fs, dir: dir, handles: NewHandleCache(0, 0)}
	o := opening{state: s, log: &Log{files: f, config: c}}
	f.own()
	if err := o.recoverFutures(); err != nil {
		return err
	}
	if _, err := vfs.ReadFile(fs, f.path(format.NameProgress), format.MaxProgressBytes); err != nil {
		return nil // No swap is known.
	}
	if err := o.list(); err != nil {
		return err
	}
	fresh, err := o.finishSwap()
	if err != nil || fresh == nil {
		return err
	}
	manifest, err := o.readManifest()
	if err != nil {
		return err
	}
	return o.keepSwap(manifest, fresh)
}
