package fetch

import (
	"math"
	"slices"
	"testing"
	"time"
	"unsafe"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// fetchOf builds a request; names are of the form "t0", with partition 0.
func fetchOf(version int16, id, epoch int32, topics ...string) *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.SessionID, r.SessionEpoch = version, id, epoch
	for _, name := range topics {
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic = name
		copy(topic.TopicID[:], name)
		p := kmsg.NewFetchRequestTopicPartition()
		p.FetchOffset, p.PartitionMaxBytes = 10, 1000
		topic.Partitions = append(topic.Partitions, p)
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func newSessions() *sessions { return over(NewSessions(0, 7), time.Now) }

// over returns the sessions of another connection.
func over(shared *Sessions, now func() time.Time) *sessions {
	return &sessions{shared: shared, now: now}
}

func namesOf(s *scope) (names []string) {
	s.each(func(e *entry) { names = append(names, e.topic) })
	return names
}

func equal(a, b []string) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

func mustBegin(t *testing.T, s *sessions, r *kmsg.FetchRequest) scope {
	t.Helper()
	got, code := s.begin(r)
	if code != protocol.None {
		t.Fatalf("got %v", code)
	}
	return got
}

// KIP-227: epoch 0 makes a session; later fetches carry its id and the next epoch and name only changes.
func TestSessionRemembersItsPartitions(t *testing.T) {
	s := newSessions()
	full := mustBegin(t, s, fetchOf(12, 0, 0, "a", "b", "c"))
	if full.session == nil || full.session.id <= 0 || !full.full {
		t.Fatalf("no session was made: %+v", full)
	}
	id := full.session.id
	if got := namesOf(new(mustBegin(t, s, fetchOf(12, id, 1)))); !equal(got, []string{"a", "b", "c"}) {
		t.Fatalf("got %v", got)
	}
	change := fetchOf(12, id, 2, "b", "d")
	change.Topics[0].Partitions[0].FetchOffset = 77
	forget := kmsg.NewFetchRequestForgottenTopic()
	forget.Topic, forget.Partitions = "a", []int32{0, 5}
	change.ForgottenTopics = append(change.ForgottenTopics, forget)
	changed := mustBegin(t, s, change)
	if got := namesOf(&changed); !equal(got, []string{"b", "c", "d"}) {
		t.Fatalf("got %v", got)
	}
	if got := changed.session.byKey[keyOf(12, "b", [16]byte{}, 0)].offset; got != 77 {
		t.Fatalf("offset %d, want the changed one", got)
	}
	if got := s.shared.Partitions(); got != 3 {
		t.Fatalf("%d partitions counted, want 3", got)
	}
}

func TestSessionErrorsAreKafkas(t *testing.T) {
	s := newSessions()
	id := mustBegin(t, s, fetchOf(12, 0, 0, "a")).session.id
	for _, one := range []struct {
		name      string
		version   int16
		id, epoch int32
		want      protocol.Code
	}{
		{"unknown id", 12, id + 1, 1, protocol.FetchSessionIDNotFound},
		{"no id", 12, 0, 1, protocol.FetchSessionIDNotFound},
		{"epoch of the past", 12, id, 7, protocol.InvalidFetchSessionEpoch},
		{"names, then ids", 13, id, 1, protocol.FetchSessionTopicIDError},
	} {
		if _, code := s.begin(fetchOf(one.version, one.id, one.epoch)); code != one.want {
			t.Errorf("%s: got %v, want %v", one.name, code, one.want)
		}
	}
	mustBegin(t, s, fetchOf(12, id, 1)) // an error leaves the session as it was
}

func TestSessionCloses(t *testing.T) {
	s := newSessions()
	id := mustBegin(t, s, fetchOf(12, 0, 0, "a")).session.id
	last := mustBegin(t, s, fetchOf(12, id, -1, "a"))
	if last.session != nil || last.count() != 1 {
		t.Fatalf("epoch -1 made %+v, want a fetch without session", last)
	}
	if _, code := s.begin(fetchOf(12, id, 1)); code != protocol.FetchSessionIDNotFound {
		t.Fatalf("got %v for a closed session", code)
	}
	again := mustBegin(t, s, fetchOf(12, 0, 0, "a", "b"))
	replaced := mustBegin(t, s, fetchOf(12, again.session.id, 0, "c"))
	if replaced.session.id == again.session.id || s.shared.Open() != 1 || s.shared.Partitions() != 1 {
		t.Fatalf("%d sessions with %d partitions after one was replaced", s.shared.Open(), s.shared.Partitions())
	}
}

// A session whose last partition is forgotten is closed, as in Kafka's FetchManager.
func TestEmptySessionCloses(t *testing.T) {
	s := newSessions()
	id := mustBegin(t, s, fetchOf(12, 0, 0, "a")).session.id
	r := fetchOf(12, id, 1)
	forget := kmsg.NewFetchRequestForgottenTopic()
	forget.Topic, forget.Partitions = "a", []int32{0}
	r.ForgottenTopics = append(r.ForgottenTopics, forget)
	if got := mustBegin(t, s, r); got.session != nil || got.count() != 0 || s.shared.Open() != 0 {
		t.Fatalf("got %+v with %d sessions open", got, s.shared.Open())
	}
}

func TestSessionsAreBounded(t *testing.T) {
	s := newSessions()
	one := mustBegin(t, s, fetchOf(12, 0, 0, "a")).session.id
	mustBegin(t, s, fetchOf(12, 0, 0, "b"))
	mustBegin(t, s, fetchOf(12, 0, 0, "c"))
	if _, code := s.begin(fetchOf(12, one, 1)); code != protocol.FetchSessionIDNotFound {
		t.Fatalf("got %v for the oldest of too many sessions", code)
	}
	s.shared.partitions += maxSessionPartitions - 3
	if _, code := s.begin(fetchOf(12, s.held[0], 1, "x", "y")); code != protocol.FetchSessionIDNotFound {
		t.Fatalf("got %v for a session that outgrows the bound", code)
	}
	s.shared.partitions -= maxSessionPartitions - 3
	if got := s.shared.Partitions(); got != 1 {
		t.Fatalf("%d partitions counted, want 1", got)
	}
}

// TestASessionGoesOnOverAnotherConnection, whether the first one is still there or not. Nobody else may use it.
func TestASessionGoesOnOverAnotherConnection(t *testing.T) {
	for _, closed := range []bool{false, true} {
		first := newSessions()
		id := mustBegin(t, first, fetchOf(12, 0, 0, "a", "b")).session.id
		waiting := mustBegin(t, first, fetchOf(12, id, 1))
		if closed {
			first.leave()
		}
		second := over(first.shared, time.Now)
		next := mustBegin(t, second, fetchOf(12, id, 2, "c"))
		if got := namesOf(&next); !equal(got, []string{"a", "b", "c"}) {
			t.Fatalf("got %v over the second connection", got)
		}
		first.leave() // it is not his any more
		otherUser := over(first.shared, time.Now)
		otherUser.principal = "User:eve"
		if _, code := otherUser.begin(fetchOf(12, id, 3)); code != protocol.FetchSessionIDNotFound {
			t.Errorf("got %v for somebody else's session", code)
		}
		otherUser.begin(fetchOf(12, id, -1))
		mustBegin(t, second, fetchOf(12, id, 3))

		// What the first connection may never have delivered is told again.
		entry := next.session.first
		items := []item{{entry: entry, result: result{highWatermark: 9, divergesAt: protocol.NoLeaderEpoch}}}
		next.session.changed(slices.Clone(items), waiting.epoch, false)
		if got := next.session.changed(items, next.session.epoch, false); len(got) != 1 {
			t.Error("a high watermark that only an old connection was told of is not told")
		}
	}
}

// Sessions of closed connections are evicted first, then stale sessions and then small ones, as in Kafka.
func TestSessionEvictionOrder(t *testing.T) {
	now := time.Now()
	clock := func() time.Time { return now }
	shared := NewSessions(3, 1)
	open := func(topics ...string) (*sessions, int32) {
		s := over(shared, clock)
		made := mustBegin(t, s, fetchOf(12, 0, 0, topics...))
		if made.session == nil {
			return s, noSession
		}
		return s, made.session.id
	}
	epochs := make(map[int32]int32)
	use := func(s *sessions, id int32) protocol.Code {
		epochs[id]++
		_, code := s.begin(fetchOf(12, id, epochs[id]))
		return code
	}
	one, oneID := open("a", "b")
	two, twoID := open("a", "b", "c")
	three, _ := open("a")
	if _, id := open("a", "b", "c", "d"); id != noSession {
		t.Fatal("got a fourth session while three are in use")
	}
	three.leave()
	four, fourID := open("a", "b") // in the place of three
	if fourID == noSession || use(one, oneID) != protocol.None || use(two, twoID) != protocol.None {
		t.Fatal("the session of a connection that has gone was not evicted, or another one was")
	}
	now = now.Add(evictAfter + time.Second)
	use(one, oneID)
	use(four, fourID)
	five, fiveID := open("a") // in the place of two, which was silent
	if fiveID == noSession || use(two, twoID) != protocol.FetchSessionIDNotFound || use(one, oneID) != protocol.None {
		t.Fatal("a session that nobody uses was not evicted, or another one was")
	}
	if _, id := open("a", "b"); id != noSession {
		t.Fatal("a session was evicted for one that is no larger")
	}
	now = now.Add(evictionScanBackoff)
	if _, id := open("a", "b", "c"); id == noSession || use(five, fiveID) != protocol.None {
		t.Fatal("an old and smaller session was not evicted, or a young one was")
	}
}

// TestWaitingRequestsCountWhatTheyTake: a partition has 33 bytes in a request and much more in memory.
func TestWaitingRequestsCountWhatTheyTake(t *testing.T) {
	if took := unsafe.Sizeof(item{}) + unsafe.Sizeof(entry{}) + unsafe.Sizeof(watch{}); took > partitionCost {
		t.Errorf("a partition takes %d bytes, and %d are counted", took, partitionCost)
	}
	s := NewSessions(0, 1)
	for s.reserveDelayed(10_000 * partitionCost) {
	}
	if waiting := s.waiting.Load(); waiting > maxDelayedBytes || !s.reserveDelayed(100*partitionCost) {
		t.Errorf("large requests take %d bytes, and leave no memory for small ones", waiting)
	}
}

func TestSessionEpochWrapsToOne(t *testing.T) {
	if got := request.NextSessionEpoch(math.MaxInt32); got != 1 {
		t.Fatalf("got %d", got)
	}
}

func TestPartitionNamedTwiceCountsOnce(t *testing.T) {
	s := newSessions()
	r := fetchOf(12, 0, 0, "a", "a")
	r.Topics[1].Partitions[0].FetchOffset = 99
	got := mustBegin(t, s, r)
	if got.count() != 1 || got.session.first.offset != 99 || s.shared.Partitions() != 1 {
		t.Fatalf("got %d partitions, offset %d, %d counted", got.count(), got.session.first.offset, s.shared.Partitions())
	}
}

// An incremental response mentions what has data, an error or another high watermark or log start, and a
// partition that got data waits its turn behind the others.
func TestIncrementalResponseHoldsOnlyChanges(t *testing.T) {
	s := newSessions()
	made := mustBegin(t, s, fetchOf(12, 0, 0, "a", "b", "c")).session
	respond := func(full bool, change func(i *item)) []string {
		var items []item
		for e := made.first; e != nil; e = e.next {
			items = append(items, item{entry: e, result: result{
				highWatermark: 5, stable: 5, divergesAt: protocol.NoLeaderEpoch, divergesEnd: protocol.NoOffset,
			}})
		}
		for i := range items {
			change(&items[i])
		}
		var names []string
		for _, one := range made.changed(items, made.epoch, full) {
			names = append(names, one.entry.topic)
		}
		return names
	}
	nothing := func(*item) {}
	if got := respond(true, nothing); len(got) != 3 {
		t.Fatalf("full response: %v", got)
	}
	if got := respond(false, nothing); len(got) != 0 {
		t.Fatalf("nothing changed: %v", got)
	}
	got := respond(false, func(i *item) {
		if i.entry.topic == "a" {
			i.highWatermark, i.region.Length = 6, 10
		}
	})
	if !equal(got, []string{"a"}) || made.last.topic != "a" || made.first.topic != "b" {
		t.Fatalf("got %v, order from %s to %s", got, made.first.topic, made.last.topic)
	}
	failing := func(i *item) {
		if i.entry.topic == "b" {
			i.result = failed(protocol.NotLeaderOrFollower)
		}
		if i.entry.topic == "a" {
			i.highWatermark = 6
		}
	}
	if got := respond(false, failing); !equal(got, []string{"b"}) {
		t.Fatalf("error: %v", got)
	}
	healed := func(i *item) {
		if i.entry.topic == "a" {
			i.highWatermark = 6
		}
	}
	if got := respond(false, healed); !equal(got, []string{"b"}) {
		t.Fatalf("after the error: %v", got)
	}
	started := func(i *item) { healed(i); i.start = 2 }
	if got := respond(false, started); len(got) != 3 {
		t.Fatalf("log start moved: %v", got)
	}
}

// BenchmarkIncrementalFetch is a poll over a thousand quiet partitions of a session, without the waiting.
func BenchmarkIncrementalFetch(b *testing.B) {
	broker := requesttest.New(b, vfs.NewMem())
	const partitions = 1000
	broker.CreateTopic("orders", partitions, nil)
	a := &Actor{env: broker.Env, sessions: sessions{shared: NewSessions(0, 7), now: time.Now}}
	first := fetchOf(17, 0, 0, "x")
	first.Topics[0].TopicID = requesttest.TopicID("orders")
	first.Topics[0].Partitions = nil
	for partition := range int32(partitions) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = partition, 1<<20
		first.Topics[0].Partitions = append(first.Topics[0].Partitions, p)
	}
	full, _ := a.sessions.begin(first)
	epoch := int32(1)
	b.ReportAllocs()
	for b.Loop() {
		next, code := a.sessions.begin(fetchOf(17, full.session.id, epoch))
		if code != protocol.None {
			b.Fatal(code)
		}
		epoch++
		w := &pendingFetch{limits: limits{version: 17, maxBytes: 1 << 20}, scope: next, minBytes: 1}
		a.resolve(time.Now(), w, false)
		w.readPartitions(w.limits, maxReadTime)
	}
}

// TestARegionHasOneOwnerWhenPartitionsAreLeftOut: an actor that crashes while it answers releases all items that it
// has. A region that it found there twice, or once more after the frame has got it, would be closed under others.
func TestARegionHasOneOwnerWhenPartitionsAreLeftOut(t *testing.T) {
	quiet := result{divergesAt: protocol.NoLeaderEpoch}
	items := []item{{entry: &entry{}, result: quiet}, {entry: &entry{}, result: quiet}}
	items[1].region.Length = 100
	held := func() (bytes int64) {
		for i := range items {
			bytes += items[i].region.Length
		}
		return bytes
	}
	r := response{items: new(session).changed(items, 0, false)}
	if len(r.items) != 1 || held() != 100 {
		t.Errorf("%d partitions are to be sent, and the items hold %d bytes; want 1 and 100", len(r.items), held())
	}
	if frame := r.encode(); len(frame.Splices) != 1 || held() != 0 {
		t.Errorf("the frame has %d regions, and the items still hold %d bytes; want 1 and 0", len(frame.Splices), held())
	}
}

func TestAFullNodeServesANewConsumerWithoutASession(t *testing.T) {
	shared, account := NewSessions(0, 7), capacity.NewAccount(1, capacity.SessionPartitionBytes, zerolog.Nop())
	shared.SetAccount(account)
	first := over(shared, time.Now)
	kept, _ := first.begin(fetchOf(12, 0, 0, "t0"))
	late, code := over(shared, time.Now).begin(fetchOf(12, 0, 0, "t0"))
	if kept.session == nil || late.session != nil || code != protocol.None || late.count() != 1 {
		t.Fatalf("got the sessions %v and %v with %v, want only the first", kept.session, late.session, code)
	}
	if _, code := first.begin(fetchOf(12, kept.session.id, 1, "t1")); code != protocol.None {
		t.Errorf("the existing session got %v", code)
	}
	first.leave()
	if next, _ := over(shared, time.Now).begin(fetchOf(12, 0, 0, "t0")); next.session == nil {
		t.Error("the session of a client that has left keeps out a new one")
	}
}

func TestAFullNodeEvictsNoSessionOfAConnectedClient(t *testing.T) {
	shared, account := NewSessions(0, 7), capacity.NewAccount(1, capacity.SessionPartitionBytes, zerolog.Nop())
	shared.SetAccount(account)
	now := time.Now()
	first := over(shared, func() time.Time { return now })
	kept, _ := first.begin(fetchOf(12, 0, 0, "t0"))
	now = now.Add(2 * evictAfter)
	if late, _ := over(shared, first.now).begin(fetchOf(12, 0, 0, "t0", "t1")); late.session != nil {
		t.Error("a session was admitted beyond the account")
	}
	if _, code := first.begin(fetchOf(12, kept.session.id, 1)); code != protocol.None {
		t.Errorf("the existing session got %v", code)
	}
}

func TestAnAbandonedSessionLeavesTheAccount(t *testing.T) {
	shared, now := NewSessions(0, 7), time.Now()
	staying, leaving := over(shared, func() time.Time { return now }), over(shared, func() time.Time { return now })
	staying.begin(fetchOf(12, 0, 0, "t0"))
	leaving.begin(fetchOf(12, 0, 0, "t0", "t1"))
	leaving.leave()
	if shared.DropAbandoned(now.Add(evictAfter)); shared.Partitions() != 3 {
		t.Errorf("%d partitions are left while the client may return", shared.Partitions())
	}
	if shared.DropAbandoned(now.Add(2 * evictAfter)); shared.Partitions() != 1 || shared.disconnected != 0 {
		t.Errorf("%d partitions and %d disconnected sessions are left", shared.Partitions(), shared.disconnected)
	}
}

// count returns how many partitions there are.
func (s *scope) count() int {
	all, _ := s.counts()
	return all
}
