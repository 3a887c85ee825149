package partitionlog

import (
	"path"
	"slices"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// These methods tell a checkpoint, or a Sort, what the segments need to become durable.

func (l *localLog) captureSegment(s *Segment, lag SegmentPosition) segmentCapture {
	ranges := s.sharedRanges()
	c := segmentCapture{segment: s, lazy: len(ranges) > 0, lag: lag}
	if a := &l.active; s == l.last() {
		c.size, c.inFile = a.Size, ranges.FileBytes(a.Size)
		c.loaded, c.index, c.mark = a.loaded, a.Indexes, a.Current
		return c
	}
	info := s.info.Load()
	c.size, c.inFile, c.sealed = info.Size, ranges.FileBytes(info.Size), true
	if x := s.index.Load(); x != nil && x.Covers(info.Mark) {
		c.index, c.mark, c.loaded = x.Indexes, info.Mark, true
	}
	return c
}

// forgetSynced drops the closed segments that need nothing more and takes up those whose index files a
// reader found damaged.
func (l *localLog) forgetSynced() {
	l.unsynced = slices.DeleteFunc(slices.Clone(l.unsynced), func(s *Segment) bool {
		info := s.info.Load()
		return info != nil && s.synced(info) && !s.rewriteIndex.Load() && !s.longer.Load()
	})
	for _, s := range l.segments {
		if s.rewriteIndex.Load() && !slices.Contains(l.unsynced, s) {
			l.unsynced = append(l.unsynced, s)
		}
	}
}

func (l *localLog) captureManifest(c *capture) {
	c.wanted = l.files.manifestWanted.Load()
	if c.wanted != l.files.manifestWritten.Load() {
		c.manifest = l.manifest()
	}
}

// manifest returns the manifest of the closed segments. The State describes those with shared ranges.
func (l *localLog) manifest() []format.ManifestEntry {
	entries := make([]format.ManifestEntry, 0, len(l.segments))
	for i, s := range l.segments[:len(l.segments)-1] {
		if s.info.Load().Known && len(s.sharedRanges()) == 0 {
			entries = append(entries, l.closedEntry(i))
		}
	}
	return entries
}

// closedEntry describes the closed segment with the number i.
func (l *localLog) closedEntry(i int) format.ManifestEntry {
	s := l.segments[i]
	return format.ManifestEntry{Base: s.base, End: l.segments[i+1].base, SealedInfo: *s.info.Load()}
}

// flushManifest makes the manifest and all names durable. The caller holds the locks of derivedFile.rewrite.
func (l *localLog) flushManifest() error {
	c := &capture{files: l.files}
	l.captureManifest(c)
	if err := c.writeSegments(); err != nil {
		return err
	}
	return c.syncDirectory()
}

// captureShared returns the shared ranges of the log, and describes the closed segments that have any.
func (l *localLog) captureShared() format.SharedState {
	state := format.SharedState{TopicID: l.files.origin.TopicID, Name: path.Base(l.files.dir)}
	state.Erased = l.segments[0].erasureAnnounced
	for i, s := range l.segments {
		ranges := s.sharedRanges()
		state.Ranges = append(state.Ranges, ranges...)
		if s.info.Load() != nil && len(ranges) > 0 {
			state.Closed = append(state.Closed, l.closedEntry(i))
		}
	}
	return state
}

// syncRestored syncs the appended data, which a flush would have to do anyway.
func (l *localLog) syncRestored(lag SegmentPosition) error {
	flushing := l.files.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	for _, s := range l.unsynced {
		captured := l.captureSegment(s, lag)
		if err := captured.flush(); err != nil {
			return l.files.fail(err)
		}
	}
	return nil
}

// noteCheckpoint takes note of a durable State.
func (l *localLog) noteCheckpoint(s *format.State) {
	l.checkpointed, l.sortable = max(l.checkpointed, s.ImmutableBelow()), max(l.sortable, s.End)
	l.segments[0].noteErasable(s)
}

// releaseIdle frees what an idle log does not need: the index entries that the files have by now, the
// positions of recent batches and the file descriptors. It returns false if a flush still needs them.
func (l *localLog) releaseIdle() bool {
	l.forgetSynced()
	s := l.last()
	if n := len(l.unsynced); n > 1 || n == 1 && l.unsynced[0] != s {
		return false
	}
	if s.rewriteIndex.Load() || s.logDurable.Load() < l.active.Size {
		return false
	}
	l.unsynced = nil
	if l.active.loaded && s.indexDurable(l.active.Current) {
		l.active.Indexes, l.active.loaded = format.Indexes{}, false
		l.shard.countIndex(0)
	}
	l.active.tail, l.active.buffers = nil, nil
	s.closeFile()
	return true
}
