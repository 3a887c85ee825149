package sharedlog

import (
	"errors"
	"math"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Claim says that a checkpoint needs the batches that a Raft group wrote from Base up to Next. After an
// unclean recovery, Group may be a predecessor of the group that has the checkpoint.
type Claim struct {
	Group      wal.GroupID
	Base, Next protocol.Offset
}

// UnknownClaim stands for the claims of a checkpoint that cannot be decoded. It may need any file, so the
// Store then refuses to open, and to collect.
var UnknownClaim = Claim{Group: math.MaxUint64}

var errUnknownClaim = errors.New("a partition has a checkpoint that this version cannot read; " +
	"start the version that wrote it, or a later one")

// Store is the catalog of the batches in the files of one WAL. Any goroutine may read batches. The methods of
// wal.Keeper belong to the owner of the WAL, and those in collect.go and erase.go, WriteIndexes and Offload
// to one other goroutine.
type Store struct {
	inventory
	dir     directory
	streams streamTable

	// These belong to the owner of the WAL.
	replayed map[uint32][]placed // nil once the WAL is open
	move     *move               // nil unless the WAL moves entries

	// summaryMu guards summaries and file.summary, and is held while runs move between memory and summary
	// files. The WAL never takes it, and a reader only to repair a damaged summary file.
	summaryMu liveness.Mutex
	summaries []*summaryFile // ascending

	dropped []uint32 // see RemoveUnreused
	blocks  blockCache
	handles handles
	buffers sendBuffers
	fresh   freshBatches
	demand  demand
}

var _ wal.Keeper = (*Store)(nil)

// directory names, reads and writes the files beside the WAL. It keeps nothing of their content.
type directory struct {
	fs   vfs.FS
	path string
}

func (d directory) logPath(f *file) string { return wal.FilePath(d.path, f.sequence) }

// file is a WAL file with batches.
type file struct {
	sequence uint32
	kept     atomic.Bool
	indexed  atomic.Bool
	lost     bool // the start has found only its index, which still has the sizes of its batches
	// suspect marks a file without an index while claimed batches are missing. They may be in a damaged part
	// of it, so it is not deleted.
	suspect    bool
	size       int64         // 0 until it is measured
	batchBytes int64         // of all its batches, as of then
	usage      *Usage        // set while Collect works it out
	summary    *summaryFile  // nil while its runs are in memory
	extent     atomic.Uint32 // no batch is known to end after this position
	// sent says that a socket may still refer to its pages after sendfile, so it must not be overwritten.
	sent    atomic.Bool
	gone    atomic.Bool
	damaged atomic.Bool // see damage_marker.go
}

// placed is a batch with its place in a file.
type placed struct {
	group          wal.GroupID
	base, next     protocol.Offset
	maxTimestamp   int64
	epoch          protocol.LeaderEpoch
	position, size uint32
}

// place returns false for an entry that is not a batch.
func place(position int64, group wal.GroupID, data []byte) (placed, bool) {
	h, ok := batch.PeekHeader(data)
	return placed{
		group: group, base: h.BaseOffset, next: h.NextOffset(), maxTimestamp: h.MaxTimestamp,
		epoch: h.LeaderEpoch, position: uint32(position), size: uint32(len(data)),
	}, ok && h.Size == len(data)
}

// New returns the Store for the WAL in dir, to be passed to wal.Open. claims decodes wal.Checkpoint.Machine.
// If it is nil, every checkpoint claims all batches of its group.
func New(fs vfs.FS, dir string, claims func(machine []byte) []Claim) *Store {
	s := &Store{dir: directory{fs, dir}, replayed: map[uint32][]placed{}, inventory: inventory{
		claimsOf: claims, files: map[uint32]*file{}, claims: map[wal.GroupID][]Claim{},
		checkpoints: map[wal.GroupID][]byte{},
	}}
	s.handles.dir, s.buffers.limit = s.dir, defaultBufferBytes
	return s
}

// Add implements wal.Keeper.
func (s *Store) Add(sequence uint32, position int64, group wal.GroupID, data []byte) bool {
	if s.move == nil && !s.written.Load() {
		s.written.Store(true)
	}
	b, ok := place(position, group, data)
	if !ok {
		return false
	}
	switch {
	case s.replayed != nil:
		s.replayed[sequence] = append(s.replayed[sequence], b)
	case s.move != nil:
		s.move.file, s.move.batches = s.fileForAdd(sequence), append(s.move.batches, b)
	default:
		s.streams.addBatch(s.fileForAdd(sequence), &b)
	}
	return true
}

// lastOffset is above the offsets of all batches.
const lastOffset = protocol.Offset(1<<63 - 1)

// Needs implements wal.Keeper.
func (s *Store) Needs(sequence uint32) bool { return len(s.extentsInMemory(sequence, false)) > 0 }
