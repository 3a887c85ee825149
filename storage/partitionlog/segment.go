package partitionlog

import (
	"path"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// SegmentPosition is a byte position within a segment's log file.
type SegmentPosition = int64

// files is what all segments of one log share.
type files struct {
	fs      vfs.FS
	dir     string
	handles *HandleCache
	store   *sharedlog.Store // nil if the log has no shared ranges
	shared  *Shared          // receives reports of damage; may be nil
	group   wal.GroupID
	origin  Origin
	readers *readers
	cache   *PartCache // nil: the node has no bucket
	// part is set if the files are not of a log, but of a part of a remote segment. Their names begin with
	// prefix then.
	part   *cachedPart
	prefix string
	// indexInterval is Config.IndexIntervalBytes for readers that rebuild an index.
	indexInterval atomic.Int64
	// repairs counts the damage that has ended.
	repairs atomic.Uint64

	// broken is the first failed write or sync. After it nothing is written any more: the content of the
	// files is unknown, and only going back to the last checkpoint makes it known again.
	broken atomic.Pointer[error]
	// named counts changes of names in the directory; namesSynced is the count up to which they are durable.
	// A change is counted after it is made: a flush may sync the directory at any moment.
	named, namesSynced atomic.Uint64
	// made is the number of the directory among those that its parent has got, see parentNames.
	made uint64
	// metadata is the content of partition.metadata as long as that is not durable. The file was written and
	// closed, so it is written once more: a later sync would not report that the data was lost. Guarded by
	// the lock of flushes.
	metadata []byte
	// naming is held while names are made durable. namingFailed is the first such sync that failed.
	naming       liveness.Mutex
	namingFailed error
	// manifestWanted counts reasons to write the manifest; manifestWritten is the count it was written at.
	manifestWanted, manifestWritten atomic.Uint64
	// swaps is how many swaps of segments there have been on the directory, up to the last of this
	// Log. Guarded by HandleCache.owning.
	swaps uint64
	// opened is the number of this Log among all that the node has opened. Guarded in the same way.
	opened uint64
	// progress is how far compaction has come, as chronik-compaction says without a swap; nil: nowhere.
	progress atomic.Pointer[format.CompactionProgress]
	// purge is what compaction has taken that a replica which was away may lack (compaction_purge.go).
	purge purge
	// noting is held while chronik-compaction is written, noted is its content.
	noting liveness.Mutex
	noted  *format.CompactionProgress // nil: nothing
	marked bool                       // chronik-purged exists
	// swapped says that chronik-compaction names a swap of segments that is over. Guarded by the lock
	// of flushes.
	swapped bool
	// absent is set while the directory of a new log is not created yet.
	absent atomic.Bool
	// received is the end of the last snapshot transfer to a compacted log; see compaction_purge.go.
	received atomic.Int64
	// snapshot is the producer snapshot that is on disk and durable, nil if there is none.
	snapshot atomic.Pointer[snapshotRef]
	// remoteDurable is the number of the table of remote segments that the last flush has made durable.
	remoteDurable atomic.Uint64

	mu        sync.Mutex
	issued    issuedStates
	snapshots numberedFiles
	remotes   numberedFiles
	obsolete  []protocol.Offset // segments that are of no use, see local_replay.go
}

// snapshotRef names a producer snapshot and says which version of the table it holds.
type snapshotRef struct {
	offset  protocol.Offset
	version uint64
}

func (f *files) path(name string) string { return path.Join(f.dir, f.prefix+name) }

// fail notes the first failure and returns it.
func (f *files) fail(err error) error {
	f.broken.CompareAndSwap(nil, &err)
	return *f.broken.Load()
}

// failUnlessFull is fail for writes of files that the next flush or checkpoint writes again from memory. A
// full disk does them no harm, and a log without writes must recover by itself when there is space.
func (f *files) failUnlessFull(err error) error {
	if vfs.IsNoSpace(err) && f.failure() == nil {
		return err
	}
	return f.fail(err)
}

// failure returns the first failure, nil if there was none.
func (f *files) failure() error {
	if err := f.broken.Load(); err != nil {
		return *err
	}
	return nil
}

// Segment is one segment of a log: a .log file with its indexes. All views share it; its methods may be
// called from any goroutine.
type Segment struct {
	base  protocol.Offset
	files *files
	// readOnly says that an earlier process closed it.
	readOnly bool
	// reopened says that Open took it up as the active one. It may have cut the file, or an Open before it,
	// and that need not be durable yet.
	reopened bool
	// diverged stays set once longer was set. Guarded by the lock of the log.
	diverged bool
	// inherited says that the State which Open got has bytes in the file.
	inherited bool
	// longer says that the file continues beyond the segment, which is closed (local_replay.go).
	longer atomic.Bool
	// shared are the parts of the segment that lie in the shared log; see sharedRanges.
	shared atomic.Pointer[format.SharedRanges]
	// erased describes the hole at the beginning, and is nil without one. It changes under opening.
	erased atomic.Pointer[format.Erasure]
	erase  eraseProgress

	handle  atomic.Pointer[filecache.Handle]
	written atomic.Pointer[filecache.Handle] // has unsynced data
	opening liveness.Mutex                   // one goroutine at a time opens the file
	gone    atomic.Bool
	// replaced says that the segment is gone because a compacted one has taken its place.
	replaced atomic.Bool

	info    atomic.Pointer[format.SealedInfo] // nil while it is the active segment
	index   atomic.Pointer[loadedIndex]
	loading liveness.Mutex     // one goroutine at a time loads the index
	partial *partialIndexError // guarded by loading

	// The damage in the file and in the shared ranges. See maxDamage for their bound.
	damage, sharedDamage fileDamage

	syncing    sync.Mutex // held for one call to the disk
	syncFailed *error     // the first failed sync, as a pointer to save memory; guarded by syncing

	// logDurable is how many bytes of the log file are known to be durable, filed what the index files durably
	// hold; nil: nothing. Only flushes write them.
	logDurable atomic.Int64
	filed      atomic.Pointer[format.IndexMark]
	// rewriteIndex says that the index files on disk are not a prefix of the index in memory.
	rewriteIndex atomic.Bool

	// These belong to erase, and take no further memory here.
	erasureAnnounced  bool // States have version 8 while this is the first segment
	divergedAtZeroing bool // the value of diverged when step 4 began
}

// loadedIndex is the index of a segment that is not (or no longer) in the hands of the owner.
type loadedIndex struct {
	format.Indexes
	wanted format.IndexMark // the expected checksums when it was loaded
	// sinceEntry is IndexBuilder.SinceEntry if the index was rebuilt by a scan, else -1.
	sinceEntry int
	slot       filecache.Slot
}

// loadedIndexOverhead is roughly the memory of a loaded index beyond its entries.
const loadedIndexOverhead = 128

func newSegment(f *files, base protocol.Offset) *Segment { return &Segment{base: base, files: f} }

// Name returns the path of the .log file.
func (s *Segment) Name() string { return s.name(format.SuffixLog) }

func (s *Segment) name(suffix string) string { return s.files.path(format.FileName(s.base, suffix)) }

// acquire returns the open file with one reference for the caller. A segment that retention has removed
// answers ErrOffsetOutOfRange.
func (s *Segment) acquire() (*filecache.Handle, error) { return s.open(false) }

// acquireForAppend is acquire for the owner: it creates the file if it does not exist.
func (s *Segment) acquireForAppend() (*filecache.Handle, error) { return s.open(true) }

// open returns the cached file, or opens it and hands it to the cache.
func (s *Segment) open(create bool) (*filecache.Handle, error) {
	if h := s.handle.Load(); h != nil && h.Retain() {
		h.Slot.Touch()
		return h, nil
	}
	s.opening.Lock()
	defer s.opening.Unlock()
	if h := s.handle.Load(); h != nil && h.Retain() {
		return h, nil
	}
	if s.gone.Load() {
		return nil, s.lost()
	}
	if h := s.writtenTo(); h != nil {
		return h, nil // the cache has dropped it and is about to sync it
	}
	if s.files.outdated() {
		return nil, errReplaced
	}
	file, err := s.openFile(create)
	if err != nil {
		return nil, err
	}
	if h := s.writtenTo(); h != nil {
		_ = file.Close() // it was opened too late to hear of it if that write was lost
		return h, nil
	}
	h := new(filecache.Handle).Init(file)
	h.Retain() // for the cache
	h.Slot = filecache.Slot{Cost: 1, Drop: func() { s.drop(h) }}
	s.handle.Store(h)
	s.files.handles.files.Add(&h.Slot)
	return h, nil
}

// lost returns why the files of the segment are gone.
func (s *Segment) lost() error {
	if s.replaced.Load() {
		return errReplaced
	}
	return ErrOffsetOutOfRange
}

// lostForGood is lost for callers that have not locked opening. It waits for a running swap: a caller
// that learns that the segment was replaced finds a view with the new one.
func (s *Segment) lostForGood() error {
	s.opening.Lock()
	defer s.opening.Unlock()
	return s.lost()
}

func (s *Segment) openFile(create bool) (vfs.File, error) {
	if s.readOnly {
		return s.files.fs.Open(s.Name())
	}
	file, err := s.files.fs.OpenReadWrite(s.Name())
	if err == nil || !create || !vfs.IsNotExist(err) {
		return file, err
	}
	if err := s.files.ensureDirectory(); err != nil {
		return nil, err
	}
	file, err = s.files.fs.Create(s.Name())
	if err == nil {
		s.files.named.Add(1)
	}
	return file, err
}

// cutTo truncates a segment that is about to be closed to its end: beyond it may be
// the rest of a failed write, which no reader has ever seen. It is durable
// at once: if the manifest is lost, the size of the file counts.
func (s *Segment) cutTo(end SegmentPosition) error {
	h, err := s.acquireForAppend()
	if isLost(err) {
		return nil // Readers report it, and appends go on in the next segment.
	}
	if err != nil {
		return err
	}
	defer h.Release()
	size, err := h.File.Size()
	if err != nil || size <= end && !s.reopened {
		return err
	}
	if size > end {
		if err := h.File.Truncate(end); err != nil {
			return err
		}
	}
	return s.sync(h)
}

// closeFile releases the file; it closes when the last reader has finished.
func (s *Segment) closeFile() {
	h := s.handle.Load()
	if h != nil {
		s.files.handles.files.Remove(&h.Slot)
	}
	if h := s.written.Load(); h != nil && s.gone.Load() {
		h.Unpin(filecache.AnyWrites)
	}
}

// dropIndex frees the loaded index, if it is one that can be loaded again.
func (s *Segment) dropIndex() { s.forget(s.index.Load()) }

// forget takes an index out of the cache, which may have done so before.
func (s *Segment) forget(x *loadedIndex) {
	if x != nil {
		s.files.handles.indexes.Remove(&x.slot)
	}
}

// keepIndex publishes a loaded index that the cache may drop. It gives way to a pinned one: the owner closed
// the segment while a reader of an older view was loading.
func (s *Segment) keepIndex(x *loadedIndex) {
	x.slot.Cost, x.slot.Drop = int64(x.Bytes()+loadedIndexOverhead), func() { s.index.CompareAndSwap(x, nil) }
	for {
		old := s.index.Load()
		if old != nil && old.pinned() {
			return
		}
		if s.index.CompareAndSwap(old, x) {
			s.forget(old)
			s.files.handles.indexes.Add(&x.slot)
			return
		}
	}
}

// pinned reports whether the index has to stay in memory because the files do not have it yet.
func (x *loadedIndex) pinned() bool { return x.slot.Drop == nil }

// setIndexDurable notes what the index files durably hold.
func (s *Segment) setIndexDurable(m format.IndexMark) { s.filed.Store(&m) }

// durableIndex returns what the index files durably hold.
func (s *Segment) durableIndex() format.IndexMark {
	if m := s.filed.Load(); m != nil {
		return *m
	}
	return format.IndexMark{}
}

// indexDurable reports whether so much of the index files is durable.
func (s *Segment) indexDurable(m format.IndexMark) bool { return s.durableIndex().Reaches(m) }

// pinIndex publishes an index that the files do not have yet.
func (s *Segment) pinIndex(x format.Indexes, mark format.IndexMark) {
	s.forget(s.index.Swap(&loadedIndex{Indexes: x, wanted: mark, sinceEntry: -1}))
}

// unpinIndex gives a pinned index to the cache once the files have it.
func (s *Segment) unpinIndex() {
	x := s.index.Load()
	if x == nil || !x.pinned() {
		return
	}
	if s.index.CompareAndSwap(x, nil) {
		s.keepIndex(&loadedIndex{Indexes: x.Indexes, wanted: x.wanted, sinceEntry: -1})
	}
}

// dropCached frees the descriptor and the index of a segment that is gone.
func (s *Segment) dropCached() {
	s.closeFile()
	s.dropIndex()
	s.index.Store(nil)
}

// remove removes the files of the segment. Readers that have the log open keep it; others are told that the
// offset is gone. The space may come back a moment later.
func (s *Segment) remove() error {
	s.opening.Lock()
	s.gone.Store(true)
	s.opening.Unlock()
	s.dropCached()
	f := s.files
	return removeEach(f, s.base, func(name string) error { return f.handles.remover.Remove(f.fs, name) })
}

// removeSegmentFiles removes the files of the segment that starts at base, as far as they exist. Their
// space is there for the next write.
func removeSegmentFiles(f *files, base protocol.Offset) error {
	return removeEach(f, base, f.fs.Remove)
}

func removeEach(f *files, base protocol.Offset, remove func(name string) error) error {
	for _, suffix := range format.SegmentSuffixes {
		err := remove(f.path(format.FileName(base, suffix)))
		if err != nil && !vfs.IsNotExist(err) {
			return err
		}
		if err == nil {
			f.named.Add(1)
		}
	}
	return nil
}

// noOffset stands for an offset that is not known, or does not exist.
const noOffset = protocol.NoOffset
