package partitionlog

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Open opens the log in dir as it was at a checkpoint, or a new one if from is nil; the caller then applies
// the later entries again. It lists the directory and checks sizes, but reads no segment, so a large log does
// not take longer.
//
// With Boot, files are cut back to the state, and segments above and below it are removed; with Rebuild,
// no segment is cut or removed. Files that are not named like ours are left alone.
//
// The batches of segment files that are missing or too short are reported as Damage.
//
// Errors: a *CorruptError if the producer snapshot or the table of remote segments is lost, or a segment
// together with the manifest; a directory of another topic; an existing log for which there is no state,
// because that means that the write-ahead log was lost.
func Open(fs vfs.FS, dir string, c Config, from State, how Mode) (*Log, error) {
	c = WithDefaults(c)
	if c.Handles == nil {
		c.Handles = NewHandleCache(0, 0)
	}
	o := opening{how: how, from: from, state: format.EmptyState(), fresh: from == nil}
	if from != nil {
		var err error
		if o.state, err = format.DecodeState(from); err != nil {
			return nil, fmt.Errorf("open %s: %w", dir, err)
		}
	}
	f := &files{
		fs: fs, dir: dir, handles: c.Handles, origin: Origin{c.Topic, c.TopicID, c.Partition}, cache: c.Cache,
	}
	if c.shared != nil {
		f.store, f.shared, f.group = c.shared.store, c.shared, c.group
	}
	f.indexInterval.Store(int64(c.IndexIntervalBytes))
	f.own()
	shard := attachment{shared: c.shared, group: c.group}
	o.log = &Log{files: f, config: c, local: localLog{files: f, shard: shard}}
	if err := o.run(); err != nil {
		return nil, fmt.Errorf("open %s: %w", dir, err)
	}
	return o.log, nil
}

// opening is an Open under way.
type opening struct {
	log   *Log
	how   Mode
	from  State
	state format.State
	fresh bool // there is no state
	bases []protocol.Offset
	// between are the segments whose base lies inside a segment of the manifest. They are left over from a
	// snapshot transfer; see local_replay.go.
	between []protocol.Offset
	named   map[string]bool // everything in the directory

	moved        []protocol.Offset // of shared ranges whose batches have got other positions
	short        []shortFile
	progressLost bool // chronik-compaction is damaged
}

func (o *opening) run() error {
	for _, step := range [...]func() error{
		o.findShared, o.openDirectory, o.refuseWithoutState, o.loadProducers, o.loadRemote, o.openSealed,
		o.openActive, o.repairDerivedFiles, o.clearOthers, o.loadErasures,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	o.loadGivenUp()
	l := o.log
	l.start, l.end, l.epochs = o.state.Start, o.state.End, o.state.Epochs
	l.producers.end, l.producers.open = o.state.ProducersEnd, o.state.Open
	l.producers.settle(l.end)
	l.local.noteCheckpoint(&o.state)
	if !o.fresh {
		l.files.issue(o.from, 0)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.publish()
	l.register()
	l.local.reportMissing()
	o.doubtGivenUp()
	o.reportShortFiles()
	l.local.maybeAskSorter(l.config.Compact)
	return nil
}

// openDirectory checks and lists the directory. A new log has none yet; see ensureDirectory.
func (o *opening) openDirectory() error {
	f := o.log.files
	f.metadata = format.EncodeMetadata(o.log.config.TopicID)
	optional := o.fresh || o.state.Shared.NoDirectory
	if optional {
		_, err := f.fs.Stat(f.dir)
		if vfs.IsNotExist(err) {
			f.absent.Store(true)
			if o.fresh {
				return nil
			}
			return o.recoverFutures()
		}
		if err != nil {
			return err
		}
	}
	if err := o.recoverFutures(); err != nil {
		return err
	}
	if _, err := f.fs.Stat(f.dir); vfs.IsNotExist(err) { // An unfinished future log was all that was left.
		return &CorruptError{File: f.dir, Reason: "it is missing", cause: err}
	}
	if err := f.ensureMetadata(o.log.config.TopicID, !optional); err != nil {
		return err
	}
	if optional {
		f.named.Add(1) // an earlier process may have created it without a sync
	}
	f.made = f.handles.parents.add(path.Dir(f.dir))
	return o.list()
}

// refuseWithoutState fails for a log that was checkpointed and has no state. It would begin at offset 0
// again and its files would be removed.
func (o *opening) refuseWithoutState() error {
	if !o.fresh || !o.named[format.NameEpochs] {
		return nil
	}
	what := "records"
	text, err := vfs.ReadFile(o.log.files.fs, o.log.files.path(format.NameEpochs), format.MaxEpochsFileBytes)
	if err == nil {
		if history, err := format.ParseEpochs(text); err == nil && len(history) > 0 {
			last := history[len(history)-1]
			what = fmt.Sprintf("records up to epoch %d, which began at offset %d,", last.Epoch, last.Start)
		}
	}
	return foreign("%s were checkpointed here, but the write-ahead log knows nothing of them: "+
		"it was lost or belongs to another data directory; "+
		"restore it, or move this directory away to start empty", what)
}

// list reads the directory.
func (o *opening) list() error {
	names, err := o.log.files.fs.List(o.log.files.dir)
	if err != nil {
		return requiredFileError(o.log.files.dir, err)
	}
	o.named = make(map[string]bool, len(names))
	for _, name := range names {
		o.named[name] = true
		offset, suffix, ok := format.ParseName(name)
		switch {
		case !ok:
		case suffix == format.SuffixLog:
			o.bases = append(o.bases, offset)
		case suffix == format.SuffixSnapshot:
			o.log.files.note(&o.log.files.snapshots, offset)
		case suffix == format.SuffixRemote:
			o.log.files.note(&o.log.files.remotes, offset)
		}
	}
	slices.Sort(o.bases)
	return nil
}

// loadProducers reads the producer snapshot that the state names.
func (o *opening) loadProducers() (err error) {
	l := o.log
	if o.state.SnapshotOffset == noOffset {
		l.producers.table, err = producers.ParseInline(o.state.Shared.Producers, l.config.MaxProducers)
		return err
	}
	name := l.files.path(format.FileName(o.state.SnapshotOffset, format.SuffixSnapshot))
	data, err := vfs.ReadFile(l.files.fs, name, producers.MaxSnapshotBytes)
	if err != nil {
		return requiredFileError(name, err)
	}
	if l.producers.table, err = producers.ParseSnapshot(data, l.config.MaxProducers); err != nil {
		return &CorruptError{File: name, Reason: err.Error()}
	}
	l.files.snapshot.Store(&snapshotRef{offset: o.state.SnapshotOffset, version: l.producers.table.Version})
	return nil
}

// openSealed takes up the closed segments: those from the state's first one up to its active one.
func (o *opening) openSealed() error {
	s := &o.state
	manifest, err := o.readManifest()
	if err != nil {
		return err
	}
	fresh, err := o.finishSwap()
	if err != nil {
		return err
	}
	if fresh != nil {
		if err := o.keepSwap(manifest, fresh); err != nil {
			return err
		}
	}
	for i, e := range s.Shared.Closed {
		manifest[e.Base], o.bases = &s.Shared.Closed[i], append(o.bases, e.Base)
	}
	slices.Sort(o.bases)
	o.bases = slices.Compact(o.bases)
	return o.chainSealed(manifest)
}

// chainSealed follows the closed segments by the manifest, and by the names of the files where it is lost.
func (o *opening) chainSealed(manifest closedSegments) error {
	active := o.state.Active.Base
	for base := o.state.First; base < active; {
		segment, end, err := o.sealedSegment(base, manifest[base])
		if err != nil {
			return err
		}
		if end > active {
			return o.missing(end)
		}
		o.log.local.segments = append(o.log.local.segments, segment)
		o.log.local.sealed += segment.info.Load().Size
		later, _ := slices.BinarySearch(o.bases, base+1)
		for ; later < len(o.bases) && o.bases[later] < end; later++ {
			o.between = append(o.between, o.bases[later])
		}
		switch {
		case end != noOffset:
			base = end
		case later < len(o.bases):
			base = o.bases[later]
		default:
			base = active
		}
	}
	return nil
}

func (o *opening) missing(base protocol.Offset) error {
	return &CorruptError{File: format.LogPath(o.log.files.dir, base), Reason: "it is missing"}
}

// sealedSegment returns a closed segment and the offset after it, noOffset if the manifest does not know.
func (o *opening) sealedSegment(
	base protocol.Offset, known *format.ManifestEntry,
) (*Segment, protocol.Offset, error) {
	s := newSegment(o.log.files, base)
	info, end := format.SealedInfo{}, noOffset
	if known != nil {
		info, end = known.SealedInfo, known.End
	}
	ranges := o.state.Shared.Between(base, end)
	s.setSharedRanges(ranges)
	s.readOnly = len(ranges) == 0
	if need := ranges.FileBytes(info.Size); need > 0 || s.readOnly {
		file, err := o.log.files.fs.Stat(s.Name())
		switch {
		case err != nil && (known == nil || !isLost(err)):
			return nil, 0, requiredFileError(s.Name(), err)
		case file.Size < need:
			o.short = append(o.short, shortFile{s, file.Size})
		case known != nil:
		case file.Size == 0 || file.Size > format.MaxSegmentBytes:
			return nil, 0, s.corrupt(file.Size, "the file has %d bytes, and is not in the manifest", file.Size)
		default:
			info.Size = file.Size
		}
	}
	s.info.Store(&info)
	s.inherited = ranges.FileBytes(info.Size) > 0
	s.logDurable.Store(info.Size)
	s.setIndexDurable(info.Mark)
	return s, end, nil
}

// closedSegments has the entries of a manifest by their base offsets.
type closedSegments = map[protocol.Offset]*format.ManifestEntry

// readManifest returns the entries of the manifest by base offset. One that is missing or damaged only costs
// scans later. One that cannot be opened for want of descriptors is neither.
func (o *opening) readManifest() (closedSegments, error) {
	known := closedSegments{}
	if !o.named[format.NameManifest] {
		return known, nil
	}
	data, err := vfs.ReadFile(o.log.files.fs, o.log.files.path(format.NameManifest), format.MaxManifestBytes)
	if vfs.IsNoSpace(err) {
		return nil, err
	}
	if err != nil {
		return known, nil
	}
	entries, _ := format.ParseManifest(data) // A damaged one has none.
	for i := range entries {
		known[entries[i].Base] = &entries[i]
	}
	return known, nil
}

// openActive takes up the segment that the state was appending to.
func (o *opening) openActive() error {
	l, active := o.log, &o.state.Active
	l.local.active.IndexBuilder = *active
	s := newSegment(l.files, active.Base)
	s.reopened = true
	l.local.segments = append(l.local.segments, s)
	ranges := o.state.Shared.Between(active.Base, o.state.End)
	s.setSharedRanges(ranges)
	if active.Size == 0 {
		return nil
	}
	kept := ranges.FileBytes(active.Size)
	file, err := l.files.fs.Stat(s.Name())
	if err != nil && !vfs.IsNotExist(err) {
		return requiredFileError(s.Name(), err)
	}
	if file.Size < kept {
		o.short = append(o.short, shortFile{s, file.Size})
	}
	s.inherited = kept > 0
	s.logDurable.Store(active.Size)
	s.setIndexDurable(active.Current)
	if o.how == Rebuild {
		return nil
	}
	return o.cutActive(s, file.Size, kept)
}

// cutActive truncates the files of the active segment to the state.
func (o *opening) cutActive(s *Segment, size, kept SegmentPosition) error {
	if size > kept {
		if err := o.cut(s.Name(), kept); err != nil {
			return err
		}
	}
	for _, index := range o.state.Active.Current.Files() {
		name := s.name(index.Suffix)
		file, err := o.log.files.fs.Stat(name)
		if isLost(err) {
			continue // it is computed, and written again, when it is needed
		}
		if err == nil && file.Size > int64(index.Size) {
			err = o.cut(name, int64(index.Size))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *opening) cut(name string, size SegmentPosition) error {
	file, err := o.log.files.fs.OpenReadWrite(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return file.Truncate(size)
}

// clearOthers handles our files that are not part of the state: segments that were removed from the log but
// not yet from the disk, segments and snapshots of a later state, and files that were being written.
func (o *opening) clearOthers() error {
	if o.how == Rebuild {
		o.removeUnfinished()
		return o.keepOthers()
	}
	for _, name := range slices.Sorted(maps.Keys(o.named)) {
		if !format.IsTemporary(name) && !o.isStray(name) {
			continue
		}
		if err := o.log.files.remove(name); err != nil {
			return err
		}
		o.log.files.named.Add(1)
	}
	o.log.files.snapshots = nil
	if o.state.SnapshotOffset != noOffset {
		o.log.files.note(&o.log.files.snapshots, o.state.SnapshotOffset)
	}
	return nil
}

// isStray reports whether a file is named like ours but not part of the state.
func (o *opening) isStray(name string) bool {
	offset, suffix, ok := format.ParseName(name)
	if !ok {
		return false
	}
	if suffix == format.SuffixSnapshot {
		return offset != o.state.SnapshotOffset
	}
	if suffix == format.SuffixRemote {
		return uint64(offset) != o.state.Remote
	}
	if slices.Contains(o.between, offset) {
		return true
	}
	active := &o.state.Active
	local := View{segments: o.log.local.segments}
	if i := local.find(offset); i >= 0 && suffix == format.SuffixLog && local.segments[i].base == offset &&
		!local.segments[i].inherited {
		return true // no checkpoint has recorded this copy, and its name may not be durable
	}
	return offset < o.state.First || offset > active.Base || (offset == active.Base && active.Size == 0)
}

// keepOthers notes which files of an earlier part of this process lie outside the state: those below are
// removed with the next checkpoint, those above are written again.
func (o *opening) keepOthers() error {
	l, active := o.log, &o.state.Active
	l.files.markObsolete(o.between...)
	for _, base := range o.bases {
		switch {
		case base < o.state.First:
			l.local.retired = append(l.local.retired, newSegment(l.files, base))
		case base > active.Base:
			l.local.replay.bases = append(l.local.replay.bases, base)
		}
	}
	l.files.named.Add(1) // the names that were made since the checkpoint may not be durable yet
	return l.local.replay.look(l.local.last())
}
