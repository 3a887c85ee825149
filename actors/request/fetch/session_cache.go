package fetch

import (
	"cmp"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/slotpool"
)

// Sessions is the fetch session cache, which all connections of a broker share. It is safe for concurrent
// use.
//
// A session outlives its connection: the client may continue it over another one (KIP-227). The number of
// sessions is limited, and so is the number of partitions in all of them. When a limit is reached, a new
// session replaces, in this order:
//
//	a session whose connection has ended, the one that was used longest ago
//	a session that was not used for two minutes, the one that was used longest ago
//	a session that is older than that and has fewer partitions than the new one, the smallest
//
// The last two are Kafka's rules; the first one favours connected clients. If no session can be replaced, the
// fetch is answered without one: the client then names all of its partitions every time, which costs
// bandwidth and nothing else.
type Sessions struct {
	limit             int
	partitionLimit    int   // in all sessions together
	delayedBytesLimit int64 // of memory of the requests that wait for data

	mutex            sync.Mutex // held briefly; it may be locked while a session is locked, not the reverse
	all              map[int32]*session
	partitions       int // of all sessions
	disconnected     int // sessions whose connections have ended
	ids              *rand.Rand
	nextEvictionScan time.Time // until then, no session is expected to be evictable

	waiting  atomic.Int64 // bytes of memory of the requests that wait for data
	catchUps *slotpool.Pool
	account  *capacity.Account
	ledger   *capacity.Ledger

	rack           string // of this broker; empty if it has none
	crossRackBytes atomic.Uint64
}

const (
	// DefaultSessions is how many sessions there may be at once (max.incremental.fetch.session.cache.slots).
	DefaultSessions = 1000
	// maxSessionPartitions bounds the partitions in all sessions together.
	maxSessionPartitions = 500_000
	// evictAfter is Kafka's min.incremental.fetch.session.eviction.ms.
	evictAfter = 2 * time.Minute
	// evictionScanBackoff is the pause after a scan of the cache that found no evictable session.
	evictionScanBackoff = time.Second
)

// NewSessions returns a cache of at most limit sessions; 0 stands for DefaultSessions. Session ids follow
// from the seed; let it differ from start to start, so that an id from before a restart is not taken for a
// new session.
func NewSessions(limit int, seed uint32) *Sessions {
	if limit == 0 {
		limit = DefaultSessions
	}
	return &Sessions{
		limit: limit, partitionLimit: maxSessionPartitions, delayedBytesLimit: maxDelayedBytes,
		all: make(map[int32]*session), ids: rand.New(rand.NewPCG(uint64(seed), uint64(limit))),
		catchUps: slotpool.NewPool(runtime.GOMAXPROCS(0)),
	}
}

// Keep lowers two limits to bytes each: the memory of the sessions, and the memory of delayed fetches. It
// must be called before the cache is shared.
func (s *Sessions) Keep(bytes int64) {
	s.partitionLimit = min(s.partitionLimit, int(bytes/capacity.SessionPartitionBytes))
	s.delayedBytesLimit = min(s.delayedBytesLimit, bytes)
}

// Open returns how many sessions there are.
func (s *Sessions) Open() int64 {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return int64(len(s.all))
}

// Partitions returns how many partitions all sessions together remember.
func (s *Sessions) Partitions() int64 {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return int64(s.partitions)
}

// SetAccount makes new sessions need room in a capacity account. It must be called before the cache is
// shared.
func (s *Sessions) SetAccount(account *capacity.Account) {
	s.account, s.ledger = account, account.Open()
}

// change runs edit on a session of the cache, and keeps the account up to date.
func (s *Sessions) change(changed *session, edit func()) {
	before := changed.amount()
	edit()
	s.disconnected += int(before.Count - changed.amount().Count)
	s.ledger.Add(capacity.FetchSessions, changed.host, changed.amount().Plus(before.Negated()))
}

// amount returns what a session has of the capacity. One whose connection has ended gives way to any new one,
// so only its memory counts.
func (s *session) amount() capacity.Amount {
	amount := capacity.Of(1, s.partitions*capacity.SessionPartitionBytes)
	if s.holder == nil {
		amount.Count = 0
	}
	return amount
}

// add inserts a new session with the given number of partitions and assigns its id. It returns false if the
// cache or the node is full, and no session can be evicted.
func (s *Sessions) add(made *session, partitions int, now time.Time) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if !s.admit(made.host, int64(partitions)*capacity.SessionPartitionBytes) {
		return false
	}
	for len(s.all) >= s.limit || s.partitions+partitions > s.partitionLimit {
		if !s.evictOne(made, partitions, now) {
			return false
		}
	}
	for made.id == noSession || s.all[made.id] != nil {
		made.id = int32(s.ids.Uint32() >> 1)
	}
	made.begun, made.used, made.partitions = now, now, partitions
	s.all[made.id] = made
	s.partitions += partitions
	s.ledger.Add(capacity.FetchSessions, made.host, made.amount())
	return true
}

// admit reports whether the account has room for a new session. Only sessions whose connections have ended
// give way: other resources may have filled the account, so that no eviction is enough.
func (s *Sessions) admit(host string, bytes int64) bool {
	if s.disconnected > 0 && !s.account.HasRoom(capacity.FetchSessions, host, bytes) {
		for _, oldest := range s.listDisconnected() {
			if s.drop(oldest); s.account.HasRoom(capacity.FetchSessions, host, bytes) {
				break
			}
		}
	}
	return s.account.Admit(capacity.FetchSessions, host, bytes) == nil
}

// listDisconnected returns the sessions whose connections have ended, in the order of their eviction.
func (s *Sessions) listDisconnected() (list []*session) {
	for _, other := range s.all {
		if other.holder == nil {
			list = append(list, other)
		}
	}
	slices.SortFunc(list, func(a, b *session) int {
		return cmp.Or(a.used.Compare(b.used), cmp.Compare(a.id, b.id))
	})
	return list
}

// DropAbandoned removes the sessions that no client has used for two minutes and that have no connection, so
// that they leave the capacity account.
func (s *Sessions) DropAbandoned(now time.Time) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.disconnected == 0 {
		return
	}
	for _, other := range s.all {
		if other.holder == nil && other.stale(now) {
			s.drop(other)
		}
	}
}

// find returns the session with an id, and notes that a connection uses it; nil if there is none, or if it
// belongs to another principal.
func (s *Sessions) find(id int32, by *sessions, now time.Time) *session {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	found := s.all[id]
	if found == nil || found.principal != by.principal {
		return nil
	}
	s.change(found, func() { found.holder, found.used = by, now })
	return found
}

// resize records the new partition count of a session. It returns false if the session has been evicted, or
// if it no longer fits, in which case resize removes it.
func (s *Sessions) resize(one *session, partitions int, now time.Time) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.all[one.id] != one {
		return false
	}
	more := partitions - one.partitions
	for more > 0 && s.partitions+more > s.partitionLimit {
		if !s.evictOne(one, partitions, now) {
			s.drop(one)
			return false
		}
	}
	s.change(one, func() { one.partitions = partitions })
	s.partitions += more
	return true
}

// close removes the session with the given id, if it belongs to the principal of by.
func (s *Sessions) close(id int32, by *sessions) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if found := s.all[id]; found != nil && found.principal == by.principal {
		s.drop(found)
	}
}

// end removes a session, unless another connection has taken it over from holder.
func (s *Sessions) end(id int32, holder *sessions) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if found := s.all[id]; found != nil && found.holder == holder {
		s.drop(found)
	}
}

// leave records that the connection holder has closed, which makes its session evictable. It does nothing if
// another connection has taken the session over.
func (s *Sessions) leave(id int32, holder *sessions) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if found := s.all[id]; found != nil && found.holder == holder {
		s.change(found, func() { found.holder, s.nextEvictionScan = nil, time.Time{} })
	}
}

// leaveAll is leave for all sessions of a holder whose own list cannot be read.
func (s *Sessions) leaveAll(holder *sessions) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, found := range s.all {
		if found.holder == holder {
			s.change(found, func() { found.holder, s.nextEvictionScan = nil, time.Time{} })
		}
	}
}

// evictOne evicts one other session in favour of wanted, which has the given number of partitions. It returns
// false if no session is evictable.
func (s *Sessions) evictOne(wanted *session, partitions int, now time.Time) bool {
	if now.Before(s.nextEvictionScan) {
		return false
	}
	var found *session
	for _, one := range s.all {
		if one != wanted && one.evictable(partitions, now) && (found == nil || one.before(found, now)) {
			found = one
		}
	}
	if found == nil {
		s.nextEvictionScan = now.Add(evictionScanBackoff)
		return false
	}
	s.drop(found)
	return true
}

func (s *Sessions) drop(one *session) {
	if s.all[one.id] == one {
		delete(s.all, one.id)
		s.partitions -= one.partitions
		if one.holder == nil {
			s.disconnected--
		}
		one.isDropped.Store(true)
		if changes := one.changes.Load(); changes != nil {
			changes.Close()
		}
		s.ledger.Add(capacity.FetchSessions, one.host, one.amount().Negated())
		s.nextEvictionScan = time.Time{}
	}
}
