package tiered

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/chronik-go/chronik/tests/harness/encrypted"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// faults are what goes wrong between a node and S3.
var faults = map[string]treatment{
	"cut before":      {cut: before},
	"cut request":     {cut: sending},
	"lost answer":     {cut: done},
	"cut answer":      {cut: receives},
	"corrupt request": {corruptRequest: true},
	"corrupt answer":  {corruptAnswer: true},
	"late":            {delay: 700 * time.Millisecond},
	"slow":            {limits: []*rate.Limiter{limit(500e3)}},
	"throttled":       {status: http.StatusServiceUnavailable, code: "SlowDown"},
	"500":             {status: http.StatusInternalServerError, code: "InternalError"},
}

// weather gives one request in four a fault. Each operation meets them in turn, at first with every second
// request: a fast machine makes only about forty uploads, too few to leave it to chance that they meet all.
type weather struct {
	mu     sync.Mutex
	random *rand.Rand
	order  []string
	seen   map[string]int // requests by operation
	met    map[string]int // faults by operation
}

func newWeather(seed uint64) *weather {
	w := &weather{
		random: rand.New(rand.NewPCG(seed, 1)), order: slices.Sorted(maps.Keys(faults)),
		seen: map[string]int{}, met: map[string]int{},
	}
	w.random.Shuffle(len(w.order), func(i, j int) { w.order[i], w.order[j] = w.order[j], w.order[i] })
	return w
}

func (w *weather) rule(r request) treatment {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen[r.operation]++
	spared := w.random.IntN(4) > 0
	if w.met[r.operation] < len(w.order) {
		spared = w.seen[r.operation]%2 == 1
	}
	if spared {
		return treatment{}
	}
	w.met[r.operation]++
	return faults[w.order[w.met[r.operation]%len(w.order)]]
}

// spent tells as an error whether an operation has not met every fault.
func (w *weather) spent(operation string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.met[operation] < len(w.order) {
		return fmt.Errorf("%s has met %d of %d faults", operation, w.met[operation], len(w.order))
	}
	return nil
}

func TestBadWayToTheBucketLosesNothing(t *testing.T) {
	t.Parallel()
	const partitions = 3
	seed, s := seed(t), newSite(t, troubled(3))
	w := newWeather(seed)
	s.proxy.follow(w.rule)
	s.StartAll()
	s.create(orders, partitions, tiered())
	s.create(payments, 1, tiered())
	l := s.produce(orders, partitions, 0)
	committed := s.transact(rand.New(rand.NewPCG(seed, 2)), 120)
	s.awaitOffset(orders, partitions, earliestLocal, 60)

	gone := s.Node(s.AwaitInSync(node.Deadline, payments)[payments][0].Leader)
	gone.Kill() // others go on from what it has uploaded, and serve it
	s.awaitOffset(orders, partitions, earliestLocal, slices.Max(s.awaitOffset(orders, partitions, topics.Latest, 0)))
	s.awaitOffset(payments, 1, earliestLocal, 100)
	s.stop(l)
	committed.check(t, s)
	s.verify(l)
	gone.Start()
	s.AwaitPreferred(node.Deadline, orders, payments)
	committed.check(t, s)
	s.verify(l)
	must(t, w.spent("put"))
	must(t, w.spent("get"))
	s.awaitTidy(payments)
	t.Logf("0 of %d records and of %d in transactions are lost or changed", l.Acked(), len(committed))
}

func TestWipedReplicaCopiesOnlyWhatIsLocal(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Options{Nodes: 3})
	s.StartAll()
	s.create(payments, 1, tiered())
	committed := s.transact(rand.New(rand.NewPCG(seed(t), 0)), 200)
	local := s.awaitOffset(payments, 1, earliestLocal, s.offset(payments, topics.Latest)-20)[0]
	s.Until(node.Deadline, "the eviction at all replicas", func(context.Context) error { // Any of them may lead next.
		for _, n := range s.Nodes {
			if got := s.localBytes(n, payments); got > 3*segmentBytes {
				return fmt.Errorf("node %d has %d bytes", n.ID, got)
			}
		}
		return nil
	})
	wiped := s.Node(s.AwaitInSync(node.Deadline, payments)[payments][0].Replicas[0])
	wiped.Kill()
	wiped.Wipe()
	readsRecords := func(r request) bool { // The check of a segment reads its index and its last byte.
		return r.node == wiped.ID && r.operation == "get" && path.Ext(r.path) == ".log" && !r.oneByte
	}
	s.proxy.follow(func(r request) treatment {
		if readsRecords(r) && encrypted.KeyFile() == "" { // That byte takes the whole of a small encrypted segment.
			t.Errorf("the new replica reads %s", r.path)
		}
		return treatment{}
	})
	wiped.Start()
	s.AwaitInSync(node.Deadline, payments)
	if got := s.localBytes(wiped, payments); got > 3*segmentBytes {
		t.Errorf("it has copied %d bytes, and only the records from %d on are local", got, local)
	}
	s.AwaitPreferred(node.Deadline, payments)
	s.proxy.follow(nil)
	if got := s.offset(payments, topics.Earliest); got != 0 {
		t.Errorf("with the new replica as its leader the log begins at %d", got)
	}
	committed.check(t, s)
	if s.proxy.count(readsRecords) == 0 {
		t.Error("the new replica has served old records without the bucket")
	}
}
