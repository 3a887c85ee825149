package quota

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// Bounds of the table.
const (
	// maxMeters bounds the entities that are told apart, at about 200 bytes each and their names.
	maxMeters = 1 << 16
	// fewMeters are not looked through for idle ones.
	fewMeters = 1 << 10
	// sweepEvery is how often a full table is looked through.
	sweepEvery = time.Second
)

// table has the meters in use. It is asked when a connection first uses a quota, and again when the limits or
// its client id have changed.
type table struct {
	mutex  sync.Mutex             // held briefly
	limits atomic.Pointer[limits] // whose rates the meters have; stored with the mutex held
	meters map[entry]*meter
	most   int           // at this size it is looked through
	swept  time.Duration // when that was
	others [keys]*meter  // of those for whom there was no room
}

// entry is whose use of what a meter measures.
type entry struct {
	whose quotas.Entity
	key   quotas.Key
}

const keys = quotas.ConnectionCreationRate + 1

func newTable() *table {
	t := &table{meters: make(map[entry]*meter), most: fewMeters}
	t.limits.Store(&limits{replaced: make(chan struct{})})
	for i := range t.others {
		t.others[i] = new(meter)
	}
	return t
}

// meter returns the one of an entry, a new one if it has none. It returns nil if set, in which the caller has
// found the entry, has been replaced meanwhile.
func (t *table) meter(set *quotas.Set, of entry, now time.Duration) *meter {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if set != t.limits.Load().set {
		return nil
	}
	if m := t.meters[of]; m != nil {
		return m
	}
	if len(t.meters) >= t.most && (t.most < maxMeters || now-t.swept >= sweepEvery) {
		t.sweep(now)
	}
	if len(t.meters) >= maxMeters {
		return t.others[of.key]
	}
	m := &meter{rate: of.rateIn(set)}
	t.meters[of] = m
	return m
}

// sweep takes the idle meters out. The next sweep comes when the rest has doubled, so that it costs each new
// meter a step or two.
func (t *table) sweep(now time.Duration) {
	for of, m := range t.meters {
		if m.retire(now) {
			delete(t.meters, of)
		}
	}
	t.swept = now
	t.most = min(max(fewMeters, 2*len(t.meters)), maxMeters)
}

func (t *table) len() int {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return len(t.meters)
}
