package quota

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/internal/capacity"
)

// Bounds of the table.
const (
	// maxMeters bounds the entities that are told apart, at about meterBytes each. One with a long name counts
	// as several; see entry.weight.
	maxMeters  = 1 << 16
	meterBytes = 256
	// fewMeters is the table size below which idle meters are not evicted.
	fewMeters = 1 << 10
	// evictInterval is the minimum time between two scans of a full table.
	evictInterval = time.Second
)

// table has the meters in use. It is consulted when a connection first uses a quota, and again when the
// limits or its client id have changed.
type table struct {
	mutex        sync.Mutex             // held briefly
	limits       atomic.Pointer[limits] // whose rates the meters have; stored with the mutex held
	meters       map[entry]*meter
	weight       int           // of the entries of meters
	evictAt      int           // the size that triggers the next eviction
	lastEviction time.Duration // when the last eviction ran
	overflow     [keys]*meter  // shared by the entities beyond maxMeters
}

// entry is the key of a meter: an entity and a quota.
type entry struct {
	entity quotas.Entity
	key    quotas.Key
}

func (e entry) weight() int { return 1 + int(capacity.SizeOf(e.entity))/meterBytes }

const keys = quotas.ConnectionCreationRate + 1

func newTable() *table {
	t := &table{meters: make(map[entry]*meter), evictAt: fewMeters}
	t.limits.Store(&limits{replaced: make(chan struct{})})
	for i := range t.overflow {
		t.overflow[i] = new(meter)
	}
	return t
}

// meter returns the meter of an entry, and creates it if necessary. It returns nil if set, in which the
// caller has found the entry, has been replaced meanwhile.
func (t *table) meter(set *quotas.Set, of entry, now time.Duration) *meter {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if set != t.limits.Load().set {
		return nil
	}
	if m := t.meters[of]; m != nil {
		return m
	}
	if t.weight >= t.evictAt && (t.evictAt < maxMeters || now-t.lastEviction >= evictInterval) {
		t.evictIdle(now)
	}
	if t.weight >= maxMeters {
		return t.overflow[of.key]
	}
	m := &meter{rate: of.rateIn(set)}
	t.meters[of], t.weight = m, t.weight+of.weight()
	return m
}

// evictIdle removes the meters without debt. It runs again when the table has doubled, so its amortized cost
// per meter is constant.
func (t *table) evictIdle(now time.Duration) {
	maps.DeleteFunc(t.meters, func(of entry, m *meter) bool {
		isRetired := m.retire(now)
		if isRetired {
			t.weight -= of.weight()
		}
		return isRetired
	})
	t.lastEviction = now
	t.evictAt = min(max(fewMeters, 2*t.weight), maxMeters)
}

func (t *table) len() int {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return len(t.meters)
}
