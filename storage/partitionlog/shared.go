package partitionlog

import (
	"maps"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/digest"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Shared connects the logs of a shard with the shared log and with the sorter. Any goroutine may use it.
type Shared struct {
	store      *sharedlog.Store
	backlogged atomic.Bool
	inodes     Inodes // may be nil
	hasRoom    atomic.Bool
	open       atomic.Int64 // len(logs)
	indexBytes atomic.Int64 // of the active segments' indexes in memory, as of their last capture
	indexLimit int64        // see LimitIndexes
	awaited    atomic.Int64 // see Awaited

	appends pace.Meter
	sorting atomic.Pointer[pace.Status]

	repairProgress atomic.Int64
	verifications  verifications

	mu      sync.Mutex
	logs    map[wal.GroupID]*Log
	pending map[wal.GroupID]bool // logs that have work for the sorter
	wake    func()

	erasureProblem atomic.Value // of a string

	damage   map[damageKey]*Damage
	unlisted map[*files]bool // the logs with damage beyond maxDamage
	onDamage func()

	damagedFiles map[DamagedFile]bool // for the next call of DamagedFiles

	doubts        map[wal.GroupID][]*Doubt
	givenUp       map[*files][]format.OffsetRange // also of closed logs, whose views may still be read
	hasGivenUp    atomic.Bool                     // givenUp is not empty
	makesDigests  atomic.Bool
	digests       map[wal.GroupID]*digest.Digest
	checksums     map[wal.GroupID][]notedChecksum
	checksumCount int // of all groups
	uncompared    map[wal.GroupID]bool
}

// NewShared returns the Shared of a shard.
func NewShared(store *sharedlog.Store) *Shared {
	return &Shared{
		store: store, logs: map[wal.GroupID]*Log{}, pending: map[wal.GroupID]bool{},
		damage: map[damageKey]*Damage{}, unlisted: map[*files]bool{}, doubts: map[wal.GroupID][]*Doubt{},
		digests: map[wal.GroupID]*digest.Digest{}, uncompared: map[wal.GroupID]bool{},
		checksums:     map[wal.GroupID][]notedChecksum{},
		givenUp:       map[*files][]format.OffsetRange{},
		verifications: verifications{recent: map[readKey]recentRead{}}, indexLimit: defaultIndexLimit,
	}
}

// Store returns the catalog of the shared log.
func (s *Shared) Store() *sharedlog.Store { return s.store }

// Attach returns the configuration of a log that leaves the batches of a Raft group in the shared log. If s
// is nil, the log writes all batches to its segment files.
func (s *Shared) Attach(c Config, group wal.GroupID) Config {
	c.shared, c.group = s, group
	return c
}

// SetBacklogged says whether the sorter is too far behind. Meanwhile the logs write new batches to their
// segment files themselves, which slows the producers down and keeps the backlog from growing.
func (s *Shared) SetBacklogged(backlogged bool) { s.backlogged.Store(backlogged) }

// Inodes describes the free inodes of a disk without a system call. janitor.Space implements it.
type Inodes interface {
	SpareInodes(forSpace bool) int64
	UsesInodeReserve() bool
}

// WatchInodes has the logs create fewer files while inodes are short. It must precede the opening of a log.
func (s *Shared) WatchInodes(inodes Inodes) { s.inodes = inodes }

// writesThrough reports whether the logs write all new batches to their segments. They do not on a disk that
// is about to refuse records for lack of inodes, where the backlog stays bounded anyway.
func (s *Shared) writesThrough() bool {
	return s.backlogged.Load() && (s.inodes == nil || !s.inodes.UsesInodeReserve())
}

// sparesInodes reports whether there are inodes for files that can wait. s may be nil.
func (s *Shared) sparesInodes() bool {
	return s == nil || s.inodes == nil || s.inodes.SpareInodes(false) > 0
}

// SetRoom says whether the disk has room for copies. Until it has, busy compacted logs leave their batches in
// the shared log too, where an append needs no further space.
func (s *Shared) SetRoom(has bool) { s.hasRoom.Store(has) }

// Appends returns the latencies of the appends to the WAL, to which background work on its disk yields.
func (s *Shared) Appends() *pace.Meter { return &s.appends }

// SetSorting publishes the backlog and the rate of the sorter.
func (s *Shared) SetSorting(status pace.Status) { s.sorting.Store(&status) }

// Sorting returns the status of SetSorting, or the zero value before the first one. It never blocks.
func (s *Shared) Sorting() (status pace.Status) {
	if published := s.sorting.Load(); published != nil {
		status = *published
	}
	return status
}

// OnPending sets a function that is called when TakePending has a result again. It must not block.
func (s *Shared) OnPending(wake func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wake = wake
}

// TakePending returns the groups whose logs have asked for a Sort since the last call, in ascending order.
func (s *Shared) TakePending() []wal.GroupID {
	s.mu.Lock()
	defer s.mu.Unlock()
	groups := slices.Sorted(maps.Keys(s.pending))
	clear(s.pending)
	return groups
}

// OpenLogs returns how many logs are open.
func (s *Shared) OpenLogs() int64 { return s.open.Load() }

// Size returns the sum of View.Size over the open logs.
func (s *Shared) Size() (size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.logs {
		size += l.View().Size()
	}
	return size
}

// Starts returns the base offset of the first segment of each open log.
func (s *Shared) Starts() map[wal.GroupID]protocol.Offset {
	s.mu.Lock()
	defer s.mu.Unlock()
	starts := make(map[wal.GroupID]protocol.Offset, len(s.logs))
	for group, l := range s.logs {
		starts[group] = l.View().segments[0].base
	}
	return starts
}

func (s *Shared) log(group wal.GroupID) *Log {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.logs[group]
}

// register makes an open log known to the sorter, in the place of an earlier log of its group.
func (l *Log) register() {
	s := l.config.shared
	if s == nil {
		return
	}
	s.mu.Lock()
	s.keepDamagedFiles(l.config.group)
	s.forgetComparisons(l.config.group)
	s.logs[l.config.group] = l
	s.open.Store(int64(len(s.logs)))
	s.mu.Unlock()
}

func (l *Log) unregister() {
	s := l.config.shared
	if s == nil {
		return
	}
	l.local.shard.countIndex(0)
	l.local.shard.countAwaited(0)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.logs[l.config.group] == l {
		s.keepDamagedFiles(l.config.group)
		s.forgetComparisons(l.config.group)
		delete(s.logs, l.config.group)
		s.open.Store(int64(len(s.logs)))
	}
}

// Awaited returns the bytes that have to be sorted before they can be compacted.
func (s *Shared) Awaited() int64 { return s.awaited.Load() }

const defaultIndexLimit = 128 << 20

// LimitIndexes sets the memory for the indexes of all active segments. It comes before any log is opened.
func (s *Shared) LimitIndexes(bytes int64) { s.indexLimit = bytes }

// Releasing reports whether an open log has given up segments, or batches of the shared log, that stay on
// the disk until its next checkpoint.
func (s *Shared) Releasing(group wal.GroupID) bool {
	l := s.log(group)
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var needed []sharedlog.Claim
	for _, r := range l.local.captureShared().Ranges {
		needed = append(needed, sharedlog.Claim{Group: r.Group, Base: r.Base, Next: r.Next})
	}
	return len(l.local.retired) > 0 || s.store.ClaimsBeyond(group, needed)
}

// PartitionName returns a name such as "orders-0", or "" if the log of the group is not open.
func (s *Shared) PartitionName(group wal.GroupID) string {
	if l := s.log(group); l != nil {
		return path.Base(l.files.dir)
	}
	return ""
}

// SetErasureProblem publishes why deleted records have missed their deadline, or "" if none has.
func (s *Shared) SetErasureProblem(text string) { s.erasureProblem.Store(text) }

// ErasureProblem returns the text of SetErasureProblem.
func (s *Shared) ErasureProblem() string {
	text, _ := s.erasureProblem.Load().(string)
	return text
}
