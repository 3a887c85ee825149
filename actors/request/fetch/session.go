package fetch

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/watchlist"
	"github.com/chronik-go/chronik/protocol"
)

// Epochs of a fetch session with a meaning of their own (KIP-227).
const (
	noSession    int32 = 0
	initialEpoch int32 = 0
	finalEpoch   int32 = -1
)

// firstTopicIDs is the first Fetch version that names topics by id. A session is of one kind or the other.
const firstTopicIDs = 13

// session has the partitions that a client need not repeat in every fetch, in the order in which they are
// served. The order rotates: a partition that had data goes to the end, so that a busy one that fills every
// response starves no other.
//
// A fetch copies the offsets that it reads from, so that another connection may continue the session while an
// older fetch still waits.
type session struct {
	id        int32
	topicIDs  bool
	principal string // its owner; no other client may use it
	host      string // of the client that has created it

	mutex     sync.Mutex
	epoch     int32 // expected in the next incremental fetch
	byKey     map[key]*entry
	longNames int // see weight
	entryList     // the active partitions
	idle      idleSet
	changes   atomic.Pointer[watchlist.List] // of the idle partitions; nil while idle.watched is
	isDropped atomic.Bool                    // from the cache

	cacheState // guarded by Sessions
}

// weight returns the number of partitions that the session counts as. A name that is too long for a topic
// counts as further partitions.
func (s *session) weight() int { return len(s.byKey) + s.longNames }

// cacheState is the state of a session that Sessions guards.
type cacheState struct {
	holder      *sessions // the connection that used it last, nil once that has gone
	begun, used time.Time
	partitions  int
}

// evictable reports whether the session may be evicted for a new session with the given number of partitions.
func (p *cacheState) evictable(partitions int, now time.Time) bool {
	return p.holder == nil || p.stale(now) || now.Sub(p.begun) > evictAfter && p.partitions < partitions
}

func (p *cacheState) stale(now time.Time) bool { return now.Sub(p.used) > evictAfter }

// before reports whether s is evicted before other, if both are evictable. Sessions describes the order.
func (s *session) before(other *session, now time.Time) bool {
	if a, b := s.rank(now), other.rank(now); a != b {
		return a < b
	}
	if s.rank(now) == rankSmall && s.partitions != other.partitions {
		return s.partitions < other.partitions
	}
	if !s.used.Equal(other.used) {
		return s.used.Before(other.used)
	}
	return s.id < other.id
}

const (
	rankDisconnected = iota
	rankStale
	rankSmall
)

func (p *cacheState) rank(now time.Time) int {
	switch {
	case p.holder == nil:
		return rankDisconnected
	case p.stale(now):
		return rankStale
	}
	return rankSmall
}

// sessions are the fetch sessions that one connection uses. A client keeps one per broker, so a small bound
// does.
//
// The kinds of requests (KIP-227, "Fetch session metadata"):
//
//	id  epoch  meaning
//	0   -1     no session
//	0   0      all partitions, make a session
//	N   0      the same, close session N first
//	N   -1     all partitions, close session N, make none
//	N   1..    what changed since epoch - 1 of session N
//	0   1..    answered like an unknown id
type sessions struct {
	shared    *Sessions
	principal string
	host      string
	now       func() time.Time
	held      []int32 // oldest first; another connection may have taken them over, or they may have ended
}

// maxSessions bounds the sessions of one connection; beyond it the oldest is closed. The limit is two, since
// a client may open a new one before it closes the old one.
const maxSessions = 2

// begin finds or creates the session of a request and returns the partitions to read. A code other than None
// fails the whole request.
func (s *sessions) begin(r *kmsg.FetchRequest) (scope, protocol.Code) {
	id, epoch := r.SessionID, r.SessionEpoch
	if r.Version < 7 {
		id, epoch = noSession, finalEpoch
	}
	if epoch == finalEpoch || epoch == initialEpoch {
		if id != noSession {
			s.shared.close(id, s)
		}
		return s.full(r, epoch == initialEpoch), protocol.None
	}
	return s.incremental(r, id, epoch)
}

// decline handles a throttled request (KIP-219) and reports whether it is a full fetch. If so, it closes the
// session that the request names and creates none, so the client sends another full fetch.
func (s *sessions) decline(r *kmsg.FetchRequest) bool {
	if r.Version >= 7 && r.SessionEpoch != finalEpoch && r.SessionEpoch != initialEpoch {
		return false
	}
	if r.Version >= 7 && r.SessionID != noSession {
		s.shared.close(r.SessionID, s)
	}
	return true
}

// full returns all partitions of the request, in a new session if the client wants one and the cache can take
// it.
func (s *sessions) full(r *kmsg.FetchRequest, wanted bool) scope {
	entries := deduplicate(entriesOf(r))
	if !wanted || len(entries) == 0 {
		return scope{entries: entries}
	}
	made := &session{
		epoch: 1, topicIDs: r.Version >= firstTopicIDs, principal: s.principal, host: s.host,
		byKey: make(map[key]*entry, len(entries)), cacheState: cacheState{holder: s},
	}
	for i := range entries {
		made.put(&entries[i])
	}
	if !s.shared.add(made, made.weight(), s.now()) {
		return scope{entries: entries}
	}
	s.hold(made.id)
	return scope{session: made, epoch: made.epoch, full: true}
}

// hold records that this connection uses a session. Beyond maxSessions the oldest session is closed, unless
// another connection has taken it over.
func (s *sessions) hold(id int32) {
	if slices.Contains(s.held, id) {
		return
	}
	if len(s.held) == maxSessions {
		s.shared.end(s.held[0], s)
		s.held = slices.Delete(s.held, 0, 1)
	}
	s.held = append(s.held, id)
}

// incremental applies the changes of the request to its session.
func (s *sessions) incremental(r *kmsg.FetchRequest, id, epoch int32) (scope, protocol.Code) {
	now := s.now()
	found := s.shared.find(id, s, now)
	if found == nil {
		return scope{}, protocol.FetchSessionIDNotFound
	}
	s.hold(id)
	found.mutex.Lock()
	defer found.mutex.Unlock()
	switch {
	case found.epoch != epoch:
		return scope{}, protocol.InvalidFetchSessionEpoch
	case found.topicIDs != (r.Version >= firstTopicIDs):
		return scope{}, protocol.FetchSessionTopicIDError
	}
	found.update(r)
	if len(found.byKey) == 0 {
		s.shared.close(id, s)
		return scope{}, protocol.None
	}
	if !s.shared.resize(found, found.weight(), now) { // it cannot go on, and the client makes a new one
		return scope{}, protocol.FetchSessionIDNotFound
	}
	found.epoch = request.NextSessionEpoch(epoch)
	return scope{session: found, epoch: found.epoch}, protocol.None
}

// update adds, changes and forgets partitions.
func (s *session) update(r *kmsg.FetchRequest) {
	changes := entriesOf(r)
	for i := range changes {
		if known := s.byKey[changes[i].key]; known != nil {
			known.params = changes[i].params
			s.activate(known)
			continue
		}
		alone := changes[i] // a pointer into changes would keep all of it alive
		s.put(&alone)
	}
	for i := range r.ForgottenTopics {
		topic := &r.ForgottenTopics[i]
		for _, partition := range topic.Partitions {
			s.drop(keyOf(r.Version, topic.Topic, topic.TopicID, partition))
		}
	}
}

// leave gives up all sessions when the connection ends. The client may go on with them over another one.
func (s *sessions) leave() {
	for _, id := range s.held {
		s.shared.leave(id, s)
	}
	s.held = nil
}

// changed returns the items for the response, and remembers their values: all of them after a full fetch,
// else those with data, an error or another high watermark or log start than last time. After an error, the
// next response mentions the partition in any case. The slice is reused.
//
// If a later fetch of the session has begun in the meantime, maybe over another connection, the client may
// never get this response. Its values are then not stored.
func (s *session) changed(items []item, epoch int32, full bool) []item {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	current := s.epoch == epoch
	kept := items[:0]
	for i := range items {
		one := &items[i]
		if !full && one.isUnchanged() {
			if current {
				s.maybeDeactivate(one)
			}
			continue
		}
		if current {
			one.entry.lastSent = lastSent{highWatermark: one.highWatermark, start: one.start}
		}
		if one.region.Length > 0 && !full {
			s.served(one.entry)
		}
		kept = append(kept, *one)
	}
	clear(items[len(kept):]) // their regions have moved, and must not be released from here, too
	return kept
}

// isUnchanged reports whether an incremental response omits the item. The caller holds the session's lock.
func (i *item) isUnchanged() bool {
	return i.region.Length == 0 && i.code == protocol.None && i.divergesAt == protocol.NoLeaderEpoch &&
		i.readReplica == nil && i.entry.lastSent == lastSent{highWatermark: i.highWatermark, start: i.start}
}

// put adds an entry at the end. Of two entries with one key the later one counts.
func (s *session) put(e *entry) {
	if known := s.byKey[e.key]; known != nil {
		known.params = e.params
		return
	}
	s.byKey[e.key] = e
	s.longNames += len(e.topic) / capacity.SessionPartitionBytes
	s.link(e)
}

func (s *session) drop(k key) {
	if known := s.byKey[k]; known != nil {
		delete(s.byKey, k)
		s.longNames -= len(k.topic) / capacity.SessionPartitionBytes
		s.activate(known)
		s.unlink(known)
	}
}

// served moves an entry that got data to the end. An entry that was forgotten meanwhile stays out.
func (s *session) served(e *entry) {
	if s.byKey[e.key] == e && e.source == nil {
		e.isBusy = true
		s.unlink(e)
		s.link(e)
	}
}
