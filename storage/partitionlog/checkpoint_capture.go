package partitionlog

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// State is the durable state of a log at a checkpoint. To all other packages it is opaque bytes; package
// internal/format has their layout.
type State []byte

// capture is the state of the log that a flush needs, at one moment. It shares memory with the log but
// nothing that the log changes.
type capture struct {
	files     *files
	number    uint64 // counts the captures of a Log
	state     format.State
	segments  []segmentCapture // to be synced
	active    segmentCapture
	manifest  []format.ManifestEntry // nil: as on disk
	wanted    uint64                 // manifestWanted at the time
	producers *producers.Table
	inline    bool // the producers go into the State
	remote    *RemoteTable
}

// Capture records the current state of the log, which is cheap, and returns a function that makes this state
// durable. That function fsyncs the segments, writes and fsyncs their indexes and the producer snapshot, and
// returns the durable State. It may run on any goroutine while appends continue. Flushes of one directory are
// serialized, and an older flush that runs late does no harm. After an error the log accepts no more writes,
// unless the disk was full (vfs.IsNoSpace): then the next flush may succeed.
func (l *Log) Capture() (flush func() (State, error), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.capture()
}

func (l *Log) capture() (flush func() (State, error), err error) {
	if err := l.usable(); err != nil {
		return nil, err
	}
	if s := l.local.last(); s.rewriteIndex.Load() && s.index.Load() != nil {
		// A reader has rebuilt the index of the active segment; as it is in memory, the files may have it
		// too.
		if err := l.local.load(l.View()); err != nil {
			return nil, l.files.fail(err)
		}
	}
	l.captures++
	l.local.shard.recentBytes /= 2
	c := &capture{files: l.files, number: l.captures, remote: l.remote}
	c.producers = new(l.producers.table.Clone())
	c.state = format.State{
		Start: l.start, End: l.end, First: l.local.segments[0].base, Active: l.local.active.IndexBuilder,
		ProducersEnd: l.producers.end, Epochs: l.epochs, Shared: l.local.captureShared(),
	}
	c.inline = l.local.shard.inlinesProducers(c.producers.Len())
	l.local.shard.countIndex(l.local.active.Bytes())
	if l.remote != nil {
		c.state.Remote, c.state.RemoteStart = l.remote.Number, l.remote.Start
		c.state.EvictTo = l.eviction.allowed
	}
	if l.Behind() {
		c.state.Open = l.producers.open
	}
	c.state.Active.Indexes = format.Indexes{}
	c.active = l.local.captureSegment(l.local.last(), l.config.indexLag)
	l.local.forgetSynced()
	for _, s := range l.local.unsynced {
		c.segments = append(c.segments, l.local.captureSegment(s, l.config.indexLag))
	}
	l.local.captureManifest(c)
	return c.flush, nil
}

// flush makes the captured state durable. The order does not matter: nothing refers to any of it before the
// returned state is in the write-ahead log.
func (c *capture) flush() (s State, err error) {
	err = c.exclusively(func() error {
		if err := c.write(); err != nil {
			return err
		}
		s = c.state.Encode()
		c.files.issue(s, c.number)
		return nil
	})
	return s, err
}

// flushSegments makes the captured segments and their manifest durable, without a State.
func (c *capture) flushSegments() error {
	return c.exclusively(func() error {
		if err := c.writeSegments(); err != nil || c.files.absent.Load() {
			return err
		}
		return c.syncDirectory()
	})
}

// exclusively runs write while no other flush of the directory runs.
func (c *capture) exclusively(write func() error) error {
	flushing := c.files.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	if err := c.files.failure(); err != nil {
		return err
	}
	if c.files.superseded() {
		return ErrClosed
	}
	if err := write(); err != nil {
		return c.files.failUnlessFull(fmt.Errorf("flush %s: %w", c.files.dir, err))
	}
	return nil
}

func (c *capture) write() error {
	if c.files.store == nil {
		if err := c.files.ensureDirectory(); err != nil {
			return err
		}
	}
	if err := c.writeSegments(); err != nil {
		return err
	}
	c.active.describeIndex(&c.state.Active)
	if err := c.writeRemote(); err != nil {
		return err
	}
	snapshot, err := c.writeSnapshot()
	if err != nil {
		return err
	}
	if c.state.Shared.NoDirectory = c.files.absent.Load(); !c.state.Shared.NoDirectory {
		if err := c.syncDirectory(); err != nil {
			return err
		}
	}
	c.files.remoteDurable.Store(c.remote.count())
	c.files.snapshot.Store(snapshot)
	c.state.SnapshotOffset = noOffset
	if snapshot != nil {
		c.state.SnapshotOffset = snapshot.offset
	}
	return nil
}

func (c *capture) writeSegments() error {
	if err := c.files.removeObsolete(); err != nil {
		return err
	}
	for i := range c.segments {
		if err := c.segments[i].flush(); err != nil {
			return err
		}
	}
	// The fsyncs may have taken long. If another Log has been opened on the directory meanwhile, possibly for
	// another topic, it writes the remaining files itself.
	if c.files.superseded() {
		return ErrClosed
	}
	if c.wanted <= c.files.manifestWritten.Load() {
		c.manifest = nil // a later capture was flushed before this one, and its manifest knows more
	}
	if c.manifest == nil {
		return nil
	}
	return c.files.replace(format.NameManifest, format.EncodeManifest(c.manifest), true)
}

// syncDirectory makes the names of the written files durable. It touches no file if nothing has changed.
func (c *capture) syncDirectory() error {
	if err := c.files.settleMetadata(); err != nil {
		return err
	}
	if err := c.files.syncNames(); err != nil {
		return c.files.fail(err)
	}
	if c.manifest == nil {
		return nil
	}
	c.files.manifestWritten.Store(c.wanted)
	return c.files.forgetSwap()
}

// writeSnapshot writes the producer table if it changed since the last time, and returns the snapshot that
// holds it: nil for a table that is empty or goes into the State.
func (c *capture) writeSnapshot() (*snapshotRef, error) {
	if c.inline || c.producers.Len() == 0 {
		c.state.Shared.Producers = producers.EncodeInline(c.producers)
		return nil, nil
	}
	if last := c.files.snapshot.Load(); last != nil && last.version == c.producers.Version {
		return last, nil
	}
	ref := &snapshotRef{offset: c.state.ProducersEnd, version: c.producers.Version}
	name, data := format.FileName(ref.offset, format.SuffixSnapshot), producers.EncodeSnapshot(c.producers)
	if c.files.note(&c.files.snapshots, ref.offset) {
		return ref, c.files.create(name, data)
	}
	return ref, c.files.replace(name, data, true) // the last State may need the one that has the name
}

// numberedFiles has the numbers of the .snapshot files or of the .remote files that exist.
type numberedFiles []protocol.Offset

// note adds the number of a file, and reports whether it is a new one.
func (f *files) note(existing *numberedFiles, number protocol.Offset) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Contains(*existing, number) {
		return false
	}
	*existing = append(*existing, number)
	return true
}

// removeBelow removes the files that are older than that of a durable State.
func (f *files) removeBelow(existing *numberedFiles, suffix string, keep protocol.Offset) error {
	f.mu.Lock()
	var older []protocol.Offset
	*existing = slices.DeleteFunc(*existing, func(number protocol.Offset) bool {
		if number < keep {
			older = append(older, number)
		}
		return number < keep
	})
	f.mu.Unlock()
	for _, number := range older {
		if err := f.remove(format.FileName(number, suffix)); err != nil {
			return err
		}
		f.named.Add(1)
	}
	return nil
}

// Checkpointed tells the log that a State is durable in the write-ahead log. Files that only earlier states
// needed are removed, and leader-epoch-checkpoint is updated. A log without changes since then releases its
// memory and descriptors. A State of another Log on the directory, or one older than the last notice, changes
// nothing.
func (l *Log) Checkpointed(checkpoint State) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return err
	}
	s, err := format.DecodeState(checkpoint)
	if err != nil || !l.files.acknowledge(checkpoint) {
		return err
	}
	l.local.noteCheckpoint(&s)
	l.local.maybeAskSorter(l.config.Compact)
	if err := l.futureLog.dropStale(&s, l.files); err != nil {
		return l.files.fail(err)
	}
	for len(l.local.retired) > 0 && l.local.retired[0].base < s.First {
		if err := l.local.retired[0].remove(); err != nil {
			return l.files.fail(err)
		}
		l.local.retired = l.local.retired[1:]
		l.publish()
	}
	if len(l.local.retired) == 0 {
		l.local.retired = nil
	}
	keep := s.SnapshotOffset
	if keep == noOffset {
		keep = s.ProducersEnd // a later state may have one from there on, also below the end of the log
	}
	if err := l.files.removeBelow(&l.files.snapshots, format.SuffixSnapshot, keep); err != nil {
		return l.files.fail(err)
	}
	if err := l.files.removeBelow(&l.files.remotes, format.SuffixRemote, protocol.Offset(s.Remote)); err != nil {
		return l.files.fail(err)
	}
	// The State has the epochs, so their file can wait for a later checkpoint.
	if !s.Shared.NoDirectory && !slices.Equal(s.Epochs, l.epochsWritten) && l.local.shard.shared.sparesInodes() {
		if err := l.files.replace(format.NameEpochs, s.Epochs.File(), false); err != nil {
			return l.files.failUnlessFull(err)
		}
		l.epochsWritten = s.Epochs
	}
	if s.End == l.end && l.local.releaseIdle() {
		l.publish()
	}
	return nil
}
