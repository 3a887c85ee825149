package sharedlog

import (
	"bytes"
	"errors"
	"math"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/progress"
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
	fs       vfs.FS
	dir      string
	claimsOf func(machine []byte) []Claim

	streams streamTable

	// The WAL takes mu once for a file and once for a checkpoint, and a read only to read ahead. It is held for
	// no longer than the copying of a map, and never during I/O once the WAL is open.
	mu          sync.RWMutex
	files       map[uint32]*file
	claims      map[wal.GroupID][]Claim // by the group that has the checkpoint; the slices never change
	checkpoints map[wal.GroupID][]byte  // see Checkpoints

	// These belong to the owner of the WAL.
	current  *file               // of the last batch
	end      Address             // above all addresses so far
	replayed map[uint32][]placed // nil once the WAL is open
	move     *move               // nil unless the WAL moves entries

	// summaryMu guards summaries and file.summary, and is held while runs move between memory and summary
	// files. The WAL never takes it, and a reader only to repair a damaged summary file.
	summaryMu progress.Mutex
	summaries []*summaryFile // ascending

	suspects bool        // files may be marked as suspect
	dropped  []uint32    // see RemoveUnreused
	written  atomic.Bool // see TakeWritten
	changes  atomic.Uint64
	blocks   blockCache
	handles  handles
	buffers  sendBuffers
	demand   demand
}

var _ wal.Keeper = (*Store)(nil)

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
	return &Store{
		fs: fs, dir: dir, claimsOf: claims, files: map[uint32]*file{},
		claims: map[wal.GroupID][]Claim{}, replayed: map[uint32][]placed{}, checkpoints: map[wal.GroupID][]byte{},
		buffers: sendBuffers{limit: defaultBufferBytes},
	}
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
		s.addBatch(s.fileForAdd(sequence), &b)
	}
	return true
}

// fileForAdd returns the file that the WAL writes, which it adds to the catalog if necessary.
func (s *Store) fileForAdd(sequence uint32) *file {
	if s.current != nil && s.current.sequence == sequence {
		return s.current
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files[sequence] == nil {
		s.files[sequence] = &file{sequence: sequence}
	}
	s.current = s.files[sequence]
	return s.current
}

func (s *Store) addFile(f *file) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files[f.sequence] = f
}

// Checkpointed implements wal.Keeper.
func (s *Store) Checkpointed(group wal.GroupID, machine []byte) {
	claims := []Claim{{Group: group, Next: lastOffset}}
	if s.claimsOf != nil {
		claims = s.claimsOf(machine)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.claims[group] = claims
	if known, found := s.checkpoints[group]; !found || !bytes.Equal(known, machine) {
		s.written.Store(true)
	}
	s.checkpoints[group] = machine
	s.changes.Add(1)
}

// lastOffset is above the offsets of all batches.
const lastOffset = protocol.Offset(1<<63 - 1)

// Removed implements wal.Keeper.
func (s *Store) Removed(group wal.GroupID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.claims, group)
	delete(s.checkpoints, group)
	s.written.Store(true)
	s.changes.Add(1)
}

// Keep implements wal.Keeper.
func (s *Store) Keep(sequence uint32) {
	s.file(sequence).kept.Store(true)
	s.changes.Add(1)
}

// Needs implements wal.Keeper.
func (s *Store) Needs(sequence uint32) bool { return len(s.extentsInMemory(sequence, false)) > 0 }

// Changes counts the events after which Collect may have another result.
func (s *Store) Changes() uint64 { return s.changes.Load() }
